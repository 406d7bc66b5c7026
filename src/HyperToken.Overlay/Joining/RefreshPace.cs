namespace HyperToken.Overlay.Joining;

/// <summary>
/// Decides which of the regular refreshes of a routing table take place. Each costs 20 queries or more, and finds nothing while the
/// contacts do not change.
/// </summary>
/// <param name="backsOff">Whether refreshes become ever rarer while nothing changes at all.</param>
internal sealed class RefreshPace(bool backsOff)
{
    /// <summary>Churn is low if fewer than one in this many contacts were added or evicted.</summary>
    private const int LowChurnRatio = 50;

    private const int IntervalsAtLowChurn = 10;
    private const int MaxIntervalsWithoutChurn = 120;
    private const int BackOffFactor = 3;

    private int _changes;
    private int _intervals;
    private int _intervalsToWait = IntervalsAtLowChurn;

    /// <summary>Records that a contact was added or evicted.</summary>
    public void OnChange()
    {
        _changes++;
        _intervalsToWait = IntervalsAtLowChurn;
    }

    /// <summary>Ends a maintenance interval, and returns whether a refresh follows it.</summary>
    public bool EndInterval(int contacts)
    {
        if (++_intervals < _intervalsToWait && _changes * LowChurnRatio < contacts)
            return false;

        if (backsOff && _changes == 0)
            _intervalsToWait = Math.Min(BackOffFactor * _intervalsToWait, MaxIntervalsWithoutChurn);

        _changes = _intervals = 0;
        return true;
    }
}
