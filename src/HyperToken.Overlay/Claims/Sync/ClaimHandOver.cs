using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Hands the claims of a draining peer to a majority of the keepers that stay. It invites each of them to pull, and asks until the keeper
/// says that it has everything. If a keeper drains too, is full or does not respond, a further round goes to the next closest. When nobody
/// else is left, it goes to the silent keepers again.
/// </summary>
internal sealed class ClaimHandOver(PeerId self, StoreQueue store, KeeperStanding standing, Instant begunAt)
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<PeerId, Successor> _round = [];
    private readonly KeeperSilence _silence = new();

    /// <summary>The keepers that have refused, or have left.</summary>
    private readonly HashSet<PeerId> _excluded = [];

    /// <summary>Each round has its own request number, also in a later drain, so no late response confirms it.</summary>
    private ulong _request = RequestNumbers.FirstHandOver + (ulong)begunAt.Micros;
    private int _successorsPerKey;
    private bool _needsRound;

    /// <summary>Whether some keeper has yet to refuse.</summary>
    public bool HasSuccessors { get; private set; } = true;

    /// <summary>The number of keys that some of their new keepers may lack. A keeper confirms all its keys at once.</summary>
    public long Missing => _round.Count > 0 && Unconfirmed == 0 ? 0 : store.Keys;

    public long LastCopies => _round.Count > 0 && Unconfirmed < _successorsPerKey ? 0 : store.Keys;

    /// <summary>Whether claims that this keeper took before the drain may not be in its store yet.</summary>
    public bool IsWaitingForStore { get; private set; } = true;

    public Instant NextDeadline => _needsRound ? Instant.Zero : Instant.EarliestOf(_round.Values, successor => successor.Deadline);

    public bool IsRunning => IsWaitingForStore || NextDeadline != Instant.Never;

    private int Unconfirmed => _round.Values.Count(successor => !successor.HasAll);

    public void Begin(Turn turn) => store.Run(
        each => each,
        (_, _) =>
        {
            IsWaitingForStore = false;
            _needsRound = true;
        },
        turn);

    /// <summary>The keys that a keeper has to take over.</summary>
    public IdRange[] RangesOf(in PeerId keeper) => _round.GetValueOrDefault(keeper)?.Ranges ?? [];

    /// <summary>Adds to a holding which of the successors are silent.</summary>
    public Holding Explain(Holding holding) => _silence.Explain(holding, _round.Keys);

    /// <summary>Gives a keeper that is back in the routing table another try, because it may have restarted.</summary>
    public void OnContactAdded(in PeerId keeper) => _excluded.Remove(keeper);

    /// <summary>A new neighbour may be the first that stays.</summary>
    public void OnNeighboursChanged() => _needsRound |= !HasSuccessors;

    public void OnResponse(in PeerId from, KeptClaimsFrame response, Instant now)
    {
        if (response.Request != _request || !_round.TryGetValue(from, out var successor) || !successor.IsAsked)
            return;

        _silence.Forget(from);
        successor.IsAsked = false;
        if (!response.State.HasFlag(KeeperState.Compares) || response.Outcome is not (ClaimOutcome.Kept or ClaimOutcome.Busy))
        {
            Exclude(from);
            return;
        }

        successor.HasAll = response.Outcome == ClaimOutcome.Kept;
        successor.Deadline = successor.HasAll ? Instant.Never : now + RetryInterval;
    }

    public void OnUnreachable(in PeerId keeper, Instant now)
    {
        if (_round.TryGetValue(keeper, out var successor) && successor.IsAsked && !_silence.IsStalled(keeper, now))
            Exclude(keeper);
    }

    public void Advance(Turn turn)
    {
        foreach (var (id, successor) in _round.Where(each => each.Value.IsAsked && each.Value.Deadline <= turn.Now))
        {
            _needsRound = true;
            if (!_silence.OnTimeout(successor.Contact, turn.Now))
                Exclude(id);
        }

        if (_needsRound)
            BeginRound(turn);

        foreach (var successor in _round.Values.Where(each => each.Deadline <= turn.Now))
        {
            successor.IsAsked = true;
            successor.Deadline = turn.Now + ResponseTimeout;
            turn.Send(successor.Contact, new FindClaimsFrame(_request, self));
        }
    }

    private bool MayRespond(Contact keeper) => !_excluded.Contains(keeper.Id) && _silence.Since(keeper.Id) is null;

    private void Exclude(in PeerId keeper)
    {
        _excluded.Add(keeper);
        _silence.Forget(keeper);
        _needsRound = true;
    }

    private void BeginRound(Turn turn)
    {
        var view = standing.ViewOf(turn.Neighbours);
        Contact[] candidates = [.. view.Nearby.Where(MayRespond)];
        _successorsPerKey = Math.Min(candidates.Length, (Math.Min(candidates.Length, ClaimResult.MaxKeepers) / 2) + 1);
        if (candidates is [])
        {
            foreach (var suspect in view.Suspects.Where(MayRespond))
                _silence.OnTimeout(suspect, turn.Now);

            // Any of them may be the first to come back.
            candidates = [.. _silence.Contacts];
            _successorsPerKey = candidates.Length;
        }

        HasSuccessors = candidates is not [];
        _needsRound = false;
        _request++;
        _round.Clear();
        if (store.Figures is { Keys: 0 })
            return;

        foreach (var contact in candidates)
            _round[contact.Id] = new Successor(contact, KeptRanges.Of(contact.Id, candidates.Select(each => each.Id), _successorsPerKey));
    }

    /// <summary>A keeper in the present round.</summary>
    private sealed record Successor(Contact Contact, IdRange[] Ranges)
    {
        public bool HasAll { get; set; }

        public bool IsAsked { get; set; }

        /// <summary>When it is asked next, or its response is overdue; never once it has all.</summary>
        public Instant Deadline { get; set; }
    }
}
