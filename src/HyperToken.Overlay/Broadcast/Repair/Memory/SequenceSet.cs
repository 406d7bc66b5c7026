using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// The sequence numbers received from one stream. The highest unbroken range is stored inline. Earlier ranges are allocated only if
/// there are gaps: missing numbers between ranges. This is a mutable struct: keep it in a field and never copy it.
/// </summary>
internal struct SequenceSet
{
    private EarlierRanges? _earlier;

    /// <summary>The start of the highest range, or 0 if the set is empty.</summary>
    public ulong HighestRangeStart { get; private set; }

    /// <summary>The highest number, or 0 if the set is empty.</summary>
    public ulong Last { get; private set; }

    /// <summary>Sequence numbers up to this one are rejected, because their gaps were abandoned. It is 0 if no gap was abandoned.</summary>
    public readonly ulong Floor => _earlier?.Floor ?? 0;

    /// <summary>The number of gaps between the lowest and the highest number.</summary>
    public readonly int GapCount => _earlier?.Numbers.Ranges.Count ?? 0;

    /// <summary>Returns the set of the numbers from 1 to <paramref name="last"/>, which is empty for 0.</summary>
    public static SequenceSet UpTo(ulong last) => new() { HighestRangeStart = Math.Min(1, last), Last = last };

    /// <summary>Whether a number was received. Numbers below the floor may be forgotten.</summary>
    public readonly bool Contains(ulong sequence) =>
        sequence >= HighestRangeStart ? sequence <= Last && Last != 0 : _earlier?.Numbers.Overlaps(sequence, sequence) == true;

    /// <summary>Adds a number, at least 1.</summary>
    /// <returns>False if it was already present.</returns>
    public bool Add(ulong sequence)
    {
        if (Last == 0)
            HighestRangeStart = sequence;
        else if (sequence > Last + 1)
            AddAbove(sequence);
        else if (sequence < HighestRangeStart)
            return AddBelow(sequence);
        else if (sequence <= Last)
            return false;

        Last = sequence;
        return true;
    }

    /// <summary>Abandons the oldest gap, so that its numbers are rejected from now on.</summary>
    public void AbandonOldestGap()
    {
        if (GapCount > 0)
            _earlier!.RaiseFloor(RangeAt(1).First - 1);
    }

    /// <summary>
    /// Abandons gaps that are older than the retention time. The method regularly records the highest number as a mark. Once the
    /// mark is older than the retention time, so is everything below it. Call this with every added number.
    /// </summary>
    public readonly void ExpireGaps(CoarseTime now, TimeSpan retention)
    {
        if (ExpiredUpTo(now, retention) is not { } floor)
            return;

        _earlier!.RaiseFloor(floor);
        _earlier.Mark = Last;
        _earlier.MarkedAt = now;
    }

    /// <summary>Gives the gaps another retention time.</summary>
    public readonly void PostponeExpiry(CoarseTime now) => _earlier?.MarkedAt = now;

    /// <summary>Returns the floor that <see cref="ExpireGaps"/> would set, or null if it is not due.</summary>
    public readonly ulong? ExpiredUpTo(CoarseTime now, TimeSpan retention) =>
        _earlier is { } earlier && (earlier.Mark == 0 || now - earlier.MarkedAt >= retention) ? earlier.Mark : null;

    /// <summary>Finds the next missing numbers that would still be accepted.</summary>
    /// <param name="from">The first number to check.</param>
    /// <param name="to">The last number to check.</param>
    /// <param name="missing">The first range of missing numbers.</param>
    public readonly bool TryNextMissing(ulong from, ulong to, out SequenceRange missing)
    {
        from = Math.Max(from, Floor + 1);
        from = (_earlier?.Numbers.EndOfRangeWith(from) + 1) ?? from;
        if (from < HighestRangeStart)
        {
            var nextReceived = _earlier?.Numbers.StartOfNextRange(from) ?? HighestRangeStart;
            missing = new SequenceRange(from, Math.Min(to, nextReceived - 1));
            return from <= to;
        }

        missing = new SequenceRange(Last == 0 ? from : Math.Max(from, Last + 1), to);
        return missing.First <= to;
    }

    /// <summary>Returns a range by its index, lowest first.</summary>
    public readonly (ulong First, ulong Last) RangeAt(int index) =>
        index < GapCount ? _earlier!.Numbers.Ranges[index] : (HighestRangeStart, Last);

    private void AddAbove(ulong sequence)
    {
        _earlier ??= new EarlierRanges();
        _earlier.Numbers.Add(HighestRangeStart, Last);
        HighestRangeStart = sequence;
    }

    private bool AddBelow(ulong sequence)
    {
        if (sequence == HighestRangeStart - 1 && GapCount == 0)
        {
            HighestRangeStart = sequence;
            return true;
        }

        if (Contains(sequence))
            return false;

        var numbers = (_earlier ??= new EarlierRanges()).Numbers;
        numbers.Add(sequence, sequence);
        if (numbers.Last + 1 == HighestRangeStart)
        {
            HighestRangeStart = numbers.Ranges[^1].First;
            numbers.Remove(HighestRangeStart, Last);
        }

        if (numbers.IsEmpty && Floor == 0)
            _earlier = null;

        return true;
    }

    /// <summary>The ranges below the highest one. A gap follows each of them.</summary>
    private sealed class EarlierRanges
    {
        public RangeSet Numbers { get; } = new();

        public ulong Floor { get; private set; }

        /// <summary>The highest sequence number at <see cref="MarkedAt"/>, or 0 if none was recorded.</summary>
        public ulong Mark { get; set; }

        public CoarseTime MarkedAt { get; set; }

        /// <summary>Raises the floor, and removes the ranges that lie wholly below it.</summary>
        public void RaiseFloor(ulong floor)
        {
            if (floor <= Floor)
                return;

            Floor = floor;
            Numbers.Remove(0, (Numbers.StartOfNextRange(floor + 1) - 1) ?? floor);
        }
    }
}
