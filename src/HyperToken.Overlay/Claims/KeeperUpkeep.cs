using HyperToken.Overlay.Identity;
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

    /// <summary>The delay before changed neighbours are saved, because they change in bursts.</summary>
    private static readonly TimeSpan SaveDelay = TimeSpan.FromMilliseconds(500);

    private bool _isLoaded;
    private bool _isWanted;
    private bool _hasJob;
    private Instant _pausedUntil;
    private long _damaged;
    private HashSet<PeerId>? _savedNeighbours;
    private Instant _saveAt = Instant.Never;

    public ClaimCatchUp CatchUp { get; } = new(fetcher, standing);

    /// <summary>Whether the node should not be ready yet.</summary>
    public bool IsAwaited => (_isWanted && !_isLoaded) || CatchUp.IsAwaited;

    /// <summary>Whether a search may find this keeper able to vote within moments.</summary>
    public bool MayVoteSoon => !_isLoaded || CatchUp.IsUnderWay || (!standing.IsEstablished && !CatchUp.HasBegun);

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.EarliestOf(
        _hasJob ? Instant.Never : Instant.Max(_pausedUntil, _isLoaded ? SweepDueAt : Instant.Zero),
        _isLoaded ? _saveAt : Instant.Never,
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

    /// <summary>Prepares a vote. Most peers of a process or a simulation never keep a claim, so they catch up only now.</summary>
    public void OnAsked(Turn turn)
    {
        // The file must know the other voters before this keeper confirms anything with them.
        if (_isLoaded && _saveAt <= turn.Now + SaveDelay)
            SaveNeighbours(turn);
        if (!keeper.TakesClaims(turn) || CatchUp.HasBegun)
            return;

        if (!_isLoaded)
            Advance(turn);
        if (_isLoaded && !CatchUp.HasBegun && (!standing.IsEstablished || standing.RenewalDueAt <= turn.Now))
            CatchUp.Begin(delaysReadiness: false, turn);
    }

    public void OnNeighboursChanged(Instant now)
    {
        if (store.IsOnDisk)
            _saveAt = Instant.Min(_saveAt, now + SaveDelay);
    }

    /// <summary>Catches up anew if the store has found damage.</summary>
    public void CheckForDamage(Turn turn)
    {
        if (store.Figures is not { } figures || figures.Damaged == _damaged)
            return;

        counters.ClaimsDamaged += figures.Damaged - _damaged;
        _damaged = figures.Damaged;
        _savedNeighbours = null;
        standing.Revoke(hasLostClaims: true);
        Begin(turn);
    }

    public void Advance(Turn turn)
    {
        if (!_hasJob && _pausedUntil <= turn.Now && !_isLoaded)
            Load(turn);
        if (!_hasJob && _pausedUntil <= turn.Now && SweepDueAt <= turn.Now)
            Sweep(turn);
        if (store.Keys > 0 && NeedsRenewal && standing.RenewalDueAt <= turn.Now)
            Renew(turn);
        if (_isLoaded && _saveAt <= turn.Now)
            SaveNeighbours(turn);

        CatchUp.Advance(turn);
    }

    private void Renew(Turn turn)
    {
        if (turn.Neighbours.IsLeaf)
            standing.Revoke(hasLostClaims: false);
        else
            CatchUp.Begin(delaysReadiness: false, turn);
    }

    /// <summary>It looks again each minute, because absent keepers are forgotten without a signal.</summary>
    private void SaveNeighbours(Turn turn)
    {
        _saveAt = turn.Now + KeeperRounds.Interval;
        var neighbours = standing.ListNeighbours(turn);
        if (_savedNeighbours?.SetEquals(neighbours) != true)
            store.Run(each => each.Table.Neighbours = neighbours, (saved, _) => _savedNeighbours = saved is null ? null : neighbours, turn);
    }

    private void Load(Turn turn)
    {
        _hasJob = true;
        store.Run(each => Tuple.Create(each.Table.Neighbours), OnLoaded, turn);
    }

    private void OnLoaded(Tuple<IReadOnlyCollection<PeerId>?>? neighbours, Turn turn)
    {
        EndJob(hasFailed: neighbours is null, turn.Now);
        if (neighbours is null)
            return;

        _isLoaded = true;
        standing.Restore(neighbours.Item1, turn);
        OnNeighboursChanged(turn.Now);
        if (_isWanted)
            CatchUp.Begin(delaysReadiness: true, turn);
    }

    private void Sweep(Turn turn)
    {
        var date = dateOf(turn.Now);
        var fullMinute = date.AddTicks(-(date.UtcTicks % KeeperRounds.Interval.Ticks));
        _hasJob = true;
        store.Run(
            each => Tuple.Create(each.Sweep(fullMinute, KeysPerSweep)),
            (removed, later) =>
            {
                EndJob(hasFailed: removed is null, later.Now);
                counters.ClaimsEnded += removed?.Item1 ?? 0;
            },
            turn);
    }

    private void EndJob(bool hasFailed, Instant now)
    {
        _hasJob = false;
        _pausedUntil = now + (hasFailed ? ClaimStore.PauseAfterFailure : SweepPause);
    }
}
