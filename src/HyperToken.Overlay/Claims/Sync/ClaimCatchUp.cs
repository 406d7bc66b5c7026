using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Pulls from all neighbours, until this keeper has every claim that a majority has confirmed. That is so once it has the claims of most
/// established neighbours. Neighbours that are new themselves do not count, unless there are no others.
/// </summary>
internal sealed class ClaimCatchUp(ClaimFetcher fetcher, KeeperStanding standing)
{
    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>The longest delay while the node's readiness waits for silent neighbours.</summary>
    private static readonly TimeSpan MaxDelayWhileAwaited = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(2);

    /// <summary>The neighbours whose pull is running.</summary>
    private readonly HashSet<PeerId> _pulling = [];

    /// <summary>The neighbours whose pull has failed.</summary>
    private readonly HashSet<PeerId> _failed = [];
    private readonly KeeperSilence _silence = new();

    /// <summary>The greetings of the neighbours whose claims this peer has.</summary>
    private readonly Dictionary<PeerId, KeptClaimsFrame> _complete = [];
    private Instant? _begunAt;
    private TimeSpan _retryDelay;

    /// <summary>Whether the node's readiness depends on this. That ends when silent neighbours are no longer expected back.</summary>
    private bool _delaysReadiness;

    /// <summary>When the neighbours are asked again.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    public bool HasBegun => _begunAt is not null;

    /// <summary>Whether it may succeed within moments: no neighbour has failed, and it has not been trying for long.</summary>
    public bool IsUnderWay => HasBegun && _failed.Count == 0 && _retryDelay <= 4 * FirstRetryDelay;

    /// <summary>Whether the node should not be ready yet: claims are on their way, or most neighbours may only stall.</summary>
    public bool IsAwaited => _delaysReadiness && (_pulling.Count > 0 || _silence.Contacts.Count() >= Math.Max(1, _complete.Count));

    public void Begin(bool delaysReadiness, Turn turn)
    {
        _begunAt = turn.Now;
        _retryDelay = FirstRetryDelay;
        _delaysReadiness = delaysReadiness;
        _complete.Clear();
        _pulling.Clear();
        AskOthers(turn);
    }

    /// <summary>Adds to a holding which neighbours are silent.</summary>
    public Holding Explain(Holding holding) => _silence.Explain(holding, IsAwaited ? _failed : []);

    /// <summary>Call it when a neighbour has come or left, because it may be the one that was missing.</summary>
    public void RetrySoon(Instant now)
    {
        if (HasBegun)
            NextDeadline = Instant.Min(NextDeadline, now + FirstRetryDelay);
    }

    public void OnPullEnded(ClaimPull pull, Turn turn)
    {
        var neighbour = pull.Keeper;
        if (pull.FirstStep != CompareStep.All || !_pulling.Remove(neighbour.Id))
            return;

        var mayStall = pull.Result == PullResult.Silent
            || (pull.Result == PullResult.Unreachable && _silence.IsStalled(neighbour.Id, turn.Now));
        if (mayStall && _delaysReadiness)
            _delaysReadiness = _silence.OnTimeout(neighbour, turn.Now);
        if (!mayStall || !_delaysReadiness)
            _silence.Forget(neighbour.Id);

        if (pull is { Result: PullResult.Complete, Greeting: { } greeting })
        {
            _failed.Remove(neighbour.Id);
            _complete[neighbour.Id] = greeting;
        }
        else
        {
            _failed.Add(neighbour.Id);
        }

        Conclude(turn);
    }

    public void Advance(Turn turn)
    {
        if (NextDeadline <= turn.Now)
            AskOthers(turn);
    }

    private static bool IsEstablished(KeptClaimsFrame greeting) =>
        greeting.State.HasFlag(KeeperState.Established) || !greeting.State.HasFlag(KeeperState.Compares);

    /// <summary>A neighbour that stalls is asked even after the routing table has evicted it.</summary>
    private void AskOthers(Turn turn)
    {
        NextDeadline = Instant.Never;
        if (turn.Neighbours.IsLeaf)
        {
            End();
            return;
        }

        var view = standing.ViewOf(turn.Neighbours);
        Contact[] others = [.. view.Nearby.Concat(view.Suspects).Concat(_silence.Contacts).DistinctBy(each => each.Id)
            .Where(each => !_complete.ContainsKey(each.Id) && !_pulling.Contains(each.Id))];
        _pulling.UnionWith(others.Select(each => each.Id));
        _failed.IntersectWith(_pulling);
        foreach (var neighbour in others)
            fetcher.Start(neighbour, CompareStep.All, turn);

        Conclude(turn);
    }

    private void Conclude(Turn turn)
    {
        if (_begunAt is not { } begunAt)
            return;

        if (HasEnough(turn))
        {
            standing.OnCaughtUp(begunAt);
            End();
        }
        else if (_pulling.Count == 0 && NextDeadline == Instant.Never)
        {
            NextDeadline = turn.Now + _retryDelay;
            _retryDelay = Durations.Shorter(2 * _retryDelay, IsAwaited ? MaxDelayWhileAwaited : MaxRetryDelay);

            // They may have met keepers, or caught up, by then.
            if (_failed.Count == 0)
                _complete.Clear();
        }
    }

    private bool HasEnough(Turn turn)
    {
        KeptClaimsFrame[] established = [.. _complete.Values.Where(IsEstablished)];
        var view = standing.ViewOf(turn.Neighbours);
        var lacking = view.Nearby.Concat(view.Suspects).Select(each => each.Id).Concat(standing.Vanished(turn)).Concat(_pulling)
            .Concat(established is [] ? standing.FormerSupernodes(turn) : [])
            .Except(_complete.Keys).Count();

        // Others may know of keepers that had vanished before this one came. Of the established, the lowest count holds, as one may lie.
        int Reported(Func<KeptClaimsFrame, int> count) =>
            established is [] ? _complete.Values.Select(count).DefaultIfEmpty().Max() : established.Min(count);
        var known = Math.Max(standing.CountKeepers(turn), Reported(each => each.KnownKeepers));
        lacking = Math.Max(lacking, known - 1 - _complete.Count);

        // In a mere count, other newcomers would stand in for the keepers that are cut off.
        HashSet<ulong> met = [view.Table.Self.Prefix, .. _complete.Keys.Select(id => id.Prefix)];
        var unmet = Reported(each => each.Neighbours.Count(prefix => !met.Contains(prefix)));
        lacking = Math.Max(lacking, Math.Min(unmet, ClaimResult.MaxKeepers - established.Length));

        // Any majority of a key's other keepers must include one of the established. Half will do, unless this keeper was in the majority.
        var others = Math.Min(ClaimResult.MaxKeepers - 1, established.Length + lacking);
        return lacking == 0 || 2 * lacking < others || (2 * lacking == others && standing.HasKeptItsWord);
    }

    /// <summary>Pulls that are still running go on, but the node need not wait for them.</summary>
    private void End()
    {
        _begunAt = null;
        _pulling.Clear();
        NextDeadline = Instant.Never;
        _complete.Clear();
        _failed.Clear();
        _silence.Clear();
    }
}
