namespace HyperToken.Overlay;

/// <summary>A set of sequence numbers of one stream, stored as sorted, non-adjacent ranges.</summary>
internal sealed class RangeSet
{
    private readonly List<(ulong First, ulong Last)> _ranges = [];

    public IReadOnlyList<(ulong First, ulong Last)> Ranges => _ranges;

    public bool IsEmpty => _ranges.Count == 0;

    /// <summary>The lowest number, or the highest possible one if the set is empty.</summary>
    public ulong First => IsEmpty ? ulong.MaxValue : _ranges[0].First;

    /// <summary>The first and the last number of each range, as a cursor keeps them.</summary>
    public IEnumerable<ulong> Bounds => _ranges.SelectMany(range => (ulong[])[range.First, range.Last]);

    /// <summary>The highest number, or 0 if the set is empty.</summary>
    public ulong Last => IsEmpty ? 0 : _ranges[^1].Last;

    public long Count => _ranges.Sum(range => (long)(range.Last - range.First + 1));

    public static RangeSet Of(IEnumerable<ulong> bounds)
    {
        var set = new RangeSet();
        foreach (var range in bounds.Chunk(2))
            set.Add(range[0], range[1]);

        return set;
    }

    /// <summary>Returns the end of the range that contains a number, or null if the set lacks the number.</summary>
    public ulong? EndOfRangeWith(ulong number) => Overlaps(number, number) ? _ranges[IndexOf(number)].Last : null;

    /// <summary>Returns the start of the first range that ends at or after a number, or null if there is none.</summary>
    public ulong? StartOfNextRange(ulong number) => IndexOf(number) is var index && index < _ranges.Count ? _ranges[index].First : null;

    public bool Overlaps(ulong first, ulong last) => IndexOf(first) is var index && index < _ranges.Count && _ranges[index].First <= last;

    public bool Contains(ulong first, ulong last) => EndOfRangeWith(first) >= last;

    /// <summary>Returns the part of the set from one number to another.</summary>
    public RangeSet Between(ulong first, ulong last)
    {
        var part = new RangeSet();
        for (var i = IndexOf(first); i < _ranges.Count && _ranges[i].First <= last; i++)
            part.Add(Math.Max(first, _ranges[i].First), Math.Min(last, _ranges[i].Last));
        return part;
    }

    /// <summary>Returns the lowest numbers.</summary>
    public RangeSet Take(ulong count)
    {
        var part = new RangeSet();
        for (var i = 0; i < _ranges.Count && count > 0; i++)
        {
            var length = Math.Min(count, _ranges[i].Last - _ranges[i].First + 1);
            part.Add(_ranges[i].First, _ranges[i].First + length - 1);
            count -= length;
        }

        return part;
    }

    public RangeSet Union(RangeSet other)
    {
        var union = Clone();
        other._ranges.ForEach(range => union.Add(range.First, range.Last));
        return union;
    }

    public RangeSet Except(RangeSet other)
    {
        var rest = Clone();
        rest.Remove(other);
        return rest;
    }

    public RangeSet Intersect(RangeSet other) => Except(Except(other));

    public RangeSet Clone()
    {
        var clone = new RangeSet();
        clone._ranges.AddRange(_ranges);
        return clone;
    }

    public void Add(ulong first, ulong last)
    {
        if (first > last)
            return;

        var from = IndexOf(first - 1);
        var to = from;
        for (; to < _ranges.Count && _ranges[to].First - 1 <= last; to++)
        {
            first = Math.Min(first, _ranges[to].First);
            last = Math.Max(last, _ranges[to].Last);
        }

        _ranges.RemoveRange(from, to - from);
        _ranges.Insert(from, (first, last));
    }

    /// <summary>Fills the narrowest gaps until at most the given number of ranges is left.</summary>
    public void Coalesce(int maxRanges)
    {
        if (_ranges.Count <= maxRanges)
            return;

        var gaps = _ranges.Zip(_ranges.Skip(1), (before, after) => (From: before.Last, To: after.First));
        foreach (var (from, to) in gaps.OrderBy(gap => gap.To - gap.From).Take(_ranges.Count - maxRanges).ToArray())
            Add(from, to);
    }

    public void Remove(RangeSet other) => other._ranges.ForEach(range => Remove(range.First, range.Last));

    public void Remove(ulong first, ulong last)
    {
        var from = IndexOf(first);
        var to = from;
        while (to < _ranges.Count && _ranges[to].First <= last)
            to++;

        if (to == from)
            return;

        var lowest = _ranges[from].First;
        var highest = _ranges[to - 1].Last;
        _ranges.RemoveRange(from, to - from);
        if (highest > last)
            _ranges.Insert(from, (last + 1, highest));
        if (lowest < first)
            _ranges.Insert(from, (lowest, first - 1));
    }

    /// <summary>Returns the index of the first range that ends at or after a number.</summary>
    private int IndexOf(ulong number)
    {
        var low = 0;
        var high = _ranges.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _ranges[middle].Last < number ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
