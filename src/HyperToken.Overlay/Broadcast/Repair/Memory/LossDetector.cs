using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// Signals <see cref="BroadcastsLost"/> for messages that are known to exist, and stay missing for as long as other peers keep messages.
/// It only observes: a message that arrives even later is still delivered.
/// </summary>
internal sealed class LossDetector(MessageMemory memory)
{
    /// <summary>Digests may fill only half of this, because they can list invented streams.</summary>
    private const int MaxStreams = 4096;

    private static readonly TimeSpan JoinTime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<StreamId, MissingNumbers> _streams = [];

    public Instant NextDeadline { get; private set; } = Instant.Never;

    private TimeSpan CheckInterval => memory.Keeps / MissingNumbers.ChecksPerWindow;

    /// <inheritdoc cref="MissingNumbers.IsStalledSince"/>
    public bool IsStalledSince(Instant time) => _streams.Values.Any(missing => missing.IsStalledSince(time));

    /// <summary>Records that a message has overtaken the ones after <paramref name="previous"/>.</summary>
    public void OnGap(EnvelopeBody message, ulong previous, Instant now)
    {
        // After a message from before this peer's start, the gap may predate the start too.
        var before = memory.Find(MessageId.Of(message.Origin, message.Incarnation, previous));
        if (memory.StartedAt is { } startedAt && (before is null || now - before.AgeAt(now) >= startedAt))
            Expect(message.Origin, message.Incarnation, new SequenceRange(previous + 1, message.Sequence - 1), now);
    }

    /// <summary>Records that a large message was dropped. A peer without chunk support may still send it whole.</summary>
    public void OnAbandoned(PartialMessage message, Instant now)
    {
        var incarnation = Chunk.PairedIncarnation(message.Incarnation);
        var number = message.Header.MessageSequence;

        // A peer that joins in the middle of a message is not owed its earlier chunks.
        if (message.FirstArrivalAt - memory.StartedAt > JoinTime || !message.LacksOnlyBeginning)
            Expect(message.Origin, incarnation, new SequenceRange(number, number), now);
    }

    /// <summary>Records that a digest lists missing messages. Nothing else reveals the last ones of a publisher.</summary>
    public void OnListed(in StreamId stream, SequenceRange numbers, Contact by, Turn turn)
    {
        var position = memory.StreamTable.Find(stream);
        if ((position >= 0 && memory.StreamTable[position].CarriesChunks) || Watch(stream, MaxStreams / 2, turn.Now) is not { } missing)
            return;

        var hasNoSecondSource = turn.Neighbours.IsLeaf || (turn.Neighbours.Table.Count == 1 && by.Mode != ContactMode.Leaf);
        if ((hasNoSecondSource ? numbers : missing.Corroborate(numbers, by.Id, turn.Now)) is not { } confirmed)
            return;

        if (position >= 0 && !missing.IsWaiting)
            missing.Origin ??= FindOrigin(stream);

        missing.Expect(confirmed, turn.Now);
    }

    public void OnArrived(StreamId stream, EnvelopeBody message, Instant now)
    {
        if (message.Chunk is not null)
        {
            // Chunks are no messages, but a digest does not tell the two apart.
            _streams.Remove(stream);
            stream = StreamId.Of(message.Origin, Chunk.PairedIncarnation(message.Incarnation));
        }

        if (!_streams.TryGetValue(stream, out var missing))
            return;

        missing.Origin = message.Origin;
        missing.OnProgress(message.Chunk?.MessageSequence ?? message.Sequence, now);
        if (!missing.HasLost && missing.IsSettled(now))
            _streams.Remove(stream);
    }

    /// <summary>Call this before the memory forgets which numbers up to <paramref name="floor"/> are missing.</summary>
    public void GiveUp(in StreamId stream, ulong floor) => _streams.GetValueOrDefault(stream)?.GiveUp(floor);

    public void Advance(Turn turn)
    {
        if (turn.Now < NextDeadline)
            return;

        NextDeadline = Instant.Never;
        foreach (var (stream, missing) in _streams)
        {
            if (missing.TakeLost(turn.Now) is { } lost)
            {
                memory.Counters.Missed = long.CreateSaturating((Int128)memory.Counters.Missed + lost.Count);
                turn.Signal(lost);
            }

            // A stream with a loss stays while there is room, or the publisher's next message would reveal the same loss again.
            if (!missing.IsSettled(turn.Now))
                NextDeadline = turn.Now + CheckInterval;
            else if (!missing.HasLost || _streams.Count > MaxStreams / 4)
                _streams.Remove(stream);
        }

        if (_streams.Count == 0)
            memory.Losses = null;
    }

    private void Expect(in PeerId origin, ulong incarnation, SequenceRange numbers, Instant now)
    {
        if (Watch(StreamId.Of(origin, incarnation), MaxStreams, now) is not { } missing)
            return;

        missing.Origin = origin;
        missing.Expect(numbers, now);
    }

    private MissingNumbers? Watch(in StreamId stream, int limit, Instant now)
    {
        NextDeadline = Instant.Min(NextDeadline, now + CheckInterval);
        if (!_streams.TryGetValue(stream, out var missing) && _streams.Count < limit)
        {
            missing = new MissingNumbers(stream, memory);
            _streams.Add(stream, missing);
        }

        return missing;
    }

    /// <summary>A stream's id is a hash, so only a kept message names its publisher.</summary>
    private PeerId? FindOrigin(in StreamId stream)
    {
        for (var index = memory.Window.Count - 1; index >= 0; index--)
        {
            if (memory.Window.EntryAt(index).Stream == stream)
                return Envelope.FromChecked(memory.Window[index].Envelope.Bytes).OpenAll()[0].Origin;
        }

        return null;
    }
}

/// <summary>Of a publisher's broadcasts from <c>First</c> to <c>Last</c>, <c>Count</c> can no longer be fetched.</summary>
internal sealed record BroadcastsLost(PeerId? Origin, ulong First, ulong Last, long Count) : PeerSignal;
