using Google.Protobuf;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Delivers <i>letters</i>, which are messages for a single client, to the clients of this relay. A letter can overtake the presence update
/// that announces its sender's connection or change of room. The letter then waits for that update. If letters carried the update instead,
/// a room could see a client leave before it receives that client's last broadcasts.
/// </summary>
internal sealed class LetterReceiver(
    RelaySettings settings, ClientList clients, RoomList rooms, PresencePublisher presence, SyncQueue sync, RelayCounters counters)
{
    /// <summary>The relays that have letters waiting.</summary>
    private readonly HashSet<RemoteRelay> _early = [];

    public Action<RemoteRelay, ByteString, Instant>? RoomLetterReceived { get; set; }

    /// <summary>Finds another relay among the holders of a room.</summary>
    public Func<string, RemoteRelay, Holder?> FindHolder { private get; set; } = static (_, _) => null;

    public HeldLetters Held => field ??= new(settings, counters, DeliverRemote);

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.Min(Held.NextDeadline, Instant.EarliestOf(_early, relay => relay.EarlyLetters.NextDeadline));

    /// <summary>Processes a message from a peer that is not a relay.</summary>
    public void Receive(PeerLetter letter, PeerId from) =>
        Deliver(letter.Target, PeerMessage.TryCreate(letter.Type, letter.Payload.Memory, from.ToString(), letter.Target));

    /// <summary>Processes a batch from clients of another relay, unless it is a duplicate.</summary>
    public void Receive(Letters letters, RemoteRelay relay, Instant now)
    {
        if (letters.Sequence <= relay.LastBatchSequence)
            return;

        relay.LastBatchSequence = letters.Sequence;
        if (letters.WantsRoster)
            presence.PublishRosterSoon(now);

        relay.EarlyLetters.Add(letters, now + settings.OrderPatience);
        DeliverReady(relay, now);
    }

    /// <summary>Delivers those letters of a relay that need not wait for a presence update any longer.</summary>
    public void DeliverReady(RemoteRelay relay, Instant now, bool isGone = false)
    {
        while (relay.EarlyLetters.DequeueReady(relay.RosterVersion, isGone ? Instant.Never : now) is { } letters)
        {
            foreach (var letter in letters.Letters_)
                Dispatch(letter, relay, now);
        }

        if (relay.EarlyLetters.NextDeadline == Instant.Never)
            _early.Remove(relay);
        else
            _early.Add(relay);
    }

    /// <summary>Delivers the letters whose wait has timed out.</summary>
    public void Advance(Instant now)
    {
        foreach (var relay in _early.Where(relay => relay.EarlyLetters.NextDeadline <= now).ToArray())
            DeliverReady(relay, now);

        Held.Advance(now);
    }

    /// <summary>Gives a client's message to a client of this relay.</summary>
    /// <param name="letter">Names the sender and the sender's room.</param>
    /// <param name="message">The message.</param>
    /// <param name="receiver">The receiver.</param>
    public void Deliver(Letter letter, ClientMessage message, RelayClient receiver)
    {
        var isSameRoom = letter.Room == (receiver.Room ?? "");
        var isEcho = letter.Client == receiver.Id;

        // Rooms and the lobby are partitions.
        if (!isEcho && (!isSameRoom || receiver.Audience is null))
        {
            counters.Forbidden++;
        }
        else if (receiver is { Member: not null, Room: { } code } && letter.Author.Length > 0 && !isEcho)
        {
            rooms.Find(code)!.News.SendAheadOfLetter(letter.Author, receiver);
            receiver.Send(RoomNotices.Letter(letter.Author, letter.User, message.From(letter.Client)), Urgency.Certain);
        }
        else
        {
            receiver.Send(message.From(letter.Client), Urgency.Certain);
        }
    }

    private void Dispatch(Letter letter, RemoteRelay relay, Instant now)
    {
        // A sync letter is for this relay itself: it carries the removed users and the ends of rooms.
        if (letter.IsSync)
            sync.Add(relay, letter.Message);
        else if (letter.IsAboutRoom)
            RoomLetterReceived?.Invoke(relay, letter.Message, now);
        else
            Held.Add(letter, relay, letter.AfterEvent == 0 ? null : FindHolder(letter.Room, relay), now);
    }

    private void DeliverRemote(Letter letter, RemoteRelay relay)
    {
        if (RemoteMessageReader.TryRead(letter.Client, letter.Message.Memory, relay.Id, settings.MaxUnpackedBytes) is not { } message)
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
        else if (clients.Find(target) is not { } client)
            counters.Unaddressable++;
        else if (client.Traits.IsVisitor)
            counters.Withheld++;
        else
            client.Send(message, Urgency.Certain);
    }
}

/// <summary>Letters from one other relay that wait for a presence update. They stay in order, and the wait has a time-out.</summary>
internal sealed class EarlyLetters
{
    private const int MaxBytes = 4 << 20;
    private readonly Queue<(Letters Letters, Instant Until)> _waiting = [];
    private long _bytes;

    /// <summary>The time at which the oldest batch times out.</summary>
    public Instant NextDeadline => _waiting.TryPeek(out var first) ? first.Until : Instant.Never;

    public void Add(Letters letters, Instant until)
    {
        _waiting.Enqueue((letters, until));
        _bytes += letters.CalculateSize();
    }

    /// <summary>
    /// Dequeues the next batch if its presence update has arrived, its wait has timed out, or the queue is over capacity.
    /// </summary>
    /// <param name="version">The known version of the other relay's list of clients.</param>
    /// <param name="now">The current time.</param>
    public Letters? DequeueReady(ulong version, Instant now)
    {
        if (!_waiting.TryPeek(out var first) || (first.Letters.Version > version && first.Until > now && _bytes <= MaxBytes))
            return null;

        _waiting.Dequeue();
        _bytes -= first.Letters.CalculateSize();
        return first.Letters;
    }
}
