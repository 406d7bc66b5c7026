using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>The store of a node without a log file.</summary>
internal sealed class DurableMemory : IDurableStore
{
    private readonly Dictionary<StreamId, (byte[] Description, EntryIndex Entries)> _streams = [];
    private readonly EntryBlocks _blocks = new();

    public IReadOnlyList<byte[]> ReadStreams() => [.. _streams.Values.Select(stream => stream.Description)];

    public IReadOnlyList<LogEntry> Read(StreamId stream, ulong from, int bytes) =>
        EntryIndex.FirstOf(EntriesOf(stream).From(from).Select(_blocks.Read), bytes);

    /// <summary>Describes the first entry that <see cref="Read"/> would return.</summary>
    public EntryHeader? ReadHeader(StreamId stream, ulong from) =>
        EntriesOf(stream).Find(from) is { } stored ? new EntryHeader(stored, _blocks.LengthOf(stored)) : null;

    public TimestampedSequence LastBefore(StreamId stream, Instant time) => EntriesOf(stream).LastBefore(time);

    public void Write(DurableBatch batch, Instant now)
    {
        foreach (var stream in batch.Emptied)
            Forget(stream);
        foreach (var (stream, description) in batch.Streams)
        {
            if (description is null)
                Forget(stream);
            else
                _streams[stream] = (description, EntriesOf(stream));
        }

        foreach (var entry in batch.Removed)
            Remove(entry);
        foreach (var entry in batch.Added)
            Add(entry);

        _blocks.Compact();
    }

    private void Forget(StreamId stream)
    {
        foreach (var stored in EntriesOf(stream).From(0))
            _blocks.Remove(stored);

        _streams.Remove(stream);
    }

    private void Add(LogEntry entry)
    {
        var stored = _blocks.Add(entry);
        if (!EntriesOf(entry.Stream).TryAdd(stored))
            _blocks.Remove(stored);
    }

    private void Remove(LogEntry entry)
    {
        if (EntriesOf(entry.Stream).Find(entry.Last) is not { } stored || stored.First != entry.First)
            return;

        EntriesOf(entry.Stream).Remove(stored);
        _blocks.Remove(stored);
    }

    private EntryIndex EntriesOf(StreamId stream) => _streams.GetValueOrDefault(stream).Entries ?? new EntryIndex();
}
