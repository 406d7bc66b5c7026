using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Overlay.Broadcast.Chunks;

/// <summary>Splits this peer's large messages into chunks, and reassembles the messages of other peers.</summary>
internal sealed class LargeMessages
{
    private readonly BroadcastSettings _settings;
    private readonly MessageMemory _memory;
    private readonly Congestion _congestion;
    private readonly BroadcastSignatures _signatures;
    private readonly PeerCounters _counters;
    private ulong _nextChunk = 1;

    public LargeMessages(
        BroadcastSettings settings,
        MessageMemory memory,
        Congestion congestion,
        BroadcastSignatures signatures,
        RandomSource random,
        PeerCounters counters)
    {
        _congestion = congestion;
        _signatures = signatures;
        _settings = settings;
        _memory = memory;
        _counters = counters;
        OwnChunks = new OwnChunks(congestion);
        PartialMessages = new PartialMessages(settings.Repair, memory, congestion, random, counters);
    }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => PartialMessages.NextDeadline;

    /// <summary>The incoming messages that still miss chunks.</summary>
    public PartialMessages PartialMessages { get; }

    /// <summary>The chunks that this peer is sending.</summary>
    public OwnChunks OwnChunks { get; }

    /// <summary>The length up to which a payload is never split.</summary>
    public static int SplitThreshold(BroadcastSettings settings) => Math.Max(settings.MaxWholeBytes, Chunk.MaxBytes);

    /// <summary>Splits a message of this peer and queues its chunks. Returns false if the message has to be sent whole.</summary>
    public bool TrySplit(EnvelopeBody whole, BroadcastPlan plan, TimeSpan? reachLimit, Turn turn)
    {
        if (whole.Payload.Length <= SplitThreshold(_settings))
            return false;

        _memory.TryRecordReassembled(whole, turn.Now);
        var layout = LayoutOf(whole, turn.Neighbours);
        var chunks = Chunk.Split(whole, _nextChunk, layout.MaxBytes);
        _nextChunk += (ulong)(chunks.Length + ParityChunks.CountFor(chunks.Length));
        var parity = plan is BroadcastPlan.Tree or BroadcastPlan.Supernode ? ParityChunks.Of(chunks) : [];

        // Parity chunks have the highest numbers. Sent first, they would leave a gap that expires while a slow line sends the rest. But the
        // last chunk counts the peers reached, so it must be one that they need.
        OwnChunks.Add(new OwnLargeMessage(whole.Id, [.. chunks[..^1], .. parity, chunks[^1]], plan, reachLimit) { Layout = layout });
        return true;
    }

    /// <summary>Whether a chunk is consistent with the earlier chunks of its message. If it is not, one of them is forged.</summary>
    public bool Accepts(EnvelopeBody chunk) => PartialMessages.Accepts(chunk);

    /// <summary>Adds a new chunk.</summary>
    /// <param name="chunk">The chunk.</param>
    /// <param name="isRepair">Whether this peer has requested the chunk, or another peer has offered it.</param>
    /// <param name="showsParts">Whether the application may read the chunk before the message is whole.</param>
    /// <param name="turn">The current turn.</param>
    /// <returns>The whole message if it is complete now and was not received before, otherwise null.</returns>
    public EnvelopeBody? Add(EnvelopeBody chunk, bool isRepair, bool showsParts, Turn turn)
    {
        // Parity chunks often arrive last.
        var isComplete = _memory.HasReceived(
            StreamId.Of(chunk.Origin, Chunk.PairedIncarnation(chunk.Incarnation)), chunk.Chunk!.MessageSequence);
        if (chunk.Chunk.IsParity && isComplete)
            return null;
        if (showsParts && !chunk.Chunk.IsParity && !isComplete)
            turn.Signal(PartReceived.Of(chunk));
        if (PartialMessages.Add(chunk, turn.Now, turn.Output, isRepair) is not { } whole)
            return null;

        var verdict = _memory.TryRecordReassembled(whole, turn.Now);
        if (verdict == MemoryVerdict.New)
            return whole;

        _counters.CountRefused(verdict);
        if (verdict != MemoryVerdict.Known)
            turn.Signal(new PartsGivenUp(whole.Id));

        return null;
    }

    /// <summary>Requests late chunks, and drops messages whose chunks have expired on all peers.</summary>
    public void Advance(Turn turn) => PartialMessages.Advance(turn);

    private ChunkLayout LayoutOf(EnvelopeBody whole, PeerNeighbours neighbours) =>
        _signatures.Cluster?.AreAllPeersMembers(neighbours) == true
            ? ChunkLayout.AmongMembers(whole.Payload.Length, neighbours.Table.Count, _congestion.Uplink, OwnChunks.WaitingBytes)
            : ChunkLayout.Ordinary;
}
