using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Chooses the contacts that are pinged because nothing was heard of them: the least recently seen of each bucket in turn. Most of these
/// pings need a new link, so they become rarer while no contact fails. This is a mutable struct: keep it in a field and never copy it.
/// </summary>
internal struct StaleProbes
{
    /// <summary>The number of probe intervals after a failure in which none is left out.</summary>
    private const int IntervalsAtFullPace = 24;

    private const int IntervalsPerCalmProbe = 4;

    private int _depth;
    private long _intervalsSinceFailure;

    public void OnFailure() => _intervalsSinceFailure = 0;

    /// <summary>Returns the contact to ping in this probe interval, if any.</summary>
    public Contact? Next(RoutingTable table, KademliaSettings settings, Instant now)
    {
        var isCalm = ++_intervalsSinceFailure > IntervalsAtFullPace && settings.ConfiguredProbeInterval is null;
        var depths = PeerId.Bits - table.LowestBucket;
        if (depths == 0 || (isCalm && _intervalsSinceFailure % IntervalsPerCalmProbe != 0))
            return null;

        _depth = (_depth + 1) % depths;
        return table.LeastRecentlySeen(PeerId.Bits - 1 - _depth) is { } entry && entry.LastSeen + settings.FreshFor < now
            ? entry.Contact
            : null;
    }
}
