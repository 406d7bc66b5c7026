using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Brings claims to keepers that are no neighbours of this peer. When a network grows fast or meets a larger one, the new keepers of a key
/// may know none of its earlier keepers. So after half of its neighbours have changed, a keeper walks over the keys that it no longer
/// should keep, looks up their keepers, and invites them to pull.
/// </summary>
internal sealed class StrayClaims(PeerId self, StoreQueue store, KeeperStanding standing, LookupStarter lookups)
{
    /// <summary>The delay of a walk, because routing tables change in bursts.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(3);

    /// <summary>The keepers that the latest walk has invited.</summary>
    private readonly HashSet<PeerId> _invited = [];
    private HashSet<PeerId> _neighboursAtWalk = [];
    private (uint Lookup, PeerId Key)? _step;
    private bool _isWalking;

    /// <summary>When to look whether a walk is needed.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Whether a keeper may pull keys that this peer should not keep.</summary>
    public bool HasInvited(in PeerId keeper) => _invited.Contains(keeper);

    public void OnNeighboursChanged(Instant now) => NextDeadline = Instant.Min(NextDeadline, now + Delay);

    public void Advance(Turn turn)
    {
        if (NextDeadline > turn.Now)
            return;

        NextDeadline = _isWalking || store.Figures is null ? turn.Now + Delay : Instant.Never;
        var nearby = standing.ViewOf(turn.Neighbours).Nearby.Select(contact => contact.Id).ToHashSet();
        if (NextDeadline != Instant.Never || (store.Keys > 0 && nearby.Except(_neighboursAtWalk).Count() < ClaimResult.MaxKeepers / 2))
            return;

        _neighboursAtWalk = nearby;
        _invited.Clear();
        _isWalking = true;
        WalkFrom(IdRange.All.First, turn);
    }

    /// <summary>Returns false if the lookup is not this walk's.</summary>
    public bool OnLookupCompleted(LookupCompleted lookup, Turn turn)
    {
        if (_step is not var (number, key) || number != lookup.Number)
            return false;

        _step = null;
        Contact[] keepers = [.. lookup.Result.Closest];
        foreach (var keeper in keepers.Where(each => _invited.Add(each.Id)))
            KeeperRounds.Invite(keeper, self, turn);

        // The keys in the range that holds the closer half of these keepers have mostly the same keepers.
        var bits = keepers is [] ? 0 : key.DistanceTo(keepers[keepers.Length / 2].Id).LeadingZeros;
        WalkFrom(new IdRange(key, Math.Min(bits + 1, PeerId.Bits)).Next, turn);
        return true;
    }

    private static PeerId[] FindStray(ClaimStore store, PeerId? from, IdRange[] ownKeys)
    {
        while (from is { } first && store.Table.Scan(first, IdRange.All.Last).Take(1).ToArray() is [{ Key: var key }])
        {
            if (Array.FindIndex(ownKeys, range => range.Contains(key)) is not (>= 0 and var own))
                return [key];

            from = ownKeys[own].Next;
        }

        return [];
    }

    private void WalkFrom(PeerId? from, Turn turn)
    {
        var ownKeys = standing.ViewOf(turn.Neighbours).OwnKeys;
        store.Run(each => FindStray(each, from, ownKeys), OnFound, turn);
    }

    private void OnFound(PeerId[]? found, Turn turn)
    {
        _isWalking = found is not (null or []);
        if (found is not [var key])
            return;

        _step = (lookups.NextNumber, key);
        lookups.Start(LookupPurpose.Claim, key, ClaimResult.MaxKeepers, turn.Neighbours, turn.Output);
    }
}
