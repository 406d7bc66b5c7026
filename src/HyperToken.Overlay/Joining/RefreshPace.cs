namespace HyperToken.Overlay.Joining;

/// <summary>
/// Decides which of the regular refreshes of a routing table take place. Each costs 20 queries or more, and finds nothing while the
/// contacts do not change.
/// </summary>
/// <param name="backsOff">Whether refreshes become rare while nothing changes at all.</param>
internal sealed class RefreshPace(bool backsOff)
{
    /// <summary>Churn is low if fewer than one in this many contacts were added or evicted.</summary>
    private const int LowChurnRatio = 50;

    private const int IntervalsAtLowChurn = 10;
    private const int IntervalsWithoutChurn = 120;

    private int _changes;
    private int _intervals;
    private bool _needsRepeat;
    private bool _isRepeat;

    private bool IsSettled => _changes == 0 && !_needsRepeat;

    /// <summary>Records that a contact was added or evicted.</summary>
    public void OnChange() => _changes++;

    /// <summary>
    /// Records that some queries of a refresh got no answer, so that it may have missed a peer. It is repeated only once, because a
    /// firewall may hide a peer for good.
    /// </summary>
    public void OnFailures() => _needsRepeat = !_isRepeat;

    /// <summary>Ends a maintenance interval, and returns whether a refresh follows it.</summary>
    public bool EndInterval(int contacts)
    {
        var intervalsToWait = backsOff && IsSettled ? IntervalsWithoutChurn : IntervalsAtLowChurn;
        if (++_intervals < intervalsToWait && _changes * LowChurnRatio < contacts)
            return false;

        _isRepeat = _needsRepeat && _changes == 0;
        _needsRepeat = false;
        _changes = _intervals = 0;
        return true;
    }
}
