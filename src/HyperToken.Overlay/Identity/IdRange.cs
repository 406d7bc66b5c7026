using System.Runtime.Intrinsics;

namespace HyperToken.Overlay.Identity;

/// <summary>All ids that begin with the same bits. The default is the whole id space.</summary>
internal readonly record struct IdRange
{
    /// <param name="id">Any id in the range.</param>
    /// <param name="bits">The number of leading bits that all ids in the range share, 0 to 256.</param>
    public IdRange(in PeerId id, int bits)
    {
        First = new PeerId(id.Words & MaskOf(bits));
        Bits = bits;
    }

    public static IdRange All => default;

    public PeerId First { get; }

    public PeerId Last => new(First.Words | ~MaskOf(Bits));

    public int Bits { get; }

    public IdRange LowerHalf => new(First, Bits + 1);

    public IdRange UpperHalf => new(Last, Bits + 1);

    /// <summary>The first id after the range, or null at the end of the id space.</summary>
    public PeerId? Next
    {
        get
        {
            var bytes = Last.ToByteArray();
            var index = bytes.AsSpan().LastIndexOfAnyExcept(byte.MaxValue);
            if (index < 0)
                return null;

            bytes[index]++;
            bytes.AsSpan(index + 1).Clear();
            return new PeerId(bytes);
        }
    }

    public static IdRange Of(in PeerId id) => new(id, PeerId.Bits);

    /// <summary>Returns the ids that are in both lists. Two ranges overlap only if one contains the other.</summary>
    public static IEnumerable<IdRange> Intersect(IEnumerable<IdRange> some, IReadOnlyList<IdRange> others) =>
        from one in some
        from other in others
        where one.Contains(other) || other.Contains(one)
        select one.Bits > other.Bits ? one : other;

    public bool Contains(in PeerId id) => First.DistanceTo(id).LeadingZeros >= Bits;

    public bool Contains(in IdRange other) => other.Bits >= Bits && Contains(other.First);

    /// <summary>Splits the range into equal parts, in ascending order, by as many further bits as it has left.</summary>
    public IEnumerable<IdRange> Split(int bits) =>
        bits == 0 || Bits == PeerId.Bits ? [this] : LowerHalf.Split(bits - 1).Concat(UpperHalf.Split(bits - 1));

    public override string ToString() => $"{First.ToString()[..((Bits + 3) / 4)]}/{Bits}";

    private static Vector256<ulong> MaskOf(int bits)
    {
        return Vector256.Create(Word(bits), Word(bits - 64), Word(bits - 128), Word(bits - 192));

        static ulong Word(int ones) => ones <= 0 ? 0 : ones >= 64 ? ulong.MaxValue : ulong.MaxValue << (64 - ones);
    }
}
