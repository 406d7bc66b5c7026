using HyperToken.Messaging.Log;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// Removes the oldest entries beyond <c>keep-for</c> and <c>keep-bytes</c>. Entries that a subscription waits for do not expire, and are
/// removed for space only when no others are left.
/// </summary>
internal sealed class Retention(EntryTable entries, EntryAges ages, DiskSpace space, LogSettings settings)
{
    /// <summary>
    /// A commit stops evicting once it has visited this many bytes more than it adds, because publishers wait for the commit.
    /// </summary>
    public const long MaxStepBytes = 8 << 20;

    /// <summary>A lower estimate of the overhead of a row.</summary>
    private const int RowBytes = 64;

    private static readonly TimeSpan ExpiryCheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>A full file frees this much extra space, so that most commits remove nothing.</summary>
    private readonly long _spareBytes = Math.Min(settings.KeepBytes / 32, 1 << 20);
    private TimeSpan _nextExpiryCheck;

    private enum SearchEnd
    {
        Satisfied,
        OutOfBudget,
        OutOfEntries,
    }

    /// <inheritdoc cref="ILogStore.EvictionPolicy"/>
    public IEvictionPolicy? Policy { get; set; }

    /// <summary>Frees space before entries are added, so that they reuse the freed pages and their own commit never removes them.</summary>
    /// <param name="incoming">The entries to be added.</param>
    /// <param name="usedBytes">The size of the file's content.</param>
    /// <param name="durableBytes">The part of it that does not count towards <c>keep-bytes</c>.</param>
    /// <param name="stepBytes">How much more to visit than is added.</param>
    public void EvictToFit(IReadOnlyList<LogEntry> incoming, long usedBytes, long durableBytes, long stepBytes)
    {
        var incomingBytes = incoming.Sum(entry => (long)entry.Bytes.Length + RowBytes);
        var excess = usedBytes - durableBytes + incomingBytes - settings.KeepBytes;
        if (excess <= 0 && ages.RunningTime < _nextExpiryCheck)
            return;

        var budget = incomingBytes + stepBytes;
        var (end, _) = RemoveUnawaited(excess > 0 ? excess + _spareBytes : 0, budget, removesExpired: true);

        // Return without advancing _nextExpiryCheck, so that the next commit continues.
        if (end == SearchEnd.OutOfBudget)
            return;

        // The incoming entries do not count here. Nobody may await them, and then the next commit removes them instead of a backlog.
        if (end == SearchEnd.OutOfEntries && space.ReadSize().Used - durableBytes - settings.KeepBytes is > 0 and var awaitedExcess)
            RemoveAny(Math.Min(awaitedExcess + _spareBytes, budget));

        _nextExpiryCheck = ages.RunningTime + ExpiryCheckInterval;
    }

    public void OnRollback() => _nextExpiryCheck = TimeSpan.Zero;

    /// <summary>Takes one step towards freeing space, regardless of the limits. Returns false if there are no entries.</summary>
    public bool RemoveOldest(long bytes) =>
        RemoveUnawaited(Math.Max(bytes, 1), MaxStepBytes, removesExpired: false) is not (SearchEnd.OutOfEntries, 0) || RemoveAny(bytes);

    private (SearchEnd End, long Freed) RemoveUnawaited(long bytes, long budget, bool removesExpired)
    {
        var freed = 0L;
        foreach (var row in entries.OldestFirst((stream, after) => Policy?.SkipKept(stream, after) ?? after, ages.PeriodOf))
        {
            if (freed >= bytes && !(removesExpired && ages.HasExpired(ages.PeriodOf(row.Id))))
                return (SearchEnd.Satisfied, freed);
            if (budget <= 0)
                return (SearchEnd.OutOfBudget, freed);

            // The kept range leaves out rows that were just removed, because a rollback restores them. The next search joins the ranges.
            budget -= row.Bytes + RowBytes;
            var unread = ReadIfUnread(row);
            if (unread is null || !Policy!.TryKeep(unread, row.After))
                freed += Remove(row, unread);
        }

        return (SearchEnd.OutOfEntries, freed);
    }

    private bool RemoveAny(long bytes)
    {
        var freed = 0L;
        foreach (var row in entries.OldestFirst(static (_, after) => after, ages.PeriodOf))
        {
            freed += Remove(row, ReadIfUnread(row));
            if (freed >= bytes)
                break;
        }

        return freed > 0;
    }

    private LogEntry? ReadIfUnread(EntryRow row) =>
        Policy?.HasUnread(row.Stream, row.First, row.Last) == true ? entries.Read(row.Id) : null;

    private long Remove(EntryRow row, LogEntry? unread)
    {
        if (unread is not null)
            Policy!.OnEvicted(unread);
        entries.Remove(row);
        return row.Bytes + RowBytes;
    }
}
