using System.Runtime.InteropServices;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// Divides the part of the id space that a peer serves (forwards a broadcast to) into subtrees. It starts with one subtree per bucket and
/// keeps halving the largest by its next bit until the fan-out is reached. Compared with one delegate per bucket, this halves the number of
/// hops at no extra copies. A subtree whose peers are all known can be halved freely. That applies to the buckets whose contacts are all
/// among the k closest peers, because a peer knows all of those. Other subtrees are halved only if both halves have enough trusted
/// (responsive) contacts. A bucket that is not full proves nothing, because it may have lost its dead contacts. An instance is working
/// memory for one peer at a time.
/// </summary>
internal sealed class SubtreeSplit
{
    private readonly List<Candidate> _candidates = [];
    private readonly List<Part> _parts = [];

    /// <summary>The resulting subtrees.</summary>
    public ReadOnlySpan<Part> Parts => CollectionsMarshal.AsSpan(_parts);

    /// <summary>Returns the contacts of a subtree, at least one.</summary>
    public ReadOnlySpan<Candidate> CandidatesOf(in Part part) => CollectionsMarshal.AsSpan(_candidates).Slice(part.Start, part.Count);

    /// <summary>Divides the buckets between two heights (bucket indexes) into subtrees.</summary>
    /// <param name="table">The peer's routing table.</param>
    /// <param name="timeouts">The peer's estimates for its contacts.</param>
    /// <param name="from">The lowest bucket to serve, 0 to 256.</param>
    /// <param name="below">The end of the buckets to serve, exclusive, 0 to 256.</param>
    /// <param name="settings">The minimum number of trusted contacts per half.</param>
    /// <param name="fanOut">The number of subtrees to aim for.</param>
    /// <param name="filter">The peers to reach.</param>
    public void Divide(
        NeighbourSnapshot table,
        ResponseTimeouts timeouts,
        int from,
        int below,
        TreeSettings settings,
        int fanOut,
        in ReceiverFilter filter)
    {
        _candidates.Clear();
        _parts.Clear();
        var known = 0;
        for (var bucket = table.LowestBucket; bucket < below; bucket++)
            known += Add(table, bucket, timeouts, known, isAlreadyServed: bucket < from, filter);

        // A bucket has few contacts of one region. Without smaller halves, a region's tree would be deeper than that of all peers.
        var minPerHalf = filter.Scope is null ? settings.MinPerHalf : (settings.MinPerHalf + 1) / 2;
        while (_parts.Count < fanOut && HighestDivisible() is >= 0 and var highest)
            Halve(highest, minPerHalf);
    }

    /// <summary>
    /// Puts the largest subtrees first. Copies of a chunk leave one after another, and the whole network waits for the largest
    /// subtree.
    /// </summary>
    public void PutLargestFirst() => _parts.Sort(static (one, other) => one.PrefixLength.CompareTo(other.PrefixLength));

    /// <summary>Whether all contacts of a subtree seem dead.</summary>
    public static bool IsDead(ReadOnlySpan<Candidate> candidates)
    {
        foreach (ref readonly var candidate in candidates)
        {
            if (candidate.Trust != Trust.Dead)
                return false;
        }

        return true;
    }

    /// <summary>Removes all contacts, so that they can be freed.</summary>
    public void Clear()
    {
        _candidates.Clear();
        _parts.Clear();
    }

    /// <summary>Adds a bucket as a subtree. <paramref name="nearer"/> is the number of live contacts in lower buckets.</summary>
    /// <returns>The number of live contacts in the bucket.</returns>
    private int Add(
        NeighbourSnapshot table, int bucket, ResponseTimeouts timeouts, int nearer, bool isAlreadyServed, in ReceiverFilter filter)
    {
        var start = _candidates.Count;
        var live = 0;
        foreach (ref readonly var entry in table.Bucket(bucket))
        {
            if (timeouts.TrustIn(entry) != Trust.Dead)
                live++;

            if (!isAlreadyServed && filter.Accept(entry.Contact) && filter.Scope.Includes(entry.Contact.Region))
                _candidates.Add(timeouts.ToCandidate(table.Self, entry));
        }

        // The table may lack a few of the farther ones among the k closest peers. The sparser tree of a region would often skip such a
        // peer, so it counts only the closest 3/4 of k as all known.
        var knownLimit = filter.Scope is null || table.Count <= table.K ? table.K : table.K * 3 / 4;
        var areAllPeersKnown = nearer + live <= knownLimit && !table.HasRejectedContacts;
        var needsOutOfScopeDelegate = filter.Scope is not null && !isAlreadyServed && !areAllPeersKnown && _candidates.Count == start;
        if (needsOutOfScopeDelegate)
            AddOutOfScopeCandidates(table, bucket, timeouts, filter);

        var count = _candidates.Count - start;
        if (count > 0)
            _parts.Add(new Part(start, count, PeerId.Bits - bucket, areAllPeersKnown, IsIndivisible: needsOutOfScopeDelegate)
            {
                NeedsOutOfScopeDelegate = needsOutOfScopeDelegate,
            });

        return live;
    }

