using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>The log entries that this peer has: the latest in memory, and all in the log file if there is one.</summary>
internal sealed class LocalLog(LogContext context, StreamCatalog catalog, LogMemory memory, LogFile? file, DurableStorage storage)
{
    public bool HasFile => file is not null;

    /// <summary>Whether a message stays available without a copy in memory, because a durable topic or a working file keeps it.</summary>
    public bool Keeps(LogStream stream, ulong number) =>
        stream is DurableStream || (file is { Failure: null } && number <= stream.FileCompleteUpTo);

    /// <summary>Adds an entry that another member has sent. Unless this node is to keep it, it is only cached for the readers.</summary>
    public void AddDurable(DurableStream stream, LogEntry entry, bool isToKeep)
    {
        if (isToKeep)
            storage.Add(stream, entry);
        if (stream.Topic.IsRead && (isToKeep ? HasFile && memory.TryCache(stream, entry) : memory.TryAdd(stream, entry)))
            stream.EntriesAdded++;
    }

    /// <summary>Saves the reads of an entry that has just gone to the file.</summary>
    public void Cache(DurableStream stream, LogEntry entry)
    {
        if (HasFile)
            memory.TryCache(stream, entry);
    }

    public void AddEvictionNotes(LogStream stream, ForeignRanges notes)
    {
        stream.EvictionNotes.Merge(notes);
        if (catalog.Find(stream.Id) == stream)
            file?.Save(stream);
    }

    /// <summary>Adds an entry of broadcasts, and returns its stream.</summary>
    public LogStream Add(LogEntry entry)
    {
        var stream = entry.IsSignedOrVouchedFor && context.ChecksSignatures ? catalog.GetSigned(entry.Stream) : catalog.Get(entry.Stream);
        stream.IsSigned ??= entry.IsSignedOrVouchedFor;
        if (stream.EntriesAdded == 0 && entry.Envelopes().First().TryOpenAll(out var messages))
        {
            stream.Publisher = messages[0].Origin;
            stream.IsOwn = stream.IsOwn || messages[0].Origin == context.Self.Id;
        }

        if (!memory.TryAdd(stream, entry))
            return stream;

        stream.EntriesAdded++;
        catalog.Extend(stream, new TimestampedSequence(entry.Last, entry.At), entry.At + context.Settings.RememberStreamsFor);
        file?.Append(stream, entry);
        return stream;
    }

    /// <summary>
    /// Returns the first entry that ends at or after a sequence number, and the contiguous entries after it, up to about
    /// <paramref name="bytes"/>.
    /// </summary>
    public List<LogEntry> Read(LogStream stream, ulong from, int bytes, bool stopsAtHole = true)
    {
        var firstInMemory = stream.InMemory.Find(from)?.First ?? ulong.MaxValue;
        var entries = firstInMemory > from && ReadStored(stream, from, bytes) is [var first, ..] stored && first.First < firstInMemory
            ? stored
            : stream.InMemory.From(from);
        var run = new List<LogEntry>();
        foreach (var entry in entries)
        {
            if (run.Count > 0 && (bytes <= 0 || (stopsAtHole && entry.First > run[^1].Last + 1)))
                break;

            run.Add(entry);
            bytes -= entry.Bytes.Length;
        }

        return run;
    }

    /// <summary>Returns a message's payload, or no bytes.</summary>
    public ReadOnlyMemory<byte> PayloadOf(StreamId id, ulong number) =>
        catalog.Find(id) is { } stream && FindMessage(stream, number) is { } message ? message.Payload : default;

    /// <summary>Returns a message, or null if this node lacks it.</summary>
    public EnvelopeBody? FindMessage(LogStream stream, ulong number) =>
        Read(stream, number, bytes: 1) is [var entry, ..] ? entry.DecodeMessages()?.FirstOrDefault(each => each.Sequence == number) : null;

    /// <summary>Returns the last message that is known to be from before a time, retained or not; the default if there is none.</summary>
    public TimestampedSequence LastBefore(LogStream stream, Instant time)
    {
        if (stream.FirstAt >= time)
            return default;
        if (stream.LastAt < time)
            return new TimestampedSequence(stream.Last, stream.LastAt);

        var known = TimestampedSequence.Max(stream.InMemory.LastBefore(time), stream.LastEvicted.At < time ? stream.LastEvicted : default);
        var stored = stream is DurableStream durable ? storage.LastBefore(durable, time) : file?.LastBefore(stream, time);
        return TimestampedSequence.Max(known, stored ?? default);
    }

    /// <summary>
    /// Returns this node's entries that repair would still offer if the process had not ended, within the limits of repair.
    /// </summary>
    public IReadOnlyCollection<LogEntry> ReadOwnRecent()
    {
        var limits = context.PeerSettings.Broadcast.Repair;
        var recent = new Queue<LogEntry>();
        var bytes = 0L;
        foreach (var stream in catalog.All.Where(each => each.IsOwn).OrderBy(each => each.LastAt))
        {
            var last = Math.Max(
                LastBefore(stream, context.Now - limits.Window).Number, stream.Last - Math.Min(stream.Last, (ulong)limits.MaxMessages));
            for (; last < stream.Last && Read(stream, last + 1, context.MaxPageBytes) is [.., var end] page; last = end.Last)
            {
                page.ForEach(recent.Enqueue);
                bytes += page.Sum(entry => entry.Bytes.Length);
                while (bytes > limits.MaxBytes)
                    bytes -= recent.Dequeue().Bytes.Length;
            }
        }

        return recent;
    }

    private IReadOnlyList<LogEntry>? ReadStored(LogStream stream, ulong from, int bytes) =>
        stream is DurableStream durable ? storage.Read(durable, from, bytes) : file?.Read(stream, from, bytes);
}
