using HyperToken.Overlay.Broadcast.Repair;

namespace HyperToken.Messaging.Log;

/// <summary>Adds the peer's broadcasts to the log, and tells those that wait for them.</summary>
internal sealed class BroadcastIntake(LogContext context, LogStorage storage, LogExchange exchange, LogReaders readers, LogDrain drain)
{
    public void OnUpdate(LogUpdate update)
    {
        foreach (var (id, last) in update.Evicted)
        {
            storage.Catalog.Get(id).LastEvicted = last;
            storage.Catalog.Extend(storage.Catalog.Get(id), last, last.At + context.Settings.RememberStreamsFor);
        }

        foreach (var (entry, form) in update.Envelopes)
        {
            entry.IsUnverified = form == MessageForm.Unchecked;
            entry.IsOwnUnsigned = form == MessageForm.OwnUnsigned;
            entry.IsVouchedFor = form is MessageForm.Unsigned or MessageForm.OwnUnsigned;
            var isWholeMessage = entry.IsVouchedFor || form is MessageForm.Whole or MessageForm.Unchecked;

            // With a file, every entry is written, so its signature cannot be deferred until another peer asks for the entry.
            if (isWholeMessage && (storage.File is null || exchange.Signatures.TrySignOrVerify(entry)))
                OnBroadcast(entry);
            else if (form == MessageForm.Chunk && storage.Chunks.Add(entry) is { } whole)
                OnBroadcast(whole);
        }
    }

    private void OnBroadcast(LogEntry entry)
    {
        if (storage.Catalog.Find(entry.Stream) is DurableStream)
        {
            context.Counters.Refused++;
            return;
        }

        var stream = storage.Entries.Add(entry);
        stream.LastAt = Instant.Max(stream.LastAt, entry.At);
        stream.Arrivals.Add(entry.Last - entry.First + 1, entry.At);
        readers.OnBroadcast(stream, entry);
        if (stream.IsOwn)
            exchange.DiskWaits.OnOwnEntry(entry);
        if (stream.IsOwn && entry.At >= context.StartedAt && !drain.IsStopping)
            exchange.Ends.OnOwnBroadcast(stream);
    }
}