    private void AddOutOfScopeCandidates(NeighbourSnapshot table, int bucket, ResponseTimeouts timeouts, in ReceiverFilter filter)
    {
        foreach (ref readonly var entry in table.Bucket(bucket))
        {
            if (filter.Accept(entry.Contact) && entry.Contact.Region.IsSet)
                _candidates.Add(timeouts.ToCandidate(table.Self, entry));
        }
    }

    private int HighestDivisible()
    {
        var highest = -1;
        for (var i = 0; i < _parts.Count; i++)
        {
            if (!_parts[i].IsIndivisible && (highest < 0 || _parts[i].PrefixLength < _parts[highest].PrefixLength))
                highest = i;
        }

        return highest;
    }

    private void Halve(int index, int minPerHalf)
    {
        var part = _parts[index];
        var candidates = CollectionsMarshal.AsSpan(_candidates).Slice(part.Start, part.Count);
        if (part.Count == 1 || part.PrefixLength == PeerId.Bits)
        {
            _parts[index] = part with { IsIndivisible = true };
            return;
        }

        var near = Partition(candidates, PeerId.Bits - 1 - part.PrefixLength);
        if (part.AreAllPeersKnown && (near == 0 || near == part.Count))
        {
            // The other half is empty.
            _parts[index] = part with { PrefixLength = part.PrefixLength + 1 };
            return;
        }

        if (!part.AreAllPeersKnown && (CountTrusted(candidates[..near]) < minPerHalf || CountTrusted(candidates[near..]) < minPerHalf))
        {
            _parts[index] = part with { IsIndivisible = true };
            return;
        }

        _parts[index] = part with { Count = near, PrefixLength = part.PrefixLength + 1 };
        _parts.Add(part with { Start = part.Start + near, Count = part.Count - near, PrefixLength = part.PrefixLength + 1 });
    }

    /// <summary>Moves the candidates whose bit is not set to the front.</summary>
    /// <returns>The number of these candidates.</returns>
    private static int Partition(Span<Candidate> candidates, int bit)
    {
        var near = 0;
        for (var i = 0; i < candidates.Length; i++)
        {
            if (candidates[i].Distance.Bit(bit))
                continue;

            (candidates[i], candidates[near]) = (candidates[near], candidates[i]);
            near++;
        }

        return near;
    }

    private static int CountTrusted(ReadOnlySpan<Candidate> candidates)
    {
        var count = 0;
        foreach (ref readonly var candidate in candidates)
        {
            if (candidate.Trust == Trust.Trusted)
                count++;
        }

        return count;
    }

    /// <summary>A subtree, which is a run of candidates.</summary>
    /// <param name="Start">The index of the first candidate.</param>
    /// <param name="Count">The number of candidates, at least 1.</param>
    /// <param name="PrefixLength">The number of leading bits that all ids of the subtree share.</param>
    /// <param name="AreAllPeersKnown">Whether the candidates are most likely all peers of the subtree.</param>
    /// <param name="IsIndivisible">Whether the subtree cannot be halved further.</param>
    internal readonly record struct Part(int Start, int Count, int PrefixLength, bool AreAllPeersKnown, bool IsIndivisible)
    {
        /// <summary>
        /// Whether the subtree may have peers in the target regions although the table has none of them. The delegate then is a peer of
        /// another region, which knows the subtree better.
        /// </summary>
        public bool NeedsOutOfScopeDelegate { get; init; }
    }
}

/// <summary>The peers that a tree has to reach.</summary>
/// <param name="Scope">Their regions, or null for all.</param>
/// <param name="Origin">
/// The origin, which is skipped. It lies in the tree if another peer spreads the message for it. Null if unknown, or needed as a delegate.
/// </param>
internal readonly record struct ReceiverFilter(RegionScope? Scope = null, PeerId? Origin = null)
{
    /// <summary>Whether a contact may be sent the message, whatever its region.</summary>
    public bool Accept(Contact contact) => contact.Id != Origin;
}

/// <summary>A subtree of the id space: all ids that share a number of leading bits with a point.</summary>
/// <param name="Point">Any id within the subtree.</param>
/// <param name="PrefixLength">The number of shared leading bits, 0 to 256.</param>
internal readonly record struct Subtree(PeerId Point, int PrefixLength)
{
    /// <summary>The height to serve. A peer in the subtree that serves its buckets below this height serves the whole subtree.</summary>
    public ushort Height => (ushort)(PeerId.Bits - PrefixLength);

    public bool Contains(in PeerId id) => Point.DistanceTo(id).LeadingZeros >= PrefixLength;
}
