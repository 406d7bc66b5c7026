using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Simulation.Batches;
using HyperToken.Simulation.Claims;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Measures;
using HyperToken.Simulation.Network;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Peers;
using HyperToken.Simulation.Requests;
using HyperToken.Simulation.Upkeep;
using HyperToken.Simulation.Validation;

namespace HyperToken.Simulation.Runs;

/// <summary>The state that all peers of a simulation share, and the peers themselves.</summary>
internal sealed class SimulationWorld
{
    private readonly Instant[] _crashTimes;
    private readonly byte[] _payload;
    private readonly Contact[] _leafContacts;
    private readonly Contact[] _contactsWithoutAddress;

    public SimulationWorld(SimulationOptions options)
    {
        Options = options;
        Settings = PeerSettingsOfRun.Of(options);
        Links = new LinkModel(options);
        Firewalls = options.HasFirewalls ? new Firewalls(options) : null;
        _payload = PayloadBytesOf(options);
        Contacts = new Contact[options.Peers];
        Hostile = options.Hostile is { } hostile ? new HostilePeers(hostile, options.Seed, options.Peers) : null;
        for (var i = 0; i < Contacts.Length; i++)
        {
            var id = PeerId.Derive(options.Seed, (ulong)i);
            var region = Links.Regions is { } regions && !options.IgnoreRegions ? RegionId.Of($"{regions.Of(i)}") : default;
            Contacts[i] = (Hostile?.CreateContact(i, id) ?? new Contact(id)).With(region);
        }

        if (options.HostileKeepers > 0)
            HostileKeepers = new HostileKeepers(options, Contacts);

        _leafContacts = options.HasLeaves ? Array.ConvertAll(Contacts, peer => AsLeaf(peer, peer.Address)) : Contacts;
        _contactsWithoutAddress = options.HasFirewalls ? Array.ConvertAll(Contacts, peer => AsLeaf(peer, Contact.NoAddress)) : [];
        _crashTimes = new Instant[options.Peers];
        Array.Fill(_crashTimes, Instant.Never);
        Directory = new PeerDirectory(Contacts);
        Peers = new SimulatedPeer[options.Peers];
        Workers = new Worker[Math.Min(options.Threads, options.Peers)];
        for (var i = 0; i < Workers.Length; i++)
            Workers[i] = new Worker(Workers.Length, Peers, Links.MinMicros);
        for (var i = 0; i < Peers.Length; i++)
            Peers[i] = new SimulatedPeer(this, Workers[i % Workers.Length], i);

        Loop = new EventLoop(Workers, Links.MinMicros);
        Commands = new CommandScheduler(Workers[0]);
    }

    public SimulationOptions Options { get; }

    public PeerSettings Settings { get; }

    public LinkModel Links { get; }

    /// <summary>Null if every peer can dial every other.</summary>
    public Firewalls? Firewalls { get; }

    /// <summary>The contact record of every peer, by index.</summary>
    public Contact[] Contacts { get; }

    public PeerDirectory Directory { get; }

    public HostilePeers? Hostile { get; }

    /// <summary>All peers, by index.</summary>
    public SimulatedPeer[] Peers { get; }

    public Worker[] Workers { get; }

    public EventLoop Loop { get; }

    /// <summary>Schedules commands for peers.</summary>
    public CommandScheduler Commands { get; }

    /// <summary>Whether peers have to track which of their links are open.</summary>
    public bool TracksLinks => Options.DialCost || Options.MaxLinks is not null;

    public DeliveryLog? Deliveries { get; set; }

    /// <summary>Null before the broadcasts, and if there are neither validators nor junk. So is <see cref="Validation"/>.</summary>
    public SimulatedValidators? Validators { get; set; }

    public ValidationLog? Validation { get; set; }

    /// <summary>The bans that close links, or null if there are none.</summary>
    public SimulatedBans? Bans { get; set; }

    public LookupPhase? Lookups { get; set; }

    public Probes? Probes { get; set; }

    public RequestLog? Requests { get; set; }

    /// <summary>The log of the claims, or null if there are none.</summary>
    public ClaimLog? Claims { get; set; }

    /// <summary>Null unless peers put and get the application's records.</summary>
    public Records.SimulatedRecords? Records { get; set; }

    /// <summary>Null until the members of channels begin to join.</summary>
    public Channels.SimulatedChannels? Channels { get; set; }

