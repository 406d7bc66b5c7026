using System.Numerics;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>Selects the contacts of a table that are closest to a target. Every answer to FIND_NODE needs this.</summary>
/// <param name="target">The id to measure distances to.</param>
/// <param name="result">The buffer to fill, from its start.</param>
/// <param name="skipSuspects">Whether to leave out contacts whose last exchange failed.</param>
/// <param name="butNot">A contact to leave out in any case.</param>
internal readonly ref struct ClosestSelection(in PeerId target, Span<Contact> result, bool skipSuspects, Contact? butNot = null)
{
    private const ulong LeftOut = ulong.MaxValue;

    private readonly PeerId _target = target;
    private readonly Span<Contact> _result = result;

    /// <summary>Adds buckets in order of their distance from the target until the result is full.</summary>
    /// <returns>The number of contacts found.</returns>
    public int From(in PeerId self, IBucketsByDepth buckets)
    {
        // A contact in bucket i differs from this peer in bit i. If the target differs there too, the contact is closer to it than
        // this peer, and a higher bit means closer. Otherwise it is farther, and a higher bit means farther. So whole buckets are
        // already in order, and only the contacts within one bucket have to be sorted.
        var fromSelf = self.DistanceTo(_target);
        var (depths, count) = (buckets.Depths, 0);
        for (var depth = 0; depth < depths && count < _result.Length; depth++)
        {
            if (fromSelf.Bit(PeerId.Bits - 1 - depth))
                count += Sort(buckets.AtDepth(depth), _result[count..]);
        }

        for (var depth = depths - 1; depth >= 0 && count < _result.Length; depth--)
        {
            if (!fromSelf.Bit(PeerId.Bits - 1 - depth))
                count += Sort(buckets.AtDepth(depth), _result[count..]);
        }

        return count;
    }

    /// <summary>Counts the keys below a key, and those that equal it.</summary>
    private static (int Below, int Equal) Rank(ulong key, ReadOnlySpan<ulong> keys)
    {
        var (wanted, below, equal) = (new Vector<ulong>(key), Vector<ulong>.Zero, Vector<ulong>.Zero);
        for (var i = 0; i < keys.Length; i += Vector<ulong>.Count)
        {
            // A comparison that holds gives -1.
            var some = new Vector<ulong>(keys[i..]);
            below -= Vector.LessThan(some, wanted);
            equal -= Vector.Equals(some, wanted);
        }

        return ((int)Vector.Sum(below), (int)Vector.Sum(equal));
    }

    /// <summary>
    /// Puts each contact straight into its place, by counting the closer ones. For twenty contacts that is faster than a sort that branches
    /// on each comparison.
    /// </summary>
    /// <returns>The number of places filled.</returns>
    private int Sort(ReadOnlySpan<TableEntry> entries, Span<Contact> places)
    {
        // The first 63 bits of the distances decide nearly every comparison.
        Span<ulong> keys = stackalloc ulong[(entries.Length + Vector<ulong>.Count - 1) / Vector<ulong>.Count * Vector<ulong>.Count];
        keys.Fill(LeftOut);
        for (var i = 0; i < entries.Length; i++)
        {
            if (!(skipSuspects && entries[i].IsSuspect) && (butNot is null || !entries[i].IsOf(butNot.Id)))
                keys[i] = (entries[i].Contact.Id.Prefix ^ _target.Prefix) >> 1;
        }

        var filled = 0;
        for (var i = 0; i < entries.Length; i++)
        {
            if (keys[i] == LeftOut)
                continue;

            var (place, equal) = Rank(keys[i], keys);
            for (var other = 0; equal > 1 && other < entries.Length; other++)
                place += keys[other] == keys[i] && _target.CompareDistance(entries[other].Contact.Id, entries[i].Contact.Id) < 0 ? 1 : 0;

            if (place < places.Length)
            {
                places[place] = entries[i].Contact;
                filled++;
            }
        }

        return filled;
    }
}
