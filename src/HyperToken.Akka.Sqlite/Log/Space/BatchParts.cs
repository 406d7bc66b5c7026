using HyperToken.Messaging.Log;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// Splits a <see cref="LogBatch"/> into parts that can be committed separately. The order is stream deletions, entries, stream metadata
/// (<see cref="StreamHead"/>) and cursors, so that no part refers to a change in a later part.
/// </summary>
internal static class BatchParts
{
    public static int Count(LogBatch batch) =>
        batch.Forgotten.Count + batch.Entries.Count + batch.Heads.Count + batch.Cursors.Count + batch.MemberCursors.Count;

    public static (LogBatch First, LogBatch Second) Halve(LogBatch batch)
    {
        var count = Count(batch);
        return (Slice(batch, 0, count / 2), Slice(batch, count / 2, count));
    }

    private static LogBatch Slice(LogBatch batch, int from, int to)
    {
        // The range counts through all collections as if they were one list. Each SliceNext shifts it past one collection, so the
        // order of the calls matters.
        var forgotten = SliceNext(batch.Forgotten);
        return new LogBatch(SliceNext(batch.Entries), SliceNext(batch.Heads), forgotten, SliceNext(batch.Cursors).ToDictionary())
        {
            MemberCursors = SliceNext(batch.MemberCursors).ToDictionary(),
        };

        T[] SliceNext<T>(IReadOnlyCollection<T> changes)
        {
            T[] part = [.. changes.Take(to).Skip(from)];
            from -= changes.Count;
            to -= changes.Count;
            return part;
        }
    }
}
