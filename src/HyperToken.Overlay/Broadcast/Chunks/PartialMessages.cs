using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using static HyperToken.Overlay.Durations;

namespace HyperToken.Overlay.Broadcast.Chunks;

/// <summary>
/// Reassembles large messages. If a message stalls after half of its chunks have arrived, this class requests the rest from a contact.
/// Each chunk spreads along a different tree, so the contact is unlikely to miss the same chunks as this peer.
/// </summary>
internal sealed class PartialMessages
{
    /// <summary>The maximum number of messages to reassemble at the same time.</summary>
    private const int MaxMessages = 256;

    /// <summary>A request goes to the contact with the shortest round trip among this many random contacts.</summary>
    private const int SampleSize = 4;

    /// <summary>
    /// The minimum time after which missing chunks count as late. On slow links the time grows to <see cref="LateShare"/> of the time that
    /// the earlier chunks took.
    /// </summary>
    private static readonly TimeSpan MinLateDelay = TimeSpan.FromMilliseconds(100);
    private const double LateShare = 0.3;

    /// <summary>A message has stalled after this many average intervals without a chunk.</summary>
    private const int MaxIdleIntervals = 4;

    /// <summary>The minimum time to wait for a response.</summary>
    private static readonly TimeSpan MinResponseTimeout = TimeSpan.FromMilliseconds(200);

    private readonly MessageMemory _memory;
    private readonly Congestion _congestion;
    private readonly RandomSource _random;
    private readonly PeerCounters _counters;
    private readonly long _maxBytes;

    // In the order in which their first chunks arrived. Allocated on first use, because most peers never get a large message.
    private OrderedDictionary<MessageId, PartialMessage>? _messages;
    private SeenCache? _givenUp;

    public PartialMessages(RepairSettings settings, MessageMemory memory, Congestion congestion, RandomSource random, PeerCounters counters)
    {
        _congestion = congestion;
        _maxBytes = settings.MaxBytes;
        _memory = memory;
        _random = random;
        _counters = counters;

        // After a crash, resume with the chunks that had already arrived.
        for (var index = 0; index < memory.Window.Count; index++)
        {
            if (memory.Window[index] is { Form: MessageForm.Chunk } held && held.Envelope.TryOpen(out var chunk) && Accepts(chunk))
                Add(chunk, held.ReceivedAt, output: null);
        }
    }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>The length that the messages will have when they are whole.</summary>
    public long Bytes { get; private set; }

    /// <summary>For each origin, the bytes of its messages that have yet to arrive.</summary>
    public IEnumerable<long> MissingBytesByOrigin =>
        _messages?.Values.GroupBy(message => message.Origin, (_, all) => all.Sum(one => (long)one.Missing * one.Header.ChunkSize)) ?? [];

    /// <summary>Whether a chunk is consistent with the earlier chunks of its message. If it is not, one of them is forged.</summary>
    public bool Accepts(EnvelopeBody chunk) =>
        _messages is null || !_messages.TryGetValue(chunk.WholeId, out var message) || message.Includes(chunk);

    /// <summary>
    /// Returns the message of a missing chunk if its other chunks are still arriving along their trees, otherwise null. The missing chunk
    /// is then probably in flight too, which may take minutes on a slow connection.
    /// </summary>
    public PartialMessage? FindArriving(in StreamId stream, ulong sequence, Instant now)
    {
        for (var i = 0; i < (_messages?.Count ?? 0); i++)
        {
            var message = _messages!.GetAt(i).Value;
            if (message.CoversSequence(stream, sequence))
                return now - message.LastTreeArrivalAt < Longer(MaxIdleIntervals * message.MeanInterval, MinLateDelay) ? message : null;
        }

        return null;
    }

    /// <summary>Adds a new chunk. Returns the whole message if it was the last missing one, otherwise null.</summary>
    public EnvelopeBody? Add(EnvelopeBody chunk, Instant now, IPeerOutput? output, bool isRepair = false)
    {
        var id = chunk.WholeId;
        _messages ??= [];
        if (!_messages.TryGetValue(id, out var message))
        {
            // A dropped message can never be completed, because its earlier chunks now count as duplicates.
            if (_givenUp?.Contains(id, now) == true)
                return null;

            message = new PartialMessage(chunk, now);
            EvictToFit(message.Length, chunk.Origin, now, output);
            _messages.Add(id, message);
            Bytes += message.Length;
        }

        message.Add(chunk, now, isRepair);
        foreach (var recovered in message.RecoverFromParity(_counters))
        {
            // Keep the recovered chunk: the original may still arrive, and other peers may request it.
            _memory.TryHold(Envelope.FromChecked(Envelope.Seal(recovered).Bytes), recovered, now, out _);
            output?.Signal(PartReceived.Of(recovered));
        }

        if (message.Missing == 0)
        {
            Remove(id, message);
            return message.Reassemble();
        }

        if (message is { IsHalfComplete: true, HasRequested: false })
            message.RequestAt = now + RequestDelay(message, MinLateDelay);

        NextDeadline = Instant.Min(NextDeadline, DueAt(message));
        return null;
    }