    /// <summary>The hostile peers next to the keys of the claims, or null if there are none.</summary>
    public HostileKeepers? HostileKeepers { get; }

    /// <summary>Observes every broadcast frame if set.</summary>
    public IPayloadObserver? Observer { get; set; }

    /// <summary>Counts all frames and links if set.</summary>
    public WireTally? Wire { get; set; }

    public IEnumerable<SimulatedPeer> Alive => Peers.Where(peer => peer.IsUp);

    /// <summary>The live peers that are not hostile. They publish and look up, and the figures are about them.</summary>
    public IEnumerable<SimulatedPeer> Honest => Alive.Where(peer => !peer.IsHostile);

    public long Events => Workers.Sum(worker => worker.Events);

    /// <summary>The number of broadcast frames, payload and control, that are in flight.</summary>
    public long FramesInFlight => Workers.Sum(worker => worker.FramesInFlight);

    /// <summary>
    /// Returns a function that copies this network, whose peers have just joined, for a run with the same
    /// <see cref="JoinedNetwork.KeyOf"/>.
    /// </summary>
    public Func<SimulationOptions, SimulationWorld> Copier()
    {
        // The copier does not copy the objects that PartsOf lists: it substitutes those of the new run. The delegate ConcurrentRuns
        // captures the BatchRun, which all copies must share, so the same batch is in both lists.
        var batch = Loop.ConcurrentRuns.Target!;
        var copier = new ObjectGraphCopier(this, replaced: PartsOf(Options, Settings, Links, _payload));
        return options =>
            (SimulationWorld)copier.Copy(PartsOf(options, PeerSettingsOfRun.Of(options), new LinkModel(options), PayloadBytesOf(options)));

        object[] PartsOf(SimulationOptions options, PeerSettings settings, LinkModel links, byte[] payload) =>
            [options, settings, settings.Broadcast, links, payload, batch];
    }

    /// <summary>Returns the contact record under which a peer has sent something.</summary>
    public Contact SenderOf(in SimulatedEvent item) => item.SenderMode switch
    {
        SenderMode.Server => Contacts[item.Sender],
        SenderMode.Leaf => _leafContacts[item.Sender],
        _ => _contactsWithoutAddress[item.Sender],
    };

    /// <summary>Whether the broadcast with this number is a large one among small ones.</summary>
    public bool IsLarge(int number) => !IsLight(number) && Options.Large?.Includes(number) == true;

    /// <summary>Whether the broadcast with this number is that of a light publisher.</summary>
    public bool IsLight(int number) => number >= Options.Broadcasts;

    /// <summary>
    /// Returns the payload of the broadcast with this number. Payloads differ, so that the fault search notices mixed-up bytes.
    /// </summary>
    public ReadOnlyMemory<byte> PayloadOf(int number) =>
        _payload.AsMemory(number, IsLight(number) ? LightPublisherOptions.Size : IsLarge(number) ? Options.Large!.Size : Options.Size);

    /// <summary>
    /// Records when a peer crashes permanently. Call this ahead of time or while the workers are paused, because a worker may read the
    /// entries of other workers' peers.
    /// </summary>
    public void SetCrashTime(int peer, Instant time) => _crashTimes[peer] = time;

    public bool HasCrashedPermanently(int peer, Instant now) => _crashTimes[peer] <= now;

    /// <summary>
    /// Whether a peer <see cref="IsKeptFrom"/> a broadcast, or does not accept it.
    /// </summary>
    public bool ExplainsMiss(int peer, int number, Instant end) =>
        IsKeptFrom(peer, Deliveries!.OriginOf(number), Deliveries.PublishedAt(number), end)
        || Validators?.Accepts(peer, number, Deliveries.OriginOf(number)) == false;

    /// <summary>Whether a peer is cut off from a broadcast until the end, or sleeps until then or until it expires.</summary>
    public bool IsKeptFrom(int peer, int origin, Instant publishedAt, Instant end) =>
        Links.Partition?.Separates(origin, peer, publishedAt, end) == true
        || Links.Sleep?.SleepsThrough(peer, publishedAt, Instant.Min(end, publishedAt + Settings.Broadcast.Repair.Window)) == true;

    /// <summary>Returns the broadcast traffic of all peers.</summary>
    public Traffic TotalTraffic()
    {
        var total = new Traffic();
        foreach (var worker in Workers)
            total.Add(worker.Traffic);

        return total;
    }

