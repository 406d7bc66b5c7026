using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Records;

namespace HyperToken.Simulation.Sites;

/// <summary>Starts peers in a <see cref="SiteNetwork"/>, and measures what reaches them.</summary>
/// <param name="settings">The settings of all peers.</param>
/// <param name="seed">Determines the peers' ids and their randomness.</param>
internal sealed class SiteRun(PeerSettings settings, ulong seed)
{
    private const string MessageType = "probe";

    /// <summary>Long enough for repair to bring a broadcast to a peer that its tree has skipped.</summary>
    private static readonly TimeSpan BroadcastTime = TimeSpan.FromSeconds(40);

    // Simulated peers have no keys.
    private readonly PeerSettings _settings = settings with { Records = new RecordSettings { AcceptsUnsigned = true } };

    public SiteNetwork Network { get; } = new();

    public IReadOnlyList<SitePeer> Alive => Network.Peers.FindAll(peer => peer.IsUp);

    /// <summary>Starts a peer. It joins through the address at which its operator knows another one, or else founds the network.</summary>
    public SitePeer Start(Host host, SitePeer? bootstrap)
    {
        var number = (ulong)Network.Peers.Count;
        var peer = new SitePeer(Network, host, PeerId.Derive(seed, number), _settings, new RandomSource(RandomSource.Mix(seed) + number));
        Contact[] seeds = bootstrap is { Host: var known }
            ? [new Contact(bootstrap.Id, SiteNetwork.AreInOneSite(host, known) ? known.LocalAddress : known.OuterAddress!)]
            : [];
        peer.After(TimeSpan.Zero, () => peer.Local.Join(seeds, peer.Now));
        return peer;
    }

    /// <summary>Lets every live peer send to each of the targets, and returns how many of these messages do not arrive.</summary>
    public int CountLostSends(IReadOnlyList<SitePeer> targets)
    {
        List<(SitePeer Target, MessageId Id)> sent = [];
        foreach (var sender in Alive)
        {
            foreach (var target in targets.Where(target => target != sender))
                sender.After(TimeSpan.Zero, () => sent.Add((target, sender.Local.Send(target.Id, MessageType, default, sender.Now))));
        }

        Network.RunFor(_settings.RouteTimeout);
        return sent.Count(message => !message.Target.Delivered.Contains(message.Id));
    }

    /// <summary>Lets every live peer broadcast, and returns how many deliveries are missing.</summary>
    public int CountLostBroadcasts()
    {
        List<(SitePeer Origin, MessageId Id)> sent = [];
        foreach (var origin in Alive)
            origin.After(TimeSpan.Zero, () => sent.Add((origin, origin.Local.Broadcast(MessageType, default, origin.Now))));

        Network.RunFor(BroadcastTime);
        return sent.Sum(message => Alive.Count(peer => peer != message.Origin && !peer.Delivered.Contains(message.Id)));
    }
}
