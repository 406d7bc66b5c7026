using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Leaves;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast.Validation;

/// <summary>
/// Keeps the chunks of a large message from this peer's leaves until its validator has judged the whole. Other servers cannot wait for
/// that: each chunk has a tree of its own, so none of them would ever have all.
/// </summary>
internal sealed class WithheldChunks
{
    /// <summary>As many as a peer reassembles at once. The chunks of further messages are withheld too, but a stall goes unseen.</summary>
    private const int MaxIncomplete = 256;

    private readonly MessageMemory _memory;
    private readonly ChunkFeed _feed;
    private readonly Dictionary<MessageId, (MessageId LatestChunk, Instant StalledAt)> _incomplete = [];
    private Instant _nextStallAt = Instant.Never;

    public WithheldChunks(MessageMemory memory, ChunkFeed feed)
    {
        _memory = memory;
        _feed = feed;

        // A crash has lost the verdicts that these chunks have waited for, so repair must be able to bring them.
        for (var index = 0; index < memory.Window.Count; index++)
        {
            if (memory.Window[index].Withholding == Withholding.UntilVerdict)
                memory.Window[index].Withholding = Withholding.None;
        }
    }

    public Instant NextDeadline => Instant.Min(_nextStallAt, _feed.NextDeadline);

    /// <summary>Decides whether a new chunk is withheld. Call it before the chunk is added to its message.</summary>
    public void OnChunk(HeldMessage held, EnvelopeBody chunk, Instant now)
    {
        // Parity chunks often come after the message is whole, and share the lot of the others.
        if (_memory.HasReceived(StreamId.Of(chunk.Origin, Chunk.PairedIncarnation(chunk.Incarnation)), chunk.Chunk!.MessageSequence))
        {
            held.Withholding = KeptChunksOf(chunk).FirstOrDefault(other => other != held)?.Withholding ?? Withholding.None;
            return;
        }

        held.Withholding = Withholding.UntilVerdict;
        var whole = chunk.WholeId;
        if (_incomplete.Count == MaxIncomplete && !_incomplete.ContainsKey(whole))
            return;

        var stalledAt = now + (_memory.Keeps / 4);
        _incomplete[whole] = (held.Id, stalledAt);
        _nextStallAt = Instant.Min(_nextStallAt, stalledAt);
    }

    /// <summary>Withholds all chunks of a message that is whole now, including those that were recovered from parity.</summary>
    public void OnComplete(EnvelopeBody lastChunk)
    {
        foreach (var held in KeptChunksOf(lastChunk))
            held.Withholding = Withholding.UntilVerdict;
    }

    /// <summary>Ends the wait of a chunk's message. The leaves judge for themselves what this peer has not found to be junk.</summary>
    public void Settle(EnvelopeBody chunk, bool isJunk, Turn turn)
    {
        _incomplete.Remove(chunk.WholeId);
        HeldMessage[] settled = [.. KeptChunksOf(chunk).Where(held => isJunk || held.Withholding == Withholding.UntilVerdict)];
        foreach (var held in settled)
            held.Withholding = isJunk ? Withholding.AsJunk : Withholding.None;

        if (!isJunk && settled is not [])
            _feed.Add(settled, chunk.Origin, turn);
    }

    public void Advance(Turn turn)
    {
        if (_nextStallAt <= turn.Now)
            RevealStalled(turn);

        _feed.Advance(turn);
    }

    /// <summary>One chunk tells the leaves that a message exists. They then get it elsewhere, or report it as missed.</summary>
    private void RevealStalled(Turn turn)
    {
        _nextStallAt = Instant.Never;
        foreach (var (whole, (latestChunk, stalledAt)) in _incomplete)
        {
            if (stalledAt > turn.Now)
            {
                _nextStallAt = Instant.Min(_nextStallAt, stalledAt);
                continue;
            }

            _incomplete.Remove(whole);
            if (_memory.Find(latestChunk) is not { } held)
                continue;

            held.Withholding = Withholding.None;
            _feed.Add([held], Envelope.FromChecked(held.Envelope.Bytes).OpenAll()[0].Origin, turn);
        }
    }

    /// <summary>Lists the chunks that this peer keeps of a chunk's message, in their order.</summary>
    private IEnumerable<HeldMessage> KeptChunksOf(EnvelopeBody chunk)
    {
        var stream = StreamId.Of(chunk.Origin, chunk.Incarnation);
        var first = chunk.Sequence - (ulong)chunk.Chunk!.Index;
        var count = chunk.Chunk.Count + ParityChunks.CountFor(chunk.Chunk.Count);
        for (var index = 0; index < count; index++)
        {
            // An id costs a hash, and one chunk can claim thousands of others.
            var sequence = first + (ulong)index;
            if (_memory.HasReceived(stream, sequence)
                && _memory.Find(MessageId.Of(chunk.Origin, chunk.Incarnation, sequence)) is { IsChunk: true } held)
                yield return held;
        }
    }
}
