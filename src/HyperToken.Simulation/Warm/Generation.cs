using HyperToken.Overlay.Identity;

namespace HyperToken.Simulation.Warm;

/// <summary>
/// The peers that joined a network first, sorted by id. Those that share an id prefix form a <see cref="PrefixRange"/>.
/// </summary>
internal sealed class Generation
{
    private readonly ulong[] _prefixes;
    private readonly int[] _peers;

    /// <summary>Takes the first peers of a network.</summary>
    public Generation(Contact[] contacts, int count)
    {
        _prefixes = new ulong[count];
        _peers = new int[count];
        for (var i = 0; i < count; i++)
        {
            _prefixes[i] = contacts[i].Id.Prefix;
            _peers[i] = i;
        }

        Array.Sort(_prefixes, _peers);
    }

    /// <summary>The range of all peers.</summary>
    public PrefixRange Root => new(0, _peers.Length);

    /// <summary>Returns the index of the peer at a position.</summary>
    public int this[int place] => _peers[place];

    /// <summary>Returns the first 64 bits of the id at a position.</summary>
    public ulong PrefixAt(int place) => _prefixes[place];

    /// <summary>
    /// Divides a range by bit <paramref name="depth"/> of the ids, counted from the left. <c>Own</c> is the half that agrees with
    /// <paramref name="prefix"/> in that bit.
    /// </summary>
    public (PrefixRange Own, PrefixRange Other) Split(PrefixRange range, ulong prefix, int depth)
    {
        var bit = 1UL << (63 - depth);
        var boundary = (prefix & ~(bit - 1)) | bit;
        var middle = range.First + CountBelow(_prefixes.AsSpan(range.First, range.Count), boundary);
        var low = new PrefixRange(range.First, middle - range.First);
        var high = new PrefixRange(middle, range.First + range.Count - middle);
        return (prefix & bit) == 0 ? (low, high) : (high, low);
    }

    private static int CountBelow(ReadOnlySpan<ulong> sorted, ulong boundary)
    {
        int first = 0, last = sorted.Length;
        while (first < last)
        {
            var middle = (first + last) >>> 1;
            if (sorted[middle] < boundary)
                first = middle + 1;
            else
                last = middle;
        }

        return first;
    }
}
