using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Asks the neighbours of a peer that has just joined for their digests, which would otherwise come only after some seconds. A neighbour
/// responds after its digest, so the peer knows when it has heard of all its claims.
/// </summary>
internal sealed class ClaimCatchUp(ClaimStore store, ClaimFetcher fetcher, KeeperRounds rounds, PeerId self)
{
    /// <summary>The request number of the queries. The application's searches never use it.</summary>
    public const ulong RequestNumber = ulong.MaxValue - 2;

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);

    private readonly HashSet<PeerId> _awaited = [];
    private Instant _responsesDueAt = Instant.Never;
    private int _countAtRequest;

    public bool IsRunning { get; private set; }

    public Instant NextDeadline => _awaited.Count > 0 ? _responsesDueAt : IsRunning && fetcher.IsIdle ? Instant.Zero : Instant.Never;

    public void Begin(Turn turn)
    {
        IsRunning = true;
        _countAtRequest = store.Count;
        _responsesDueAt = turn.Now + ResponseTimeout;
        foreach (var neighbour in rounds.NearbyKeepers(turn.Neighbours).Take(ClaimResult.MaxKeepers))
        {
            _awaited.Add(neighbour.Id);
            turn.Send(neighbour, new FindClaimsFrame(RequestNumber, self));
        }
    }

    /// <summary>Stops waiting for a neighbour that has responded, or cannot be reached.</summary>
    public void OnAnswered(in PeerId neighbour) => _awaited.Remove(neighbour);

    public void Advance(Turn turn)
    {
        if (NextDeadline > turn.Now)
            return;

        _awaited.Clear();
        if (!fetcher.IsIdle)
            return;

        // The fetcher queues only so many keys of one digest.
        IsRunning = false;
        if (store.Count - _countAtRequest >= ClaimFetcher.MaxKeys)
            Begin(turn);
    }
}
