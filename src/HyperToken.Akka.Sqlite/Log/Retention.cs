using HyperToken.Overlay.Log;

namespace HyperToken.Sqlite;

/// <summary>
/// Removes the oldest entries beyond <c>keep-for</c> and <c>keep-bytes</c>. A stream loses them from its beginning, so it gets no holes.
/// </summary>
internal sealed class Retention(EntryTable entries, EntryAges ages, LogSettings settings)
{
    /// <summary>
    /// A commit stops evicting once it has removed this many bytes more than it adds, because publishers wait for the commit.
    /// </summary>
    public const long MaxStepBytes = 8 << 20;

    /// <summary>A lower estimate of the overhead of a row.</summary>
    private const int RowBytes = 64;

    private static readonly TimeSpan ExpiryCheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>A full file frees this much extra space, so that most commits remove nothing.</summary>
    private readonly long _spareBytes = Math.Min(settings.KeepBytes / 32, 1 << 20);
    private TimeSpan _nextExpiryCheck;

    /// <summary>Frees space before entries are added, so that they reuse the freed pages and their own commit never removes them.</summary>
    public void EvictToFit(IReadOnlyList<LogEntry> incoming, long usedBytes, long stepBytes)
    {
        var incomingBytes = incoming.Sum(entry => (long)entry.Bytes.Length + RowBytes);
        var excess = usedBytes + incomingBytes - settings.KeepBytes;
        if (excess <= 0 && ages.RunningTime < _nextExpiryCheck)
            return;

        var (bytesToFree, freed) = (excess > 0 ? excess + _spareBytes : 0, 0L);
        foreach (var row in entries.OldestFirst(startAfter: _ => 0, ages.PeriodOf))
        {
            if (freed >= bytesToFree && !ages.HasExpired(ages.PeriodOf(row.Id)))
                break;

            // Return without advancing _nextExpiryCheck, so that the next commit continues.
            if (freed >= incomingBytes + stepBytes)
                return;

            entries.Remove(row);
            freed += row.Bytes + RowBytes;
        }

        _nextExpiryCheck = ages.RunningTime + ExpiryCheckInterval;
    }

    public void OnRollback() => _nextExpiryCheck = TimeSpan.Zero;

    /// <summary>Removes at least one entry, regardless of the limits. Returns false if there is none.</summary>
    public bool RemoveOldest(long bytes)
    {
        var freed = 0L;
        foreach (var row in entries.OldestFirst(startAfter: _ => 0, ages.PeriodOf))
        {
            entries.Remove(row);
            freed += row.Bytes + RowBytes;
            if (freed >= bytes)
                break;
        }

        return freed > 0;
    }
}
