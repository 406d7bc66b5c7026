using System.Net;
using HyperToken.Overlay;
using HyperToken.Overlay.Kademlia;

namespace HyperToken.Simulation.Sites;

/// <summary>
/// A small network whose hosts have IP addresses, in virtual time. A <see cref="Runs.SimulationWorld"/> finds its peers by their ids,
/// which lets it hold a million of them. Here a dial goes to an address, and so may reach another peer, or none.
/// </summary>
internal sealed class SiteNetwork
{
    private static readonly TimeSpan InsideLatency = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan OutsideLatency = TimeSpan.FromMilliseconds(20);

    private readonly PriorityQueue<Action, (Instant At, long Order)> _events = new();
    private long _scheduled;

    public Instant Now { get; private set; }

    public List<SitePeer> Peers { get; } = [];

    public static bool AreInOneSite(Host one, Host other) => one.Site is not null && one.Site == other.Site;

    public static TimeSpan LatencyBetween(Host one, Host other) => AreInOneSite(one, other) ? InsideLatency : OutsideLatency;

    /// <summary>Whether the lines between two hosts work. Addresses aside, they can then exchange packets.</summary>
    public static bool AreConnected(Host one, Host other) =>
        AreInOneSite(one, other) || (one.Site?.IsOnline != false && other.Site?.IsOnline != false);

    /// <summary>
    /// Returns the peer that a dial reaches, and the IP address from which it sees the dial come. Null if nobody answers.
    /// </summary>
    public (SitePeer Listener, IPAddress Source)? Route(Host from, string address)
    {
        var ip = AddressNetwork.IpOf(address)!;
        var port = new Uri(address).Port;
        var listeners = Peers.Where(peer => peer.IsUp && AreConnected(from, peer.Host));
        if (listeners.FirstOrDefault(peer => AreInOneSite(from, peer.Host) && IsAt(peer.Host)) is { } inside)
            return (inside, from.Address);

        var outside = listeners.FirstOrDefault(peer => peer.Host.Site is { } site ? IsForwarded(site, peer.Host) : IsAt(peer.Host));
        return outside is null ? null : (outside, from.Site?.OuterAddress ?? from.Address);

        bool IsAt(Host host) => host.Address.Equals(ip) && port == Host.Port;

        bool IsForwarded(Site site, Host host) =>
            site.OuterAddress.Equals(ip) && site.ForwardedPorts.GetValueOrDefault(port) == host && (site != from.Site || site.HasHairpin);
    }

    /// <summary>Schedules an action. Actions for the same time run in the order of these calls.</summary>
    public void At(Instant time, Action action) => _events.Enqueue(action, (Instant.Max(time, Now), _scheduled++));

    public void RunFor(TimeSpan span)
    {
        var end = Now + span;
        while (_events.TryPeek(out _, out var next) && next.At <= end)
        {
            Now = next.At;
            _events.Dequeue()();
        }

        Now = end;
    }
}
