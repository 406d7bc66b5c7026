using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Asks the neighbours of a peer that has just joined or become a supernode for their digests, which would otherwise come only after some
/// seconds. A neighbour responds after its digest, so the peer knows when it has heard of all its claims. Neighbours keep much the same
/// claims, so the peer does without the silent ones if they are a minority. Otherwise it asks them again.
/// </summary>
internal sealed class ClaimCatchUp(ClaimStore store, ClaimFetcher fetcher, KeeperRounds rounds, PeerId self)
{
    /// <summary>The request number of the queries. The application's searches never use it.</summary>
    public const ulong RequestNumber = ulong.MaxValue - 2;

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);

    /// <summary>A keeper that stalls answers all waiting requests afterwards, and each uses up one of its digests.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);

    private readonly Dictionary<PeerId, Contact> _awaited = [];
    private readonly HashSet<PeerId> _answered = [];
    private readonly KeeperSilence _silence = new();
    private Instant _responsesDueAt = Instant.Never;
    private int _countAtRequest;

    public bool IsRunning { get; private set; }

    public Instant NextDeadline => _awaited.Count > 0 ? _responsesDueAt : IsRunning && fetcher.IsIdle ? Instant.Zero : Instant.Never;

    public void Begin(Turn turn)
    {
        IsRunning = true;
        _countAtRequest = store.Count;
        var neighbours = rounds.NearbyKeepers(turn.Neighbours).Concat(rounds.SuspectKeepers(turn.Neighbours));
        foreach (var neighbour in neighbours.Take(ClaimResult.MaxKeepers))
            _awaited[neighbour.Id] = neighbour;

        AskAwaited(ResponseTimeout, turn);
    }

    /// <summary>Adds to a holding which of the awaited neighbours are silent.</summary>
    public Holding Explain(Holding holding) => _silence.Explain(holding, _awaited.Keys);

    public void OnAnswered(in PeerId neighbour)
    {
        if (_awaited.Remove(neighbour))
            _answered.Add(neighbour);
    }

    /// <summary>Stops waiting for a neighbour that has left.</summary>
    public void OnUnreachable(in PeerId neighbour, Instant now)
    {
        if (_silence.IsStalled(neighbour, now))
            return;

        _awaited.Remove(neighbour);
        _answered.Remove(neighbour);
    }

    /// <summary>Awaits a neighbour again, because the fetcher has dropped the rest of its digest.</summary>
    public void OnFetchTimedOut(Contact neighbour, Instant now)
    {
        if (!_answered.Remove(neighbour.Id))
            return;

        _awaited[neighbour.Id] = neighbour;
        _responsesDueAt = now;
    }

    public void Advance(Turn turn)
    {
        if (NextDeadline > turn.Now)
            return;

        foreach (var neighbour in _awaited.Values.ToArray())
        {
            if (!_silence.OnTimeout(neighbour, turn.Now))
                _awaited.Remove(neighbour.Id);
        }

        // A leaf keeps no claims.
        if (_awaited.Count < _answered.Count || turn.Neighbours.IsLeaf)
            _awaited.Clear();

        AskAwaited(RetryInterval, turn);
        if (_awaited.Count > 0 || !fetcher.IsIdle)
            return;

        IsRunning = false;
        _answered.Clear();
        _silence.Clear();

        // The fetcher queues only so many keys of one digest.
        if (store.Count - _countAtRequest >= ClaimFetcher.MaxKeys)
            Begin(turn);
    }

    private void AskAwaited(TimeSpan timeout, Turn turn)
    {
        _responsesDueAt = turn.Now + timeout;
        foreach (var neighbour in _awaited.Values.ToArray())
            turn.Send(neighbour, new FindClaimsFrame(RequestNumber, self));
    }
}
