using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>Brings the durable topics of a log file into the catalog, when the node starts.</summary>
internal sealed class DurableRestore(LogContext context, StreamCatalog catalog, KeptCursors cursors, DurableStorage storage)
{
    /// <summary>A file that was not written for this long may have missed confirmations. The clock only causes a wait.</summary>
    public static readonly TimeSpan OldAfter = TimeSpan.FromMinutes(10);

    /// <exception cref="IOException">The store cannot be read.</exception>
    public void Run(IDurableStore store)
    {
        var rows = store.ReadStreams().Select(bytes => ProtobufReader.TryParse(StoredStream.Parser, bytes))
            .OfType<StoredStream>().ToArray();
        foreach (var row in rows.Where(each => LogFrame.IsValid(each.Retired)))
            catalog.GetTopic(row.Topic).Retired.Merge(row.Retired);

        var streams = Array.FindAll(rows, each => LogFrame.IsValid(each.Copy));
        if (streams is [])
            return;

        Cursor[] stored = [.. cursors.Known.Select(copy => copy.Cursor)];
        var writtenAt = new Instant(rows.Select(row => row.Saved).Concat(stored.Select(cursor => cursor.Saved)).Max());
        foreach (var row in streams)
            Restore(row, isOld: row.Copy.WithheldFor > 0 || ((row.IsShared || !row.HasIsShared) && writtenAt + OldAfter < context.Now));

        Array.ForEach(stored, AddConfirmations);
    }

    private void Restore(StoredStream stored, bool isOld)
    {
        var head = stored.Copy.Head;
        var held = RangeSet.Of(stored.Copy.Held);
        var stream = catalog.GetDurable(head.Stream.ToStreamId(), stored.Topic);
        stream.Publisher = head.Publisher.IsEmpty ? null : new PeerId(head.Publisher.Span);
        stream.FirstAt = TimeOf(head.FirstAge);
        stream.MergeFinished(stored.Copy, context.Now);
        stream.WithholdAtMostUntil(isOld ? Instant.Never : Instant.Zero);
        stream.Topic.IsShared |= stored.IsShared;
        var last = new TimestampedSequence(Math.Max(head.Last, held.Last), TimeOf(held.Last > head.Last ? 0 : head.LastAge));
        catalog.Extend(stream, last, (held.IsEmpty ? TimeOf(age: 0) : context.Now) + context.Settings.RememberStreamsFor);
        stream.SetHeld(held, stored.Bytes);

        // This run writes to the file, which would make it look current after a restart.
        if (isOld && !held.IsEmpty)
            storage.Save(stream);

        Instant TimeOf(ulong age) => Instant.Min(new Instant(stored.Saved - (long)age), context.StartedAt);
    }

    private void AddConfirmations(Cursor cursor)
    {
        foreach (var saved in cursor.Streams)
        {
            if (catalog.Find(saved.Stream.ToStreamId()) is not DurableStream stream)
                continue;

            // They have to be on disk before another node's save replaces the cursor there.
            stream.StoredConfirmations.Add(cursor, saved, context.Now);
            if (!stream.Held.IsEmpty)
                storage.Save(stream);
        }
    }
}
