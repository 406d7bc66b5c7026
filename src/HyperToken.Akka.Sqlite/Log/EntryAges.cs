using HyperToken.Overlay;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// Measures the ages of entries in running time: the time for which peers have had the file open. The dates of entries and the wall clock
/// can both be wrong by days. A few hundred marks (<see cref="AgeMark"/>) map running times to entry ids, so no entry stores its own age,
/// and most commits write no mark.
/// </summary>
internal sealed class EntryAges(RunningTimeTable table, EntryTable entries, TimeSpan keepFor)
{
    /// <summary>
    /// The number of marks per retention period (<c>keep-for</c>). An entry may expire late by the interval between two marks.
    /// </summary>
    private const int MarksPerKeepFor = 256;

    /// <summary>Each start of a peer adds an extra mark, unless there are this many already.</summary>
    private const int MaxMarks = 2 * MarksPerKeepFor;

    /// <summary>
    /// The most running time that one write adds. The log writes at least once a minute, so a longer step is a jump of the clock or a
    /// pause.
    /// </summary>
    private static readonly TimeSpan MaxStep = TimeSpan.FromMinutes(2);

    /// <summary>The interval between saves. A restart loses up to this much running time, which only makes entries stay longer.</summary>
    private readonly TimeSpan _saveEvery = TimeSpan.FromSeconds(Math.Clamp(keepFor.TotalSeconds / MarksPerKeepFor, 1, 10));
    private List<AgeMark> _marks = [];
    private Instant? _lastWrite;
    private TimeSpan _saveAt;

    public TimeSpan RunningTime { get; private set; }

    public void Load()
    {
        (RunningTime, _marks) = table.Read();

        // Drop marks whose entry is gone: the file may have reused its id, so such a mark could expire new entries. The next mark covers
        // the old entries.
        _marks.RemoveAll(mark => entries.ReadChecksum(mark.LastId) != mark.Checksum);
    }

    /// <summary>
    /// Advances the running time, and adds a mark if one is due. Call it before a transaction changes entries, so that the marks name only
    /// committed rows.
    /// </summary>
    public void Advance(Instant now)
    {
        var isFirst = _lastWrite is null;
        RunningTime += TimeSpan.FromTicks(Math.Clamp((now - (_lastWrite ?? now)).Ticks, 0, MaxStep.Ticks));
        _lastWrite = now;
        if (RunningTime < _saveAt)
            return;

        _saveAt = RunningTime + _saveEvery;

        // Keep the newest expired mark, which covers all older entries too. So mark 0 is removed only when mark 1 has expired.
        while (_marks.Count > 1 && HasExpired(period: 1))
            _marks.RemoveAt(0);

        var newest = _marks.LastOrDefault();
        var lastId = entries.ReadLastId();
        var isDue = _marks.Count == 0
            || RunningTime - newest.RunningTime >= keepFor / MarksPerKeepFor
            || (isFirst && _marks.Count < MaxMarks);
        if (isDue && lastId > newest.LastId && entries.ReadChecksum(lastId) is { } checksum)
            _marks.Add(new AgeMark(RunningTime, lastId, checksum));
        if (_marks.Count > 0)
            table.Save(RunningTime, _marks);
    }

    public void OnRollback() => _saveAt = TimeSpan.Zero;

    /// <summary>Returns the period between two marks in which an entry was written. Period n ends at mark n.</summary>
    public int PeriodOf(long id)
    {
        var low = 0;
        var high = _marks.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _marks[middle].LastId < id ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    public bool HasExpired(int period) => period < _marks.Count && RunningTime - _marks[period].RunningTime >= keepFor;
}
