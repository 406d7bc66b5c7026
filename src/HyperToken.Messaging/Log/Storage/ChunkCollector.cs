using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;

namespace HyperToken.Messaging.Log;

/// <summary>Collects the chunks of large messages until each can become one entry. The whole message has no signature of its own.</summary>
internal sealed class ChunkCollector(LogContext context)
{
    private const int MaxMessages = 256;
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<(StreamId Stream, ulong Number), Chunks> _messages = [];

    /// <summary>Whether a message's chunks are still arriving, so that no fetch is needed.</summary>
    public bool IsArriving(StreamId stream, ulong number) =>
        _messages.TryGetValue((stream, number), out var chunks) && (chunks.IsOwn || context.Now - chunks.LastArrivalAt < StallTimeout);

    /// <summary>Adds a chunk. Returns the entry of its message if the message is complete now.</summary>
    public LogEntry? Add(LogEntry part)
    {
        var body = Envelope.FromChecked(part.Bytes).OpenAll()[0];

        // Chunks travel in a stream of their own. The entry belongs to the paired stream, which numbers the whole messages.
        var header = body.Chunk!;
        var stream = StreamId.Of(body.Origin, Chunk.PairedIncarnation(body.Incarnation));
        if (header.MessageSequence is 0 or >= EnvelopeBody.FirstDirectSequence)
            return null;

        if (!_messages.TryGetValue((stream, header.MessageSequence), out var chunks))
        {
            Expire();
            chunks = new Chunks(header, IsOwn: body.Origin == context.Self.Id);
            _messages.Add((stream, header.MessageSequence), chunks);
        }

        if (header.IsOfSameMessage(chunks.Header))
        {
            chunks.Envelopes[header.Index] = part.Bytes;
            chunks.LastArrivalAt = context.Now;
        }

        if (chunks.Envelopes.Count != chunks.Header.Count)
            return null;

        _messages.Remove((stream, header.MessageSequence));
        return LogEntry.OfChunks(stream, header.MessageSequence, part.At, chunks.Envelopes.Values);
    }

    /// <summary>
    /// Drops the oldest messages beyond the limits of repair. Replay fetches them if a reader needs them. This peer's own messages are
    /// dropped only by age, because no other copy may exist.
    /// </summary>
    public void Expire()
    {
        var limits = context.PeerSettings.Broadcast.Repair;
        var bytes = _messages.Values.Sum(chunks => (long)chunks.Header.MessageLength);
        foreach (var (key, chunks) in _messages.OrderBy(each => each.Value.LastArrivalAt).ToArray())
        {
            if (context.Now - chunks.LastArrivalAt < limits.Window
                && (chunks.IsOwn || (bytes <= limits.MaxBytes && _messages.Count < MaxMessages)))
                continue;

            _messages.Remove(key);
            bytes -= chunks.Header.MessageLength;
            context.Counters.Dropped++;
        }
    }

    private sealed record Chunks(Chunk Header, bool IsOwn)
    {
        public SortedDictionary<int, ReadOnlyMemory<byte>> Envelopes { get; } = [];

        public Instant LastArrivalAt { get; set; }
    }
}
