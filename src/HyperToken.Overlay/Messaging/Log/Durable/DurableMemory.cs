using HyperToken.Overlay.Broadcast;

namespace HyperToken.Overlay.Log;

/// <summary>The store of a node without a log file.</summary>
internal sealed class DurableMemory : IDurableStore
{
    private readonly Dictionary<StreamId, (byte[] Description, EntryIndex Entries)> _streams = [];

    public IReadOnlyList<byte[]> ReadStreams() => [.. _streams.Values.Select(stream => stream.Description)];

    public IReadOnlyList<LogEntry> Read(StreamId stream, ulong from, int bytes) => EntriesOf(stream).Read(from, bytes);

    public TimestampedSequence LastBefore(StreamId stream, Instant time) => EntriesOf(stream).LastBefore(time);

    public void Write(DurableBatch batch, Instant now)
    {
        foreach (var (stream, description) in batch.Streams)
        {
            if (description is null)
                _streams.Remove(stream);
            else
                _streams[stream] = (description, EntriesOf(stream));
        }

        foreach (var entry in batch.Removed)
            EntriesOf(entry.Stream).Remove(entry);
        foreach (var entry in batch.Added)
            EntriesOf(entry.Stream).TryAdd(entry);
    }

    private EntryIndex EntriesOf(StreamId stream) => _streams.GetValueOrDefault(stream).Entries ?? new EntryIndex();
}
