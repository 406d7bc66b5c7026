using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Delivers messages that others have sent to single clients of this relay. Such a message can overtake the broadcast with the news
/// that its sender has come or changed its room. It waits for that news instead of bringing it: otherwise a room would be told that
/// a client has left before it gets the client's last words, which are also a broadcast.
/// </summary>
internal sealed class LetterReceiver(
    RelaySettings settings, ClientList clients, RoomList rooms, PresencePublisher presence, SyncQueue sync, RelayCounters counters)
{
    /// <summary>The relays whose messages wait.</summary>
    private readonly HashSet<RemoteRelay> _early = [];

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.EarliestOf(_early, relay => relay.Early.NextDeadline);

    /// <summary>Processes a message from a peer that is not a relay.</summary>
    public void Hear(PeerLetter letter, PeerId from) =>
        Deliver(letter.Target, PeerMessage.TryCreate(letter.Type, letter.Payload.Memory, from.ToString(), letter.Target));

    /// <summary>Processes messages from clients of another relay, unless they have come before.</summary>
    public void Hear(Letters letters, RemoteRelay relay, Instant now)
    {
        if (letters.Sequence <= relay.LastLetters)
            return;

        relay.LastLetters = letters.Sequence;
        if (letters.WantsRoster)
            presence.PublishRosterSoon(now);

        relay.Early.Add(letters, now + settings.OrderPatience);
        HandOver(relay, now);
    }

    /// <summary>Delivers the messages of a relay that no longer have to wait for news of its clients.</summary>
    public void HandOver(RemoteRelay relay, Instant now)
    {
        while (relay.Early.Next(relay.Version, now) is { } letters)
        {
            foreach (var letter in letters.Letters_)
                Open(letter, relay);
        }

        if (relay.Early.NextDeadline == Instant.Never)
            _early.Remove(relay);
        else
            _early.Add(relay);
    }

    /// <summary>Delivers the messages that have waited long enough.</summary>
    public void Advance(Instant now)
    {
        foreach (var relay in _early.Where(relay => relay.Early.NextDeadline <= now).ToArray())
            HandOver(relay, now);
    }

    /// <summary>Gives a client's message to a client of this relay.</summary>
    /// <param name="letter">Says who has sent it, and from which room.</param>
    /// <param name="message">The message.</param>
    /// <param name="receiver">The receiver.</param>
    public void Deliver(Letter letter, ClientMessage message, RelayClient receiver)
    {
        var isNeighbour = letter.Room == (receiver.Room ?? "");
        var isEcho = letter.Client == receiver.Id;
        var isShielded = receiver.Permit is not null || receiver.Traits.IsServer;
        if (isShielded && !isEcho && (!isNeighbour || receiver.Permit?.MayEnter == false))
        {
            counters.Forbidden++;
        }
        else if (receiver is { Member: not null, Room: { } code } && letter.Author.Length > 0 && isNeighbour && !isEcho)
        {
            // Pages expect to hear that a member has joined before they hear the member.
            if (rooms.Find(code)!.News is { OwesMemberChange: true } news)
                news.Flush();

            receiver.Send(RoomNotices.Letter(letter.Author, letter.User, message.From(letter.Client)), Urgency.Certain);
        }
        else
        {
            receiver.Send(message.From(letter.Client), Urgency.Certain);
        }
    }

    private void Open(Letter letter, RemoteRelay relay)
    {
        // Released relays name no room.
        if (letter.Room.Length == 0)
            letter.Room = relay.Clients.GetValueOrDefault(letter.Client)?.Room ?? "";

        if (letter.IsSync)
            sync.Add(relay, letter.Message);
        else if (RemoteMessage.TryRead(letter.Client, letter.Message.Memory, relay.Id, settings.MaxUnpackedBytes) is not { } message)
            counters.Refused++;
        else if (clients.Find(letter.Target) is { } receiver)
            Deliver(letter, message, receiver);
        else
            counters.Unaddressable++;
    }

    private void Deliver(string target, ServerMessage? message)
    {
        if (message is null)
            counters.Refused++;
        else if (clients.Find(target) is { } client)
            client.Send(message, Urgency.Certain);
        else
            counters.Unaddressable++;
    }
}

/// <summary>Messages from one other relay that wait for news of its clients. They stay in order, and their waiting time is limited.</summary>
internal sealed class EarlyLetters
{
    private const int MaxBytes = 4 << 20;
    private readonly Queue<(Letters Letters, Instant Until)> _waiting = [];
    private long _bytes;

    /// <summary>The time at which the first of them has waited long enough.</summary>
    public Instant NextDeadline => _waiting.TryPeek(out var first) ? first.Until : Instant.Never;

    /// <summary>Adds messages at the end.</summary>
    public void Add(Letters letters, Instant until)
    {
        _waiting.Enqueue((letters, until));
        _bytes += letters.CalculateSize();
    }

    /// <summary>
    /// Returns the next messages that no longer have to wait: the clients they mention are known, their time is over, or too
    /// much is waiting.
    /// </summary>
    /// <param name="version">The known version of the other relay's list of clients.</param>
    /// <param name="now">The current time.</param>
    public Letters? Next(ulong version, Instant now)
    {
        if (!_waiting.TryPeek(out var first) || (first.Letters.Version > version && first.Until > now && _bytes <= MaxBytes))
            return null;

        _waiting.Dequeue();
        _bytes -= first.Letters.CalculateSize();
        return first.Letters;
    }
}
