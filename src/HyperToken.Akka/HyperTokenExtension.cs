using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using Akka.Actor;
using Akka.Event;
using Akka.Streams;
using HyperToken.Actors;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;
using HyperToken.Runtime;
using HyperToken.Stopping;
using HyperToken.Storage;
using HyperToken.TopicHosts;
using HyperToken.Transport;
using HyperToken.Transport.Sockets;

namespace HyperToken;

/// <summary>
/// Runs HyperToken peers in an actor system. Each peer has its own id and lives below <c>/user/hypertoken</c>; one process can run
/// thousands of them. The extension reads the section <c>hypertoken</c> of the system's configuration; <c>reference.conf</c> holds the
/// defaults.
/// </summary>
/// <remarks>
/// When the actor system shuts down, relays close their clients' connections in the phase <c>service-unbind</c> of
/// <see cref="CoordinatedShutdown"/>, and peers leave their network in the phase <c>service-stop</c>. The peer of a cluster's member
/// leaves in <c>cluster-exiting-done</c>, after shards and singletons have handed over.
/// </remarks>
/// <example><code>
/// var peer = await system.HyperToken().StartPeerAsync();
/// await peer.JoinAsync(bootstrapPeer);
/// await peer.BroadcastAsync("greeting", "hello"u8.ToArray());
/// </code></example>
public sealed class HyperTokenExtension : IExtension
{
    private readonly ShutdownTask _drainTask;
    private readonly ShutdownTask _peerStopTask;
    private readonly ShutdownTask _memberStopTask;
    private readonly PeerRuntime _runtime;

    internal HyperTokenExtension(ExtendedActorSystem system)
    {
        _runtime = PeerRuntime.For(system);
        var log = Logging.GetLogger(system, typeof(HyperTokenExtension));
        AkkaVersions.WarnIfMixed(log);
        MemoryBudgets.LogIfLowered(Settings, system.Settings.Config, log);

        // Akka.NET starts its scheduler on the thread pool when the first timer is set, and blocks the caller until the scheduler runs.
        // Hundreds of peers starting together would starve the thread pool, so start the scheduler here with a single timer.
        system.Scheduler.ScheduleTellOnce(TimeSpan.Zero, ActorRefs.Nobody, PeerRequests.Done.Instance, ActorRefs.NoSender);

        // Not the system's default materializer, which the application may shut down.
        Materializer = ActorMaterializer.Create(system, namePrefix: "hypertoken-packs");
        Guardian = system.ActorOf(Props.Create<HyperTokenGuardian>().WithDeploy(Deploy.Local), "hypertoken");

        ClaimFiles = new ClaimFiles(Logging.GetLogger(system, typeof(ClaimFile)));

        // Relays close first: they need a running peer to publish that their clients have disconnected.
        RelayShutdownTask =
            new ShutdownTask(system, CoordinatedShutdown.PhaseServiceUnbind, DrainPhase.NameIn(system), "hypertoken-close-relays");
        _drainTask =
            new ShutdownTask(system, CoordinatedShutdown.PhaseServiceRequestsDone, DrainPhase.NameIn(system), "hypertoken-save-cursors");
        _peerStopTask = new ShutdownTask(system, StopPhase.OfPeers.Name, "hypertoken-leave");
        _memberStopTask = new ShutdownTask(system, StopPhase.OfMembers.Name, "hypertoken-leave-cluster");
        CoordinatedShutdown.Get(system).AddTask(
            CoordinatedShutdown.PhaseBeforeActorSystemTerminate,
            "hypertoken-close-claims",
            ClaimFiles.CloseAsync);
    }

    /// <summary>The settings of every peer that is started without settings of its own.</summary>
    public HyperTokenSettings Settings => _runtime.Settings;

    /// <summary>The actor system that the peers run in.</summary>
    internal ActorSystem System => _runtime.System;

    /// <summary>Runs the streams of all peers.</summary>
    internal IMaterializer Materializer { get; }

    /// <summary>The clock of all peers.</summary>
    internal PeerClock Clock => _runtime.Clock;

