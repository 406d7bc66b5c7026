using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Simulation.Checking;

namespace HyperToken.Simulation.Services;

/// <summary>The store of one process's durable topics. It records each copy that is made or deleted in the service's history.</summary>
internal sealed class WatchedStore : IDurableStore
{
    private readonly SimulatedService _service;
    private readonly SimulatedProcess _process;
    private readonly MemoryStore _disk;
    private readonly Dictionary<string, long> _bytes = [];
    private readonly Dictionary<StreamId, SortedDictionary<ulong, Publication>> _held = [];

    public WatchedStore(SimulatedService service, SimulatedProcess process, MemoryStore disk)
    {
        _service = service;
        _process = process;
        _disk = disk;
        OnStored(disk.DurableContent().Added);
    }

    /// <summary>The size of the stored objects.</summary>
    public long Bytes => _bytes.Values.Sum();

    public IReadOnlyList<byte[]> ReadStreams() => _disk.DurableTopics.ReadStreams();

    public IReadOnlyList<LogEntry> Read(StreamId stream, ulong from, int bytes) =>
        _disk.IsUnreadable ? throw new IOException("The disk cannot be read.") : _disk.DurableTopics.Read(stream, from, bytes);

    public TimestampedSequence LastBefore(StreamId stream, Instant time) => _disk.DurableTopics.LastBefore(stream, time);

    public void Write(DurableBatch batch, Instant now)
    {
        if (_disk.IsFull || (batch.Added.Count > 0 && Bytes >= _disk.DurableCapacity))
            throw new IOException("The disk is full.");

        _disk.DurableTopics.Write(batch, now);
        foreach (var removed in batch.Removed.GroupBy(entry => entry.Stream))
        {
            var released = ReleasedIn(batch.Streams[removed.Key]);
            foreach (var (message, number) in MessagesOf(removed))
            {
                _bytes[message.Topic] -= message.Bytes;
                HeldOf(removed.Key).Remove(number);
                message.Copies!.OnDeleted(_process.History);
                if (released.Contains(number, number))
                    _service.History.Durable.OnReleased(message, _process.History, _service.Now);
            }
        }

        OnStored(batch.Added);
        foreach (var (stream, state) in batch.Streams)
            RecordExpired(stream, state);
    }

    private static RangeSet ReleasedIn(byte[]? state) =>
        state is not null && StoredStream.Parser.ParseFrom(state).Copy is { } copy ? RangeSet.Of(copy.Released) : new RangeSet();

    /// <summary>A replica deletes in sweeps, and may stop before the next. It hands over no released message that has expired.</summary>
    private void RecordExpired(StreamId stream, byte[]? state)
    {
        var released = ReleasedIn(state);
        foreach (var (number, message) in HeldOf(stream).TakeWhile(held => HasExpired(held.Value)))
        {
            if (released.Contains(number, number))
                _service.History.Durable.OnReleased(message, _process.History, _service.Now);
        }
    }

    private bool HasExpired(Publication message) => _service.Now - message.At > _process.DeclarationOf(message.Topic)?.KeepFor;

    private SortedDictionary<ulong, Publication> HeldOf(StreamId stream) => _held.GetValueOrDefault(stream) ?? (_held[stream] = []);

    private void OnStored(IEnumerable<LogEntry> entries)
    {
        foreach (var stored in entries.GroupBy(entry => entry.Stream))
            OnStored(stored.Key, stored);
    }

    private void OnStored(StreamId stream, IEnumerable<LogEntry> entries)
    {
        foreach (var (message, number) in MessagesOf(entries))
        {
            HeldOf(stream)[number] = message;
            message.Sequence = number;
            (message.Copies ??= new CopyHistory()).OnStored(_process.History);
            var bytes = _bytes[message.Topic] = _bytes.GetValueOrDefault(message.Topic) + message.Bytes;

            // Pages that arrive in the same turn share one check of the budget.
            if (bytes > (2 * _process.DeclarationOf(message.Topic)?.KeepBytes) + DurablePublisher.MaxBytesInFlight)
                _service.RecordViolation(DurableChecker.FullRefuses, $"{_process.History} keeps {bytes} bytes of {message.Topic}");
        }
    }

    private IEnumerable<(Publication Message, ulong Number)> MessagesOf(IEnumerable<LogEntry> entries) =>
        entries.SelectMany(entry => entry.DecodeMessages()!).Select(body => (_process.Application.PublicationOf(body)!, body.Sequence));
}
