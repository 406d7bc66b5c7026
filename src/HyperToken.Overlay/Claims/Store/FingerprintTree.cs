using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// The fingerprints of ranges of keys, as a binary tree with hundreds of keys in each leaf. So the fingerprint of any range costs at most
/// one short read, and millions of claims need only about a megabyte.
/// </summary>
internal sealed class FingerprintTree
{
    private const int MaxLeafKeys = 1024;

    private readonly Node _root = new();

    /// <summary>
    /// Adds a key to a tree that is being built, in ascending order. Only the last leaf can overflow, so it reads nothing.
    /// </summary>
    public void Append(ListedKey key, Queue<ListedKey> latest)
    {
        latest.Enqueue(key);
        if (latest.Count > MaxLeafKeys + 1)
            latest.Dequeue();

        Add(key.Key, Fingerprint.Of(key), range => latest.Where(each => range.Contains(each.Key)));
    }

    /// <param name="key">The key whose claims have changed.</param>
    /// <param name="change">The difference that this makes.</param>
    /// <param name="list">Lists a range as it is after the change, or is null if leaves must not be split now.</param>
    public void Add(in PeerId key, Fingerprint change, Func<IdRange, IEnumerable<ListedKey>>? list)
    {
        var bits = default(PeerId).DistanceTo(key);
        var node = _root;
        var depth = 0;
        for (; ; depth++)
        {
            node.Sum += change;
            if (node.Sum.Count < MaxLeafKeys / 4)
                node.Halves = null;
            if (node.Halves is not var (lower, upper))
                break;

            node = bits.Bit(PeerId.Bits - 1 - depth) ? upper : lower;
        }

        if (node.Sum.Count > MaxLeafKeys && list is not null)
            Split(node, new IdRange(key, depth), list);
    }

    public Fingerprint Of(IdRange range, Func<IdRange, IEnumerable<ListedKey>> list)
    {
        var node = _root;
        for (var covered = IdRange.All; covered != range;)
        {
            if (node.Halves is not var (lower, upper))
                return node.Sum.Count == 0 ? default : Fingerprint.Of(list(range));

            (node, covered) = covered.LowerHalf.Contains(range) ? (lower, covered.LowerHalf) : (upper, covered.UpperHalf);
        }

        return node.Sum;
    }

    private static void Split(Node leaf, IdRange range, Func<IdRange, IEnumerable<ListedKey>> list)
    {
        var lower = Fingerprint.Of(list(range.LowerHalf));
        var halves = (Lower: new Node { Sum = lower }, Upper: new Node { Sum = leaf.Sum - lower });
        leaf.Halves = halves;
        if (halves.Lower.Sum.Count > MaxLeafKeys)
            Split(halves.Lower, range.LowerHalf, list);
        if (halves.Upper.Sum.Count > MaxLeafKeys)
            Split(halves.Upper, range.UpperHalf, list);
    }

    private sealed class Node
    {
        public Fingerprint Sum { get; set; }

        public (Node Lower, Node Upper)? Halves { get; set; }
    }
}