    /// <summary>Warns of limits that any peer or relay of this system has reached.</summary>
    internal LimitLog LimitLog => _runtime.LimitLog;

    internal ClaimFiles ClaimFiles { get; }

    /// <summary>The parent of all peers.</summary>
    internal IActorRef Guardian { get; }

    internal ShutdownTask RelayShutdownTask { get; }

    /// <summary>The running peers, in no particular order.</summary>
    internal IEnumerable<HyperTokenPeer> RunningPeers => _drainTask.Owners.Cast<HyperTokenPeer>();

    /// <summary>Connects the peers of this actor system with each other.</summary>
    internal InProcessNetwork InProcessNetwork { get; } = new();

    /// <summary>Returns the extension of an actor system, and creates it on first use.</summary>
    /// <exception cref="HyperTokenConfigurationException">A setting is invalid.</exception>
    public static HyperTokenExtension For(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return system.WithExtension<HyperTokenExtension, HyperTokenExtensionProvider>();
    }

    /// <summary>Starts a peer. Other peers can reach it immediately, but it has no contacts until it joins a network.</summary>
    /// <param name="options">The peer's options, or null for the defaults.</param>
    /// <exception cref="InvalidOperationException">This actor system already runs a peer with the same id.</exception>
    /// <exception cref="ArgumentException">The id does not belong to the key, or the address is invalid or too long.</exception>
    /// <exception cref="ClaimFileException">The file in which the peer should keep claims cannot be used.</exception>
    /// <exception cref="LogFileException">The log file cannot be used.</exception>
    /// <exception cref="HyperTokenConfigurationException">Durable topics lack a cluster, or a single process lacks their file.</exception>
    public async Task<HyperTokenPeer> StartPeerAsync(PeerOptions? options = null)
    {
        options ??= new PeerOptions();
        var settings = options.Settings ?? Settings;
        settings.Warnings.WriteTo(LimitLog);
        if (options.Cluster is null && settings.Log.DurableTopics.Count > 0)
            throw DurableTopicsSetting.NeedsCluster();
        if (options.Cluster is { IsSingleProcess: true } && settings.Log.Path is null
            && settings.Log.DurableTopics.FirstOrDefault(topic => !topic.IsInMemory) is { } onDisk)
            throw DurableTopicsSetting.NeedsFile(onDisk);

        var keys = options.Keys ?? (options.Address is null ? null : KeyPair.Generate());
        if (keys is not null && options.Id is { } id && id != keys.Id)
            throw new ArgumentException($"The id {id} does not match the key's id, {keys.Id}.", nameof(options));

        // A custom dialler has its own address format, so its addresses are not validated.
        var address = options is { Address: { } given, Dialler: null } ? PeerAddress.Require(given, nameof(options)) : options.Address;
        var contact = keys is null
            ? new Contact(options.Id ?? NewId())
            : Contact.Sign(
                keys,
                address ?? Contact.NoAddress,
                address is null ? ContactMode.Leaf : ContactMode.Server,
                AbilitiesOf(settings),
                PeerMemory.ClockSequenceNumber);

        contact = contact.With(settings.Peer.Region);
        var announced = new AnnouncedTopics(TopicsHandle.IsPrivateNetwork(contact, settings) ? settings.Log.DurableTopics : []);
        settings = SettingsOf(contact, settings, options, announced);
        var blueprint = await CreateBlueprintAsync(contact, keys, settings, options).ConfigureAwait(false);
        var log = new LogHandle(_runtime, contact, keys, settings, options.Cluster, blueprint.LifeCycle);
        var messaging = new MessagingProtocol(
            _runtime, settings, log, announced, blueprint.Memory.Messages, blueprint.Publications, blueprint.LifeCycle);
        blueprint.Protocols.Attach(messaging);
        blueprint.Protocols.Attach(new RequestProtocol(new RequestHandlers(LimitLog, blueprint.Stopped), blueprint.Stopped));
        blueprint.Protocols.Attach(blueprint.Channels);
        var actor = await StartActorAsync(blueprint, messaging).ConfigureAwait(false);
        options.Cluster?.ReportMembersTo(actor, () => LinkedAddressesOf(contact.Id), StopPhase.MaxStopTime(settings));
        await actor.Ask<PeerRequests.Done>(PeerRequests.AwaitStart.Instance, settings.AskTimeout).ConfigureAwait(false);
        var peer = new HyperTokenPeer(this, blueprint, messaging, actor) { IsAuxiliary = options.IsAuxiliary };
        StopAtShutdown(peer, options.Cluster is null ? StopPhase.OfPeers : StopPhase.ForMember(settings, _runtime));
        return peer;
    }

