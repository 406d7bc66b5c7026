using Google.Protobuf;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Wire;
using ChunkList = HyperToken.Messaging.Wire.ChunkList;

namespace HyperToken.Messaging.Log;

/// <summary>A pack, a single message or a chunked message, in the bytes that its publisher has signed.</summary>
/// <param name="Stream">The stream that the messages belong to.</param>
/// <param name="First">The sequence number of the first message.</param>
/// <param name="Last">The sequence number of the last message.</param>
/// <param name="At">The time at which it arrived here, or at the peer from whose log it was read.</param>
/// <param name="Bytes">An envelope, or a <see cref="ChunkList"/>.</param>
/// <param name="IsChunked">Whether the bytes are a <see cref="ChunkList"/>.</param>
internal sealed record LogEntry(StreamId Stream, ulong First, ulong Last, Instant At, ReadOnlyMemory<byte> Bytes, bool IsChunked)
{
    /// <summary>Whether the entry has a signature, valid or not, or needs none because it <see cref="IsVouchedFor"/>.</summary>
    public bool IsSignedOrVouchedFor => IsVouchedFor || HasSignature;

    /// <summary>Whether other peers receive the entry with a signature, valid or not.</summary>
    public bool HasSignature => LateSignedBytes is not null
        || (EnvelopeCodec.TrySplit(IsChunked ? Envelopes().First().Bytes : Bytes, out _, out var proof) && proof is not null);

    /// <summary>
    /// Whether the entry counts as signed because it comes from a member of this peer's closed cluster.
    /// Publishers in such a cluster sign only when an outside peer or a log may need their messages.
    /// </summary>
    public bool IsVouchedFor { get; set; }

    /// <summary>Whether the entry arrived over a trusted link, and its signature is not verified yet.</summary>
    public bool IsUnverified { get; set; }

    /// <summary>Whether this peer has published it without a signature before its log started, and has yet to sign it.</summary>
    public bool IsOwnUnsigned { get; set; }

    /// <summary>The bytes with the deferred signature, for other peers.</summary>
    public ReadOnlyMemory<byte>? LateSignedBytes { get; set; }

    public static LogEntry OfChunks(StreamId stream, ulong number, Instant at, IEnumerable<ReadOnlyMemory<byte>> envelopes) =>
        new(
            stream,
            number,
            number,
            at,
            new ChunkList { Envelopes = { envelopes.Select(UnsafeByteOperations.UnsafeWrap) } }.ToByteArray(),
            IsChunked: true);

    /// <summary>Returns the envelopes in which the messages travelled.</summary>
    public IEnumerable<Envelope> Envelopes()
    {
        if (!IsChunked)
            yield return Envelope.FromChecked(Bytes);

        for (var rest = Bytes; IsChunked && ProtobufReader.TryReadField(ref rest, out _, out _, out var envelope);)
            yield return Envelope.FromChecked(envelope);
    }

    /// <summary>Checks the hashes of an entry from another peer. All other methods rely on them.</summary>
    public bool AreChunksIntact() => !IsChunked || Envelopes().All(chunk => Envelope.FromWire(chunk.Bytes).TryOpen(out _));

    /// <summary>Decodes the messages. Returns null if the bytes are malformed.</summary>
    public EnvelopeBody[]? DecodeMessages()
    {
        var messages = IsChunked ? JoinChunks() : Envelope.FromChecked(Bytes).TryOpenAll(out var all) ? all : null;
        return messages is [{ Target: null, Chunk: null, Sequence: > 0 and < EnvelopeBody.FirstDirectSequence } first, ..]
            && StreamId.Of(first.Origin, first.Incarnation) == Stream ? messages : null;
    }

    /// <summary>Whether its decoded messages have the numbers that the entry claims.</summary>
    public bool IsFilledBy(EnvelopeBody[] messages) => messages[0].Sequence == First && messages[^1].Sequence == Last;

    private EnvelopeBody[]? JoinChunks()
    {
        PartialMessage? message = null;
        foreach (var envelope in Envelopes())
        {
            if (!envelope.TryOpen(out var chunk)
                || chunk.Chunk is null
                || chunk.Chunk.MessageLength > Bytes.Length
                || message?.Includes(chunk) == false)
                return null;

            (message ??= new PartialMessage(chunk, At)).Add(chunk, At);
        }

        return message is { Missing: 0 } ? [message.Reassemble()] : null;
    }
}

/// <summary>The entries of one stream in memory. Overlapping entries are treated as in <see cref="ILogStore.Write"/>.</summary>
internal sealed class EntryIndex
{
    private readonly SortedSet<ulong> _ends = [];
    private readonly Dictionary<ulong, LogEntry> _entries = [];

    /// <summary>Returns the entries that end at or after a sequence number, in order.</summary>
    public IEnumerable<LogEntry> From(ulong number) => _ends.GetViewBetween(number, ulong.MaxValue).Select(end => _entries[end]);

    /// <summary>Returns the first entry that ends at or after a sequence number, or null.</summary>
    public LogEntry? Find(ulong number) =>
        _ends.Count == 0 || number > _ends.Max ? null : _entries[_ends.GetViewBetween(number, ulong.MaxValue).Min];

    /// <inheritdoc cref="ILogStore.Read"/>
    public List<LogEntry> Read(ulong from, int bytes) => FirstOf(From(from), bytes);

    /// <summary>Returns as many entries as it takes to reach some bytes.</summary>
    public static List<LogEntry> FirstOf(IEnumerable<LogEntry> all, int bytes)
    {
        var entries = new List<LogEntry>();
        foreach (var entry in all)
        {
            entries.Add(entry);
            if ((bytes -= entry.Bytes.Length) <= 0)
                break;
        }

        return entries;
    }

    public TimestampedSequence LastBefore(Instant time) =>
        _ends.Reverse()
            .Where(end => _entries[end].At < time)
            .Select(end => new TimestampedSequence(end, _entries[end].At))
            .FirstOrDefault();

    /// <summary>Adds an entry, unless another one contains it. Entries overlap when a pack also arrives as single messages.</summary>
    public bool TryAdd(LogEntry entry)
    {
        if (Find(entry.Last)?.First <= entry.First)
            return false;

        while (Find(entry.First) is { } part && part.Last <= entry.Last)
            Remove(part);

        _entries.Add(entry.Last, entry);
        return _ends.Add(entry.Last);
    }

    /// <summary>Removes an entry, unless another one has replaced it.</summary>
    public void Remove(LogEntry entry)
    {
        if (ReferenceEquals(_entries.GetValueOrDefault(entry.Last), entry) && _entries.Remove(entry.Last))
            _ends.Remove(entry.Last);
    }
}
