using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Tests.Relaying;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Support;

/// <summary>The peers and relays of the network.</summary>
internal sealed partial class VirtualNetwork
{
    private readonly Dictionary<PeerId, VirtualNode> _nodes = [];
    private RelaySettings? _relaySettings;

    public PeerSettings Settings { get; } = settings ?? new PeerSettings();

    public IEnumerable<RelayMachine> Relays => Polled.OfType<RelayMachine>();

    /// <summary>Whether the relays also reach a peer that is no relay, and that always responds.</summary>
    public bool HasPlainPeer { get; set; } = true;

    public List<VirtualNode> Nodes { get; } = [];

    public IEnumerable<VirtualNode> Alive => Nodes.Where(node => node.IsAlive);

    /// <summary>Called for each message that a peer delivers to its application.</summary>
    public Action<VirtualNode, EnvelopeBody>? Delivered { get; set; }

    /// <summary>Called for each frame that a peer sends.</summary>
    public Action<Contact, Frame>? Sent { get; set; }

    /// <summary>The region of the node with an index.</summary>
    public Func<int, RegionId> RegionOf { get; init; } = static _ => default;

    /// <summary>The number of broadcast frames that were sent from one region to another.</summary>
    public int CrossingPayloads { get; set; }

    /// <summary>Creates a network with the latency of a whole overlay, in which messages often overtake each other.</summary>
    public static VirtualNetwork ForRelays(ulong seed = 1, RelaySettings? settings = null) => new(seed: seed)
    {
        Now = new Instant(1_000_000),
        Latency = TimeSpan.FromMilliseconds(50),
        LatencyStep = TimeSpan.FromMicroseconds(1),
        _relaySettings = settings,
    };

    public RelayMachine Start(ulong index, ulong incarnation = 1, VirtualFolder? folder = null, DateTimeOffset? timeOrigin = null)
    {
        var relaySettings = (_relaySettings ?? new RelaySettings()) with { FolderPath = folder is null ? null : "rooms" };
        var relay = new RelayMachine(this, PeerId.Derive(7, index), relaySettings, incarnation) { Index = index, Folder = folder };
        relay.Component.TimeOrigin = timeOrigin ?? relay.Component.TimeOrigin;
        Polled.Add(relay);
        folder?.Attach(relay, this);
        return relay;
    }

    /// <summary>Crashes a relay, which sends nothing any more.</summary>
    public void Kill(RelayMachine relay) => Polled.Remove(relay);

    /// <summary>Sends a message to all other relays. Only a partition loses it, because the overlay repairs broadcasts.</summary>
    public void Broadcast(RelayMachine? from, EnvelopeBody message)
    {
        foreach (var relay in Relays.Where(relay => relay != from && relay.Side == (from?.Side ?? 0)))
            Carry(() => relay.ReceiveBroadcast(message));
    }

    public VirtualNode Find(in PeerId id) => _nodes[id];

    /// <param name="settings">The peer's settings, or null for those of the network.</param>
    /// <param name="id">The peer's id, or null for a random one.</param>
    /// <param name="address">The address in its contact record. Frames find the peer by its id.</param>
    public VirtualNode Add(PeerSettings? settings = null, PeerId? id = null, string address = Contact.InProcessAddress)
    {
        var node = new VirtualNode(this, Nodes.Count, settings ?? Settings, id, address);
        Nodes.Add(node);
        _nodes.Add(node.Id, node);
        return node;
    }

    /// <summary>Starts peer 0, then the others at a fixed rate. Each of them knows only peer 0. Returns once all have joined.</summary>
    public void JoinAll(int peers, TimeSpan every)
    {
        var joining = Enumerable.Range(0, peers).Select(_ => Add()).ToList();
        for (var i = 0; i < peers; i++)
        {
            var node = joining[i];
            Contact[] seeds = i == 0 ? [] : [joining[0].Contact];
            After(i * every, () => node.Do(peer => peer.Join(seeds, Now)));
        }

        foreach (var node in joining)
            RunUntil(node.Has<JoinCompleted>);
    }

    /// <summary>Runs one lookup to its end and returns the ids that it found.</summary>
    public IEnumerable<PeerId> Lookup(VirtualNode asker, PeerId target)
    {
        asker.Forget();
        asker.Do(peer => peer.FindNode(target, Now));
        RunUntil(asker.Has<LookupCompleted>);
        return asker.Last<LookupCompleted>().Result.Closest.Select(contact => contact.Id);
    }

    /// <summary>Returns the live peers that are really closest to a target, without the searching one, by sorting all peers.</summary>
    public IEnumerable<PeerId> TrueClosest(VirtualNode asker, PeerId target, int count) =>
        Alive.Where(node => node != asker).Select(node => node.Id).OrderBy(id => target.DistanceTo(id)).Take(count);
}