    private async Task<PeerBlueprint> CreateBlueprintAsync(Contact self, KeyPair? keys, HyperTokenSettings settings, PeerOptions options)
    {
        var claimFile = await OpenClaimFileAsync(self, settings, options).ConfigureAwait(false);
        var authentication = keys is null ? null : new PeerAuthentication(keys, settings);
        var timeout = settings.Peer.Broadcast.Validation.Timeout;
        var blueprint = new PeerBlueprint(_runtime, self, keys, settings, options.Cluster)
        {
            Network = InProcessNetwork,
            Materializer = Materializer,
            Authentication = authentication,
            Diallers = Diallers(options, authentication, settings.Link),
            RandomSeed = options.RandomSeed ?? BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(8)),
            Observer = options.Observer,
            Disposal = options.Disposal,
            Validator = options.Validator is { } validate
                ? new(validate, timeout, LimitLog, message => $"a message of {message.Origin.ShortId}")
                : null,
            ClaimJudge = options.ClaimValidator is { } judge
                ? new ClaimJudge(new(judge, timeout, LimitLog, claim => $"the claim {claim}"), timeout)
                : null,
            ClaimFile = claimFile,
        };
        if (authentication?.Tls.Certificate is { } certificate)
        {
            certificate.Warn = problem => LimitLog.WarnOf(nameof(certificate), problem);
            blueprint.Stopped.Register(certificate.Dispose);
        }