    private static Contact AsLeaf(Contact peer, string address) =>
        new Contact(peer.Id, address, ContactMode.Leaf, peer.Plans, peer.Sequence).With(peer.Region);

    /// <summary>
    /// Generates the bytes from which all payloads are sliced. The array is never empty, because <see cref="ObjectGraphCopier"/> shares
    /// empty arrays and could not replace this one.
    /// </summary>
    private static byte[] PayloadBytesOf(SimulationOptions options)
    {
        var bytes = new byte[options.MaxPayloadBytes + options.AllBroadcasts + 1];
        for (var i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)StatelessRandom.Mix((ulong)i);

        return bytes;
    }
}

/// <summary>The settings of simulated peers: those of a live peer, changed by the simulation's options.</summary>
internal static class PeerSettingsOfRun
{
    public static PeerSettings Of(SimulationOptions options)
    {
        var settings = new PeerSettings();
        var isMesh = options.Topology == Topology.Naive;
        return settings with
        {
            Strategy = Topologies.StrategyOf(options.Topology),
            Supernode = options.SupernodePreset.Settings with
            {
                ConfiguredSupernodesPerLeaf = options.ExplicitSupernodesPerLeaf,
                MaxStandbyLeaves = options.SupernodePreset.Settings.MaxLeaves * (options.ExplicitSupernodesPerLeaf - 1)
                    ?? options.SupernodePreset.Settings.MaxStandbyLeaves,
            },
            Kademlia = ApplyUndefended(KademliaSettings.Of(options.ExplicitK, options.ExplicitAlpha), options.Undefended) with
            {
                ConfiguredProbeInterval = Paused(settings.Kademlia.ProbeInterval),
                BucketRefresh = settings.Kademlia.BucketRefresh * options.MaintenancePause,
            },
            ConfiguredMaintenanceInterval = Paused(settings.MaintenanceInterval),
            SeenFlushInterval = settings.SeenFlushInterval * options.MaintenancePause,
            Broadcast = settings.Broadcast with
            {
                Plan = options.Topology == Topology.Auto ? null : options.EffectivePlan,
                FanOut = options.EffectiveFanOut,
                TimeToLive = options.TimeToLive,
                MaxWholeBytes = options.MaxWholeBytes,
                MaxPayloadBytes = Math.Max(settings.Broadcast.MaxPayloadBytes, options.MaxPayloadBytes),
                Repair = settings.Broadcast.Repair with { KeepsScores = !options.Undefended },
                // A simulated machine is only busy if its processing is limited. Otherwise time-outs need not allow for slow responses.
                Tree = settings.Broadcast.Tree with
                {
                    MinTimeout = options is { Processing: null, LiveTimeouts: false }
                        ? TimeSpan.FromMilliseconds(20)
                        : settings.Broadcast.Tree.MinTimeout,
                    ConfiguredExtraCopies = options.ExplicitExtraCopies,
                    PeersPerCheck = options.Undefended ? 0 : settings.Broadcast.Tree.PeersPerCheck,
                    DialRoundTrips = options.DialCost ? settings.Broadcast.Tree.DialRoundTrips : 0,
                },
            },
            Claims = settings.Claims with { UsesKeeperRange = !options.Undefended },
            // Simulated peers have no keys.
            Records = settings.Records with { AcceptsUnsigned = true },
            ModelOfKeys = static id => new ModelledKeys(id),
            ChecksReachability = options.HasFirewalls,
            // Links that are free and lose nothing are like those inside one process, and a million peers have no memory to spare.
            MayLoseFrames = options.DialCost || options.Loss > 0,
            MaxCostlyLinks = options.DialCost ? options.MaxLinks ?? SimulationOptions.LiveMaxLinks : 0,
            MaxNaiveLinks = isMesh ? Math.Max(settings.MaxNaiveLinks, options.Peers) : settings.MaxNaiveLinks,
        };

        TimeSpan? Paused(TimeSpan interval) => options.MaintenancePause == 1 ? null : interval * options.MaintenancePause;
    }

    private static KademliaSettings ApplyUndefended(KademliaSettings settings, bool isUndefended) =>
        isUndefended ? settings with { Paths = 1, MaxPerNetworkInBucket = int.MaxValue, MaxPerNetwork = int.MaxValue } : settings;
}
