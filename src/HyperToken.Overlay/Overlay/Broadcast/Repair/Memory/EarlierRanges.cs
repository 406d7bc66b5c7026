namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// The unbroken ranges of sequence numbers below the highest range of a <see cref="SequenceSet"/>, in ascending order. A gap of
/// missing numbers follows each of them.
/// </summary>
internal sealed class EarlierRanges
{
    private (ulong First, ulong Last)[] _ranges = new (ulong, ulong)[2];

    public int Count { get; private set; }

    /// <summary>Sequence numbers up to this one are rejected. It is 0 until the set stops waiting for missing numbers.</summary>
    public ulong Floor { get; private set; }

    /// <summary>
    /// The highest sequence number at <see cref="MarkedAt"/>, or 0 if none was recorded. <see cref="SequenceSet.ExpireGaps"/> uses this
    /// checkpoint to find old gaps.
    /// </summary>
    public ulong Mark { get; private set; }

    public CoarseTime MarkedAt { get; private set; }

    public (ulong First, ulong Last) this[int index] => _ranges[index];

    public void SetMark(ulong sequence, CoarseTime now) => (Mark, MarkedAt) = (sequence, now);

    public bool Contains(ulong sequence)
    {
        var index = FirstEndingAtOrAfter(sequence);
        return index < Count && _ranges[index].First <= sequence;
    }

    /// <summary>Adds a range above all others.</summary>
    public void Push(ulong first, ulong last) => Insert(Count, first, last);

    public (ulong First, ulong Last) Pop() => _ranges[--Count];

    /// <summary>Adds a sequence number. Returns false if it is already present.</summary>
    public bool Add(ulong sequence)
    {
        var index = FirstEndingAtOrAfter(sequence);
        if (index < Count && _ranges[index].First <= sequence)
            return false;

        var joinsBefore = index > 0 && _ranges[index - 1].Last + 1 == sequence;
        var joinsAfter = index < Count && _ranges[index].First - 1 == sequence;
        if (joinsBefore && joinsAfter)
        {
            _ranges[index - 1].Last = _ranges[index].Last;
            RemoveAt(index);
        }
        else if (joinsBefore)
        {
            _ranges[index - 1].Last = sequence;
        }
        else if (joinsAfter)
        {
            _ranges[index].First = sequence;
        }
        else
        {
            Insert(index, sequence, sequence);
        }

        return true;
    }

    /// <summary>Raises the floor and removes the ranges below it.</summary>
    public void RaiseFloor(ulong floor)
    {
        if (floor <= Floor)
            return;

        Floor = floor;
        var passed = FirstEndingAtOrAfter(floor + 1);
        _ranges.AsSpan(passed, Count - passed).CopyTo(_ranges);
        Count -= passed;
    }

    /// <summary>
    /// Returns the first gap at or after a sequence number. <paramref name="end"/> limits the last gap. If there is no gap, the result is
    /// empty: its first number exceeds its last.
    /// </summary>
    public (ulong First, ulong Last) NextMissing(ulong from, ulong end)
    {
        var index = FirstEndingAtOrAfter(from);
        if (index < Count && _ranges[index].First <= from)
            from = _ranges[index++].Last + 1;

        return (from, index < Count ? _ranges[index].First - 1 : end);
    }

    private int FirstEndingAtOrAfter(ulong sequence)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_ranges[middle].Last < sequence)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    private void Insert(int index, ulong first, ulong last)
    {
        if (Count == _ranges.Length)
            Array.Resize(ref _ranges, 2 * Count);

        _ranges.AsSpan(index, Count - index).CopyTo(_ranges.AsSpan(index + 1));
        _ranges[index] = (first, last);
        Count++;
    }

    private void RemoveAt(int index)
    {
        _ranges.AsSpan(index + 1, Count - index - 1).CopyTo(_ranges.AsSpan(index));
        Count--;
    }
}
