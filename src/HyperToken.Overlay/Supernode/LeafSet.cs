using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// The leaves of a supernode. Primary leaves get payloads from it, standby leaves only message ids. A leaf is removed after
/// three missed heartbeats.
/// </summary>
internal sealed class LeafSet
{
    private const int MissedHeartbeats = 3;
    private const int MaxHeartbeatsBetweenReferrals = 32;

    private readonly SupernodeSettings _settings;
    private readonly Dictionary<PeerId, Leaf> _leaves = [];

    public LeafSet(SupernodeSettings settings) => _settings = settings;

    /// <summary>The number of leaves that get payloads.</summary>
    public int PrimaryCount { get; private set; }

    /// <summary>The number of leaves that get only message ids.</summary>
    public int StandbyCount => _leaves.Count - PrimaryCount;

    /// <summary>All attached leaves.</summary>
    public IEnumerable<Leaf> All => _leaves.Values;

    /// <inheritdoc cref="RoleSnapshot.FormerPrimaryLeaves"/>
    public IEnumerable<(Contact Leaf, Instant Until)> FormerPrimaries =>
        All.Where(leaf => leaf.PrimaryUntil is not null).Select(leaf => (leaf.Contact, leaf.PrimaryUntil!.Value));

    /// <summary>Attaches a leaf, switches it between primary and standby, or records its heartbeat.</summary>
    /// <returns>Whether the leaf is now primary, standby or refused, and whether the call attached, switched or removed it.</returns>
    public (RegisterOutcome Outcome, bool HasChanged) Register(Contact contact, RegisterFrame register, Instant now)
    {
        _leaves.TryGetValue(contact.Id, out var known);
        var isPrimary = register.IsPrimary && (known is { IsPrimary: true } || PrimaryCount < _settings.MaxLeaves);

        // If there is no capacity for another primary leaf, the leaf must look elsewhere, unless it is a standby leaf here already.
        var isNewStandby = !isPrimary && known is not { IsPrimary: false };
        if (isNewStandby && (register.IsPrimary || StandbyCount >= _settings.MaxStandbyLeaves))
            return (RegisterOutcome.Full, Remove(contact.Id));

        PrimaryCount += (isPrimary ? 1 : 0) - (known is { IsPrimary: true } ? 1 : 0);
        var hasChanged = known?.IsPrimary != isPrimary;
        var isRegular = !hasChanged && now - known!.LastHeartbeatAt >= _settings.HeartbeatInterval * 3 / 4;
        _leaves[contact.Id] = new Leaf(contact, isPrimary, register.Score, register.IsEligible, now)
        {
            RegularHeartbeats = isRegular ? known!.RegularHeartbeats + 1 : 0,
            PrimaryUntil = isPrimary ? null : known is { IsPrimary: true } ? now : known?.PrimaryUntil,
        };
        return (isPrimary ? RegisterOutcome.Primary : RegisterOutcome.Standby, hasChanged);
    }

    /// <summary>
    /// Whether the response to a leaf's latest request has to name other supernodes. Those are signed, and cost several times the rest of a
    /// heartbeat. So a leaf gets them when it is refused, new, switches or asks out of turn, and then ever more rarely.
    /// </summary>
    public bool AreReferralsDue(in PeerId id) =>
        _leaves.GetValueOrDefault(id) is not { RegularHeartbeats: var heartbeats }
        || int.IsPow2(heartbeats)
        || heartbeats % MaxHeartbeatsBetweenReferrals == 0;

    /// <summary>Restores the leaves of an earlier snapshot. Their scores arrive with their next heartbeats.</summary>
    public void Restore(RoleSnapshot last, Instant now)
    {
        foreach (var leaf in last.PrimaryLeaves)
            _leaves[leaf.Id] = new Leaf(leaf, IsPrimary: true, Score: 0, IsEligible: false, now);
        foreach (var leaf in last.StandbyLeaves)
            _leaves[leaf.Id] = new Leaf(leaf, IsPrimary: false, Score: 0, IsEligible: false, now);

        PrimaryCount = last.PrimaryLeaves.Count;
    }

    public bool Contains(in PeerId id) => _leaves.ContainsKey(id);

    /// <summary>Removes a leaf that has left or whose link was lost.</summary>
    /// <returns>Whether the leaf was attached.</returns>
    public bool Remove(in PeerId id)
    {
        if (!_leaves.Remove(id, out var leaf))
            return false;

        if (leaf.IsPrimary)
            PrimaryCount--;

        return true;
    }

    /// <summary>Removes leaves that were silent for too long.</summary>
    /// <returns>Whether any leaf was removed.</returns>
    public bool Expire(Instant now)
    {
        var any = false;
        foreach (var leaf in _leaves.Values.Where(leaf => now - leaf.LastHeartbeatAt > MissedHeartbeats * _settings.HeartbeatInterval)
            .ToArray())
            any |= Remove(leaf.Contact.Id);

        return any;
    }

    /// <summary>Removes all leaves.</summary>
    public void Clear()
    {
        _leaves.Clear();
        PrimaryCount = 0;
    }

    /// <summary>
    /// Returns the leaf with the best score, which is to become a supernode. Ties are broken at random. Breaking them by id
    /// would gather all supernodes in one part of the id space, and distort estimates that rely on their density.
    /// </summary>
    /// <param name="isUrgent">Whether to ignore the minimum requirements.</param>
    /// <param name="region">This supernode's region.</param>
    /// <param name="hidden">Knows the leaves that are probably behind NAT, which come last.</param>
    /// <param name="random">The peer's source of randomness.</param>
    public Leaf? BestToPromote(bool isUrgent, RegionId region, HiddenPeers hidden, RandomSource random)
    {
        // With regions, standby leaves are candidates too; otherwise a region with many supernodes would keep gaining more. A primary leaf
        // from another region has priority, because its region has no supernode with capacity.
        var candidates = All.Where(leaf => (leaf.IsPrimary || region.IsSet) && leaf.Contact.IsDialable && (isUrgent || leaf.IsEligible));
        if (candidates.Any(leaf => !hidden.Includes(leaf.Contact)))
            candidates = candidates.Where(leaf => !hidden.Includes(leaf.Contact));

        var foreign = candidates.Where(leaf => leaf is { IsPrimary: true, Contact.Region.IsSet: true } && region.IsForeign(leaf.Contact));
        Leaf? best = null;
        var ties = 0;
        foreach (var leaf in foreign.Any() ? foreign : candidates)
        {
            if (leaf.Score < best?.Score)
                continue;

            ties = leaf.Score == best?.Score ? ties + 1 : 1;
            if (random.Next(ties) == 0)
                best = leaf;
        }

        return best;
    }

    /// <summary>An attached leaf.</summary>
    /// <param name="Contact">The leaf.</param>
    /// <param name="IsPrimary">Whether it gets payloads.</param>
    /// <param name="Score">Its score, 0 to 1.</param>
    /// <param name="IsEligible">Whether it could become a supernode.</param>
    /// <param name="LastHeartbeatAt">The time of its last heartbeat.</param>
    public sealed record Leaf(Contact Contact, bool IsPrimary, float Score, bool IsEligible, Instant LastHeartbeatAt)
    {
        /// <summary>The number of heartbeats in a row that changed nothing, and did not come early.</summary>
        public int RegularHeartbeats { get; init; }

        /// <summary>The time at which a standby leaf stopped being a primary one, or null if it never was.</summary>
        public Instant? PrimaryUntil { get; init; }
    }
}