        return blueprint;
    }

    private void StopAtShutdown(HyperTokenPeer peer, StopPhase phase)
    {
        _drainTask.Add(peer, peer.Stop.DrainAtShutdownAsync, peer.Stopped);
        var task = phase == StopPhase.OfPeers ? _peerStopTask : _memberStopTask;
        task.Add(peer, () => peer.Stop.StopAtShutdownAsync(phase), peer.Stopped);
    }

    private IEnumerable<string> LinkedAddressesOf(PeerId peer) => InProcessNetwork.TryFind(peer, out var endpoint)
        ? endpoint.OpenConnections.OfType<StreamLink>().Select(link => link.KnownRemote?.Address).OfType<string>()
        : [];

    private async Task<IActorRef> StartActorAsync(PeerBlueprint blueprint, MessagingProtocol messaging)
    {
        var log = messaging.Log;
        try
        {
            if (log.HasFile)
                await Task.Run(() => log.OpenFile(messaging.Node)).ConfigureAwait(false);

            return await Guardian.Ask<IActorRef>(new HyperTokenGuardian.StartPeer(blueprint), blueprint.Settings.AskTimeout)
                .ConfigureAwait(false);
        }
        catch
        {
            log.CloseFile();
            throw;
        }
    }

    /// <summary>Returns the peer's file of claims, or null if it uses none.</summary>
    private async Task<ClaimFile?> OpenClaimFileAsync(Contact self, HyperTokenSettings settings, PeerOptions options)
    {
        // A peer that nobody can dial stays a leaf, and leaves keep no claims.
        if (settings.ClaimsFile is not { } path || !self.IsDialable)
            return null;
        if (options.Id is null && options.Keys is null)
            LimitLog.WarnOf(
                nameof(settings.ClaimsFile),
                $"A peer keeps claims in {path}, but has a new id after each start, and so will not find them. Give it a key.");

        return await ClaimFiles.OpenAsync(path).ConfigureAwait(false);
    }

    /// <summary>Returns the application's peer that has a key, and so can link over a network; null if none runs.</summary>
    /// <exception cref="InvalidOperationException">Several such peers are running.</exception>
    internal HyperTokenPeer? FindPeer()
    {
        var reachable = RunningPeers.Where(peer => peer is { Keys: not null, IsAuxiliary: false }).ToArray();
        return reachable.Length < 2 ? reachable.FirstOrDefault()
            : throw new InvalidOperationException(
                $"{System.Name} runs {reachable.Length} peers, so the web application has to name the one it serves: "
                + "MapHyperTokenOverlay, MapHyperTokenRelay.");
    }

    /// <summary>Adjusts the settings to where a peer runs.</summary>
    private HyperTokenSettings SettingsOf(Contact self, HyperTokenSettings settings, PeerOptions options, AnnouncedTopics announced)
    {
        var advertisesClusterAddress = options.Cluster?.Self == self.Address;
        var isInClosedCluster = advertisesClusterAddress && settings.Peer.Signatures == SignaturePolicy.On && !settings.AdmitsOtherMachines;
        var listensOnNetwork = UrlDialler.CanDial(self.Address);
        var isPrivate = TopicsHandle.IsPrivateNetwork(self, settings);
        return settings with
        {
            Link = settings.Link with
            {
                IsInClosedCluster = isInClosedCluster,
                HasOnlyClusterAddress = advertisesClusterAddress,
                ProtocolAbilities = options.Cluster is not null && isPrivate ? MessagingWire.DurableProxy : LinkAbilities.None,
                Announce = announced.ForHello,
            },
            Log = settings.Log with
            {
                DrainTimeout = DrainPhase.HandlerTimeFor(settings.Log.WantedDrainTimeout, settings, System, LimitLog),
                DurableTopics = options.Cluster is { IsSingleProcess: true }
                    ? [.. settings.Log.DurableTopics.Select(topic => topic.ForSingleProcess())]
                    : settings.Log.DurableTopics,
            },
            Publish = options.Cluster is null
                ? settings.Publish
                : settings.Publish.ForCluster(settings.Link.QueueFrames, settings.Link.QueueBytes),
            Peer = settings.Peer.For(self) with
            {
                KnowsWhoIsLeft = self.Address == Contact.InProcessAddress || options.Cluster is not null,
                DelaysAcks = options.DelaysAcks && AckPolicy.AllowsDelay(settings.Publish),
                Claims = settings.Peer.Claims with { SharesByAddress = !isPrivate },
                HasPlainLinks = !settings.Link.IsEncrypted,
                StoresBroadcasts = settings.Log.Path is not null,
                IsInClosedCluster = isInClosedCluster,
                ChecksReachability = (listensOnNetwork || !self.IsDialable) && settings.Link.ChecksReachability,
                MayLoseFrames = (listensOnNetwork || !self.IsDialable) && options.Cluster is null,
                LocalAddress = options.LearnsAddress && CanLearn(self.Address) ? self.Address : null,
                MaxCostlyLinks = listensOnNetwork ? settings.MaxLinks : 0,
            },
        };
    }

    /// <summary>A certificate, a name or a cluster's address would not fit another IP address, and no outsider reaches loopback.</summary>
    private static bool CanLearn(string address) =>
        address.StartsWith("ws://", StringComparison.Ordinal) && !address.Contains('#')
        && AddressNetwork.IpOf(address) is { } ip && !IPAddress.IsLoopback(ip);

    /// <summary>
    /// Returns the features that the peer advertises. A peer that does not sign must not advertise signatures, or other peers would reject
    /// its messages.
    /// </summary>
    private static PlanSet AbilitiesOf(HyperTokenSettings settings) =>
        settings.Peer.Signatures == SignaturePolicy.Off ? PlanSet.All & ~PlanSet.Signatures : PlanSet.All;

    private static IReadOnlyList<IDialler> Diallers(PeerOptions options, PeerAuthentication? authentication, LinkSettings settings)
    {
        if (authentication is null)
            return [];

        var urls = new UrlDialler(authentication, settings);
        return options.Dialler?.Invoke(authentication, settings) is { } other ? [other, urls] : [urls];
    }

    /// <summary>Returns a random id. The key from which it is derived is discarded.</summary>
    internal static PeerId NewId()
    {
        using var key = KeyPair.Generate();
        return key.Id;
    }
}
