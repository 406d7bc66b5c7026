using HyperToken.Overlay;

namespace HyperToken.Simulation.Runs;

/// <summary>
/// Detects when a simulation of broadcasts is over: all broadcasts are published, all crashes have happened, all expected
/// deliveries are made, and no broadcast frame or acknowledgement is outstanding. Periodic traffic such as digests does not
/// count.
/// </summary>
internal sealed class EndOfBroadcasts
{
    private readonly SimulationWorld _world;
    private readonly Instant _earliestEnd;
    private readonly Instant _latestEnd;
    private readonly PendingSubtrees _pendingSubtrees;
    private readonly ExpectedDeliveries _expectedDeliveries;

    /// <summary>Starts watching.</summary>
    /// <param name="world">The simulated network.</param>
    /// <param name="earliestEnd">The time until which the simulation runs even if everything is delivered.</param>
    /// <param name="latestEnd">The time at which the simulation ends in any case.</param>
    public EndOfBroadcasts(SimulationWorld world, Instant earliestEnd, Instant latestEnd)
    {
        _world = world;
        _earliestEnd = earliestEnd;
        _latestEnd = latestEnd;
        _pendingSubtrees = new PendingSubtrees(world);
        _expectedDeliveries = new ExpectedDeliveries(world, latestEnd);
    }

    /// <summary>Whether the simulation is over. This is called after every time step, so it is cheap while frames are in flight.</summary>
    public bool IsReached()
    {
        var now = _world.Loop.Now;
        return now >= _latestEnd
            || (now > _earliestEnd && _world.FramesInFlight == 0 && _pendingSubtrees.AreNone() && _expectedDeliveries.AreComplete());
    }
}

/// <summary>
/// Detects when all expected deliveries are complete. After the last broadcast, the set of missing deliveries only shrinks. So the search
/// resumes at the last missing delivery, and never checks earlier ones again.
/// </summary>
internal sealed class ExpectedDeliveries
{
    private readonly SimulationWorld _world;
    private readonly Instant _latestEnd;
    private int _peer;
    private int _number;

    /// <summary>Starts the search.</summary>
    /// <param name="world">The simulated network.</param>
    /// <param name="latestEnd">The end of the simulation. Deliveries to peers that are cut off until then are not expected.</param>
    public ExpectedDeliveries(SimulationWorld world, Instant latestEnd)
    {
        _world = world;
        _latestEnd = latestEnd;
    }

    /// <summary>
    /// Whether no expected delivery is missing. Call this only after the last broadcast and while the workers are paused.
    /// </summary>
    public bool AreComplete()
    {
        for (; _peer < _world.Peers.Length; _peer++, _number = 0)
        {
            for (; _number < _world.Deliveries!.Broadcasts; _number++)
            {
                if (IsMissing())
                    return false;
            }
        }

        return true;
    }

    private bool IsMissing()
    {
        var log = _world.Deliveries!;
        if (log.LatencyMicros(_peer, _number) != 0 || !log.IsPublished(_number) || log.OriginOf(_number) == _peer)
            return false;

        var peer = _world.Peers[_peer];
        var publishedAt = log.PublishedAt(_number);
        return peer is { IsUp: true, IsHostile: false }
            && peer.UpSince <= publishedAt
            && !_world.ExplainsMiss(_peer, _number, _latestEnd);
    }
}

/// <summary>
/// Detects whether any peer still waits for an acknowledgement, even if no frame is in flight. It first checks the peer that
/// was waiting the last time, so most calls are cheap.
/// </summary>
internal sealed class PendingSubtrees(SimulationWorld world)
{
    private int _lastWaitingPeer;

    /// <summary>Whether no live, honest peer is waiting. Call this only while the workers are paused.</summary>
    public bool AreNone()
    {
        var peers = world.Peers;
        for (var looked = 0; looked < peers.Length; looked++)
        {
            // The regions here are subtrees, not geographic regions.
            if (peers[_lastWaitingPeer] is { IsHostile: false, Local.Peer.Features.Broadcasts.OpenRegions: > 0 }
                or { PendingBroadcasts: > 0 })
                return false;

            _lastWaitingPeer = _lastWaitingPeer + 1 < peers.Length ? _lastWaitingPeer + 1 : 0;
        }

        return true;
    }
}
