using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Claims;

/// <summary>Keeps a keeper's store and standing current: it sweeps expired claims, and decides when the keeper has to catch up.</summary>
internal sealed class KeeperUpkeep(
    StoreQueue store, ClaimKeeper keeper, KeeperStanding standing, ClaimFetcher fetcher, Func<Instant, DateTimeOffset> dateOf,
    PeerCounters counters)
{
    private const int KeysPerSweep = 2000;

    /// <summary>Spreads the sweep of many claims, so that it holds up no request for long.</summary>
    private static readonly TimeSpan SweepPause = TimeSpan.FromMilliseconds(10);

    private bool _isLoaded;
    private bool _isWanted;
    private bool _hasJob;
    private Instant _pausedUntil;
    private long _damaged;
    private int _savedKeepers;

    public ClaimCatchUp CatchUp { get; } = new(fetcher, standing);

    /// <summary>Whether the node should not be ready yet.</summary>
    public bool IsAwaited => (_isWanted && !_isLoaded) || CatchUp.IsAwaited;

    /// <summary>Whether a search may find this keeper able to vote within moments.</summary>
    public bool MayVoteSoon => !_isLoaded || CatchUp.IsUnderWay || (!standing.IsEstablished && !CatchUp.HasBegun);

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.EarliestOf(
        _hasJob ? Instant.Never : Instant.Max(_pausedUntil, _isLoaded ? SweepDueAt : Instant.Zero),
        CatchUp.NextDeadline,
        store.Keys > 0 && NeedsRenewal ? standing.RenewalDueAt : Instant.Never);

    private bool NeedsRenewal => _isLoaded && standing.IsEstablished && !CatchUp.HasBegun && !keeper.IsDraining;

    /// <summary>The first full minute at which a claim has expired.</summary>
    private Instant SweepDueAt
    {
        get
        {
            if (store.Figures?.EarliestExpiry is not { } expiry)
                return Instant.Never;

            var minute = (long)KeeperRounds.Interval.TotalSeconds;
            var due = DateTimeOffset.FromUnixTimeSeconds(Math.Min(Claim.MaxUnixSeconds, (expiry + minute - 1) / minute * minute));

            // Dates have a finer resolution than instants.
            return Instant.Zero + (due - dateOf(Instant.Zero)) + TimeSpan.FromMicroseconds(1);
        }
    }

    /// <summary>Catches up, because the peer has joined or takes claims again.</summary>
    public void Begin(Turn turn)
    {
        standing.Revoke(hasLostClaims: false);
        _isWanted = true;
        if (_isLoaded)
            CatchUp.Begin(delaysReadiness: true, turn);
        else
            Advance(turn);
    }

    /// <summary>Most peers of a process or a simulation never keep a claim, so they catch up only when they are first asked.</summary>
    public void OnAsked(Turn turn)
    {
        if (!keeper.TakesClaims(turn) || CatchUp.HasBegun)
            return;

        if (!_isLoaded)
            Advance(turn);
        if (_isLoaded && !CatchUp.HasBegun && (!standing.IsEstablished || standing.RenewalDueAt <= turn.Now))
            CatchUp.Begin(delaysReadiness: false, turn);
    }

    /// <summary>Acts on damage that the store has found, and saves the number of keepers for the next start.</summary>
    public void FollowStore(Turn turn)
    {
        if (store.Figures?.Damaged > _damaged)
        {
            counters.ClaimsDamaged += store.Figures.Damaged - _damaged;
            _damaged = store.Figures.Damaged;
            _savedKeepers = 0;
            fetcher.ForgetEarlierPulls();
            standing.Revoke(hasLostClaims: true);
            Begin(turn);
        }

        if (!standing.IsEstablished || standing.CountKeepers(turn) is var known && known == _savedKeepers)
            return;

        _savedKeepers = known;
        store.Run(each => (object)(each.Table.KnownKeepers = known), (saved, _) => _savedKeepers = saved is null ? 0 : _savedKeepers, turn);
    }

    public void Advance(Turn turn)
    {
        if (!_hasJob && _pausedUntil <= turn.Now && (!_isLoaded || SweepDueAt <= turn.Now))
            Sweep(turn);
        if (store.Keys > 0 && NeedsRenewal && standing.RenewalDueAt <= turn.Now)
            Renew(turn);

        CatchUp.Advance(turn);
    }

    private void Renew(Turn turn)
    {
        if (turn.Neighbours.IsLeaf)
            standing.Revoke(hasLostClaims: false);
        else
            CatchUp.Begin(delaysReadiness: false, turn);
    }

    /// <summary>The first sweep also has the store read its table.</summary>
    private void Sweep(Turn turn)
    {
        var date = dateOf(turn.Now);
        var fullMinute = date.AddTicks(-(date.UtcTicks % KeeperRounds.Interval.Ticks));
        _hasJob = true;
        store.Run(each => (object)each.Sweep(fullMinute, KeysPerSweep), OnSwept, turn);
    }

    private void OnSwept(object? removed, Turn turn)
    {
        _hasJob = false;
        _pausedUntil = turn.Now + (removed is null ? ClaimStore.PauseAfterFailure : SweepPause);
        counters.ClaimsEnded += removed as int? ?? 0;
        if (_isLoaded || store.Figures is not { } figures)
            return;

        _isLoaded = true;
        _savedKeepers = figures.KnownKeepers;
        standing.Restore(figures.KnownKeepers, turn.Now);
        if (_isWanted)
            CatchUp.Begin(delaysReadiness: true, turn);
    }
}
