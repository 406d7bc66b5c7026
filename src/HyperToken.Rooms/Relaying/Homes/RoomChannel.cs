using Google.Protobuf;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Sends messages about rooms to single relays, in order with the clients' letters. Copies of rooms get what the line has left.
/// </summary>
internal sealed class RoomChannel(RelaySettings settings, LetterSender letters)
{
    private const int MaxPageBytes = 64 << 10;

    /// <summary>Copies pause while this much is queued, and the clients' messages take the broadcast tree at twice as much.</summary>
    private const int BusyBytes = 256 << 10;

    private readonly Dictionary<RemoteRelay, Queue<IEnumerator<RoomMessage>>> _bulk = [];
    private ulong _lastNumber;

    /// <inheritdoc cref="ObsoleteStates.AddProof"/>
    public Action<RoomMessage>? AddProof { private get; set; }

    public int PageBytes => Math.Min(MaxPageBytes, settings.MaxPayloadBytes / 2);

    /// <summary>Returns a number for a request. It is based on the time, so that a restarted relay does not reuse one.</summary>
    public ulong NextNumber(Instant now) => _lastNumber = Math.Max(_lastNumber + 1, (ulong)now.Micros);

    public bool WouldCongest(RemoteRelay relay, int bytes) => letters.QueuedRoomBytes(relay) + bytes > 2 * BusyBytes;

    /// <summary>Whether copies of rooms wait for the line to a relay.</summary>
    public bool IsBusy(RemoteRelay relay) => _bulk.ContainsKey(relay) || letters.QueuedRoomBytes(relay) > PageBytes;

    public void Send(RemoteRelay to, RoomMessage message, Instant now) => Send([to], message, now);

    public void Send(IEnumerable<RemoteRelay> to, RoomMessage message, Instant now)
    {
        if (message is { Fetch: not null } or { Offer.Part: null } or { WantsState: true } or { Close: true } or { Erase: true })
            AddProof?.Invoke(message);

        Letter? letter = null;
        foreach (var relay in to)
        {
            letter ??= new Letter { IsAboutRoom = true, Message = message.ToByteString() };
            letters.Enqueue(relay, letter, now);
        }
    }

    /// <summary>Sends messages that are made only when the line has room for them.</summary>
    public void SendLazily(RemoteRelay to, IEnumerable<RoomMessage> messages) =>
        (_bulk.GetValueOrDefault(to) ?? (_bulk[to] = [])).Enqueue(messages.GetEnumerator());

    public void Flush(RelayTurn turn)
    {
        foreach (var (relay, queue) in _bulk)
        {
            while (letters.QueuedRoomBytes(relay) < BusyBytes && queue.TryPeek(out var messages))
            {
                if (messages.MoveNext())
                    Send(relay, messages.Current, turn.Now);
                else
                    queue.Dequeue();
            }

            if (queue.Count == 0)
                _bulk.Remove(relay);
        }

        letters.Flush(turn);
    }

    public void Forget(RemoteRelay relay)
    {
        _bulk.Remove(relay);
        letters.DropRoomLetters(relay);
    }
}
