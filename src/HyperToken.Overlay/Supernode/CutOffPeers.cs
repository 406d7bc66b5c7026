using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// The peers that have asked a leaf for supernodes, and may be unable to dial those. Every newcomer asks, so only a peer that goes on
/// asking counts as cut off.
/// </summary>
/// <param name="heartbeat">The interval of heartbeats.</param>
/// <param name="maxHeartbeatsBetweenRequests">The longest pause of a peer that goes on asking.</param>
internal sealed class CutOffPeers(TimeSpan heartbeat, int maxHeartbeatsBetweenRequests)
{
    /// <summary>Longer than a new supernode needs to find the others.</summary>
    private const int HeartbeatsUntilLasting = 5;

    private const int MaxPeers = 64;

    private readonly Dictionary<PeerId, Instant> _firstRequests = [];

    /// <summary>Records a request, and returns whether the same peer has asked several heartbeats ago too.</summary>
    public bool RecordAndCheckLasting(in PeerId peer, Instant now)
    {
        var forgetBefore = now - (2 * maxHeartbeatsBetweenRequests * heartbeat);
        foreach (var (id, at) in _firstRequests)
        {
            if (at < forgetBefore)
                _firstRequests.Remove(id);
        }

        if (_firstRequests.TryGetValue(peer, out var first))
            return now >= first + (HeartbeatsUntilLasting * heartbeat) && _firstRequests.Remove(peer);

        if (_firstRequests.Count < MaxPeers)
            _firstRequests.Add(peer, now);

        return false;
    }
}
