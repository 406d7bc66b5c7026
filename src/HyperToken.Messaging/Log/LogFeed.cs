using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Repair;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Passes the broadcasts that a peer keeps to its log. It runs in the peer's thread, and its results may go to another thread. The first
/// update contains all messages that the peer retains, so a log may start when it is first needed.
/// </summary>
internal sealed class LogFeed
{
    private readonly MessageMemory _memory;
    private readonly TimeSpan _clockOffset;
    private readonly List<HeldMessage> _fresh = [];
    private (StreamId, TimestampedSequence)[] _evicted;

    /// <param name="memory">The peer's memory.</param>
    /// <param name="now">The time by the peer's clock.</param>
    /// <param name="clockOffset">How far the log's clock is ahead of the peer's.</param>
    public LogFeed(MessageMemory memory, Instant now, TimeSpan clockOffset)
    {
        _memory = memory;
        _clockOffset = clockOffset;
        for (var i = 0; i < memory.Window.Count; i++)
            _fresh.Add(memory.Window[i]);

        // Restore the messages' bytes now: an archived message loses them if it is evicted before the next update.
        _fresh.ForEach(static held => held.RestoreFromArchive());
        _evicted = [.. FindEvicted(now)];
        memory.NewForLog = _fresh;
    }

    /// <summary>
    /// Takes the broadcasts that have arrived since the last call, which may be <see cref="LogUpdate.None"/>. Call it only while the peer
    /// is not handling an input.
    /// </summary>
    public LogUpdate Take()
    {
        if (_fresh.Count == 0 && _evicted.Length == 0)
            return LogUpdate.None;

        var update = new LogUpdate(_fresh.ConvertAll(held => (EntryOf(held), held.Form)), _evicted);
        _fresh.Clear();
        _evicted = [];
        return update;
    }

    /// <summary>
    /// Gives the peer its own messages from before a restart, so that repair offers them once the peer has joined. They keep their sequence
    /// numbers and their age, so no peer delivers one twice.
    /// </summary>
    public void Restore(IEnumerable<LogEntry> own, Instant now)
    {
        // These messages come from the log, so they must not be fed back to it.
        _memory.NewForLog = null;
        foreach (var entry in own)
        {
            foreach (var envelope in entry.Envelopes())
            {
                if (envelope.TryOpenAll(out var messages))
                    _memory.TryHold(envelope, messages, now, out _, toldAge: now + _clockOffset - entry.At);
            }
        }

        _memory.NewForLog = _fresh;
    }

    /// <summary>Finds each stream's last message that the peer has received but no longer keeps, either whole or as chunks.</summary>
    private IEnumerable<(StreamId, TimestampedSequence)> FindEvicted(Instant now)
    {
        var firstKept = _fresh.GroupBy(held => held.Stream)
            .ToDictionary(stream => stream.Key, stream => stream.Min(held => held.Sequence));
        var keptAsChunks = _fresh.Where(held => held.IsChunk).Select(held => Envelope.FromChecked(held.Envelope.Bytes).OpenAll()[0])
            .Select(chunk => (StreamId.Of(chunk.Origin, Chunk.PairedIncarnation(chunk.Incarnation)), chunk.Chunk!.MessageSequence))
            .ToHashSet();
        var evictedBefore = Instant.Max(_memory.CompleteSince, now - _memory.Keeps) + _clockOffset;
        var streams = _memory.StreamTable;

        // Report at most half as many streams as the log's catalog holds, which leaves room for others.
        for (var place = Math.Max(0, streams.Count - (StreamCatalog.MaxStreams / 2)); place < streams.Count; place++)
        {
            var id = streams[place].Id;
            var last = firstKept.TryGetValue(id, out var first) ? first - 1 : streams[place].Received.Last;
            while (keptAsChunks.Contains((id, last)))
                last--;

            if (!streams[place].CarriesChunks && _memory.HasReceived(id, last))
                yield return (id, new TimestampedSequence(last, evictedBefore));
        }
    }

    private LogEntry EntryOf(HeldMessage held) =>
        new(held.Stream, held.Sequence, held.Envelope.Range.Last, held.ReceivedAt + _clockOffset, held.Envelope.Bytes, IsChunked: false);
}

/// <summary>An update from a peer to its log.</summary>
/// <param name="Envelopes">The broadcasts that the peer has received or published. Each chunk is still an entry of its own.</param>
/// <param name="Evicted">For each stream, the last message that was evicted from the peer's memory before the log started.</param>
internal sealed record LogUpdate(
    IReadOnlyList<(LogEntry Entry, MessageForm Form)> Envelopes, IReadOnlyList<(StreamId Stream, TimestampedSequence Last)> Evicted)
{
    public static readonly LogUpdate None = new([], []);
}