    /// <summary>Drops a message that this peer does not want. Otherwise it would keep requesting the chunks that it refuses.</summary>
    public void Discard(in MessageId id, Turn turn)
    {
        if (_messages?.GetValueOrDefault(id) is { } message)
            Drop(id, message, turn.Now, turn.Output);
    }

    /// <summary>Drops the oldest message, because others need the room. Returns false if there is none.</summary>
    public bool TryGiveUpOldest(Turn turn)
    {
        if (_messages is not { Count: > 0 })
            return false;

        GiveUp(0, turn.Now, turn.Output);
        return true;
    }

    /// <summary>Requests late chunks, and drops messages whose chunks have expired on all peers.</summary>
    public void Advance(Turn turn)
    {
        if (turn.Now < NextDeadline)
            return;

        NextDeadline = Instant.Never;
        for (var i = (_messages?.Count ?? 0) - 1; i >= 0; i--)
        {
            var message = _messages!.GetAt(i).Value;
            if (turn.Now - message.LastArrivalAt >= _memory.Keeps)
            {
                GiveUp(i, turn.Now, turn.Output);
                continue;
            }

            if (message.RequestAt <= turn.Now)
                RequestMissing(message, turn);

            NextDeadline = Instant.Min(NextDeadline, DueAt(message));
        }
    }

    /// <summary>The time of the next request or of the message's expiry, whichever is earlier.</summary>
    private Instant DueAt(PartialMessage message) => Instant.Min(message.RequestAt, message.LastArrivalAt + _memory.Keeps);

    private static TimeSpan RequestDelay(PartialMessage message, TimeSpan min) =>
        Longer(LateShare * (message.LastArrivalAt - message.FirstArrivalAt), min);

    private void RequestMissing(PartialMessage message, Turn turn)
    {
        if (_congestion.PostponeRepair(message.LastArrivalAt, turn.Now) is { } later)
        {
            message.RequestAt = later;
            return;
        }

        message.HasRequested = true;
        message.RequestAt = turn.Now + RequestDelay(message, MinResponseTimeout) + (_congestion.RepairPatience / 4);
        if (NearestOfSample(turn.Neighbours) is not { } contact)
            return;

        var missing = message.ListMissing();
        foreach (var range in missing.Ranges)
        {
            // Digests list the chunks too, and must not lead to a second request.
            for (var sequence = range.First; sequence <= range.Last; sequence++)
                _memory.PendingFetches.Add(missing.Stream, sequence, message.LastArrivalAt, turn.Now);
        }

        _counters.FetchesSent++;
        turn.Send(contact, new FetchFrame([missing]));
    }

    private Contact? NearestOfSample(PeerNeighbours neighbours)
    {
        Contact? nearest = null;
        var shortest = TimeSpan.MaxValue;
        for (var i = 0; i < SampleSize; i++)
        {
            if (DigestPartnerSelector.PickRandom(neighbours, _random) is not { } contact)
                continue;

            var roundTrip = neighbours.Table.RoundTripTo(contact.Id) ?? TimeSpan.MaxValue;
            if (nearest is null || roundTrip < shortest)
            {
                nearest = contact;
                shortest = roundTrip;
            }
        }

        return nearest;
    }

    /// <summary>
    /// Evicts the oldest messages until a new one fits. Also evicts older messages of its origin if the origin would otherwise use more
    /// than half of the byte limit.
    /// </summary>
    private void EvictToFit(int length, in PeerId origin, Instant now, IPeerOutput? output)
    {
        while (_messages!.Count >= MaxMessages || (Bytes > 0 && Bytes + length > _maxBytes))
            GiveUp(0, now, output);

        var originBytes = (long)length;
        for (var i = _messages.Count - 1; i >= 0; i--)
        {
            var message = _messages.GetAt(i).Value;
            if (message.Origin != origin)
                continue;

            originBytes += message.Length;
            if (originBytes > _maxBytes / 2)
                GiveUp(i, now, output);
        }
    }

    private void GiveUp(int index, Instant now, IPeerOutput? output)
    {
        var (id, message) = _messages!.GetAt(index);
        _counters.LargeGivenUp++;
        _memory.WatchLosses().OnAbandoned(message, now);
        Drop(id, message, now, output);
    }

    private void Drop(in MessageId id, PartialMessage message, Instant now, IPeerOutput? output)
    {
        _givenUp ??= new SeenCache(_memory.Keeps, MaxMessages);
        _givenUp.Add(id, now);
        Remove(id, message);
        output?.Signal(new PartsGivenUp(id));
    }

    private void Remove(in MessageId id, PartialMessage message)
    {
        _messages!.Remove(id);
        Bytes -= message.Length;
    }
}
