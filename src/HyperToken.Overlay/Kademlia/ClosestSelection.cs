using System.Numerics;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>Selects the contacts of a table that are closest to a target. Every response to FIND_NODE needs this.</summary>
/// <param name="target">The id to measure distances to.</param>
/// <param name="result">The buffer to fill, from its start.</param>
/// <param name="skipSuspects">Whether to leave out contacts whose last exchange failed.</param>
/// <param name="except">A contact to leave out in any case.</param>
internal readonly ref struct ClosestSelection(in PeerId target, Span<Contact> result, bool skipSuspects, Contact? except = null)
{
    private const long LeftOut = long.MaxValue;

    private readonly PeerId _target = target;
    private readonly bool _hasExcept = except is not null;
    private readonly PeerId _except = except?.Id ?? default;
    private readonly Span<Contact> _result = result;

    /// <summary>Adds buckets in order of their distance from the target until the result is full.</summary>
    /// <returns>The number of contacts found.</returns>
    public int FillFrom(in PeerId self, IBucketsByDepth buckets)
    {
        // A contact in bucket i differs from this peer in bit i. If the target differs there too, the contact is closer to it than
        // this peer, and a higher bit means closer. Otherwise it is farther, and a higher bit means farther. So whole buckets are
        // already in order, and only the contacts within one bucket have to be sorted.
        var fromSelf = self.DistanceTo(_target);
        var depthCount = buckets.DepthCount;
        var count = 0;
        for (var depth = 0; depth < depthCount && count < _result.Length; depth++)
        {
            if (fromSelf.Bit(PeerId.Bits - 1 - depth))
                count += Sort(buckets.AtDepth(depth), _result[count..]);
        }

        for (var depth = depthCount - 1; depth >= 0 && count < _result.Length; depth--)
        {
            if (!fromSelf.Bit(PeerId.Bits - 1 - depth))
                count += Sort(buckets.AtDepth(depth), _result[count..]);
        }

        return count;
    }

    /// <summary>For each sort key in a vector, counts the keys that are smaller and the keys that are equal.</summary>
    private static (Vector<long> Below, Vector<long> Equal) Rank(Vector<long> batch, ReadOnlySpan<long> keys)
    {
        var below = Vector<long>.Zero;
        var equal = Vector<long>.Zero;
        foreach (var key in keys)
        {
            // A comparison that holds gives -1.
            below -= Vector.LessThan(new Vector<long>(key), batch);
            equal -= Vector.Equals(new Vector<long>(key), batch);
        }

        return (below, equal);
    }

    /// <summary>Allocates the sort keys, and sorts. The JIT would optimise the sorting loops less if they were in this method.</summary>
    private int Sort(ReadOnlySpan<TableEntry> entries, Span<Contact> destination) =>
        entries.IsEmpty ? 0 : Sort(entries, stackalloc long[entries.Length + Vector<long>.Count], destination);

    /// <summary>
    /// A rank sort: a contact's index is the number of closer contacts. For twenty contacts that is faster than a sort that branches on
    /// each comparison.
    /// </summary>
    /// <returns>The number of contacts written.</returns>
    private int Sort(ReadOnlySpan<TableEntry> entries, Span<long> keys, Span<Contact> destination)
    {
        // The first 62 bits of the distances decide nearly every comparison. The shift keeps keys non-negative and below LeftOut.
        for (var i = 0; i < entries.Length; i++)
            keys[i] = (long)((entries[i].Contact.Prefix ^ _target.Prefix) >> 2);

        // A separate loop, because the one above has to be short for its cache misses to overlap.
        for (var i = 0; i < entries.Length; i++)
            keys[i] = IsLeftOut(entries[i]) ? LeftOut : keys[i];

        var filled = 0;
        for (var first = 0; first < entries.Length; first += Vector<long>.Count)
        {
            var (below, equal) = Rank(new Vector<long>(keys[first..]), keys[..entries.Length]);
            for (var i = first; i < Math.Min(first + Vector<long>.Count, entries.Length); i++)
            {
                var rank = (int)below[i - first];
                if (rank >= destination.Length || keys[i] == LeftOut)
                    continue;

                // Each key equals itself, so a count above 1 is a tie. The full distances break it.
                for (var other = 0; equal[i - first] > 1 && other < entries.Length; other++)
                {
                    if (keys[other] == keys[i] && _target.CompareDistance(entries[other].Contact.Id, entries[i].Contact.Id) < 0)
                        rank++;
                }

                if (rank < destination.Length)
                {
                    destination[rank] = entries[i].Contact;
                    filled++;
                }
            }
        }

        return filled;
    }

    private bool IsLeftOut(in TableEntry entry) => (skipSuspects && entry.IsSuspect) || (_hasExcept && entry.HasId(_except));
}
