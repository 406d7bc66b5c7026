using Akka.Streams;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.FanOut;
using HyperToken.LifeCycle;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Runtime;
using HyperToken.Storage;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>The parts of a peer that outlive its actors. Only the classes that assemble a peer take all of them.</summary>
internal sealed class PeerBlueprint
{
    private readonly CancellationTokenSource _stopped = new();

    public PeerBlueprint(PeerRuntime runtime, Contact self, KeyPair? keys, HyperTokenSettings settings, ICluster? cluster)
    {
        Runtime = runtime;
        Self = self;
        Keys = keys;
        Settings = settings;
        Cluster = cluster;
        Memory = new PeerMemory(self, settings) { MustStayServer = cluster is not null || settings.ClaimsFile is not null };
        BanFile = BanFile.Of(settings, keys);
        Memory.Bans = PeerBans.Load(BanFile, self.Id, Clock);
        LifeCycle = new PeerLifeCycle(runtime, cluster);
        Publications = new PublishQueue(settings.Publish) { DescribeObstacle = DescribeMissingSupernode };
        Channels = new ChannelProtocol(new ChannelSetup(runtime, self, settings, Subscribers, Publications));
    }

    public PeerRuntime Runtime { get; }

    public PeerClock Clock => Runtime.Clock;

    /// <summary>The contact record with which the peer has started.</summary>
    public Contact Self { get; }

    public KeyPair? Keys { get; }

    public HyperTokenSettings Settings { get; }

    public PeerMemory Memory { get; }

    public PeerLifeCycle LifeCycle { get; }

    public ICluster? Cluster { get; }

    /// <summary>The messages that wait to be broadcast.</summary>
    public PublishQueue Publications { get; }

    public PeerProtocols Protocols { get; } = new();

    /// <summary>The channels that the peer has joined. For the peer's actor alone.</summary>
    public ChannelProtocol Channels { get; }

    /// <summary>The actors that receive the peer's events. For the peer's actor alone.</summary>
    public Subscribers Subscribers { get; } = new();

    public required InProcessNetwork Network { get; init; }

    public required IMaterializer Materializer { get; init; }

    /// <summary>Proves the peer's id on its connections; null if it has no key.</summary>
    public PeerAuthentication? Authentication
    {
        get;
        init
        {
            field = value;
            value?.Admission.IsBanned = IsBanned;
        }
    }

    public IReadOnlyList<IDialler> Diallers { get; init; } = [];

    public ulong RandomSeed { get; init; }

    public IPeerObserver? Observer { get; init; }

    /// <inheritdoc cref="PeerOptions.Disposal"/>
    public Func<Task>? Disposal { get; init; }

    /// <summary>Null if the application has none. So are <see cref="OwnValidation"/> and <see cref="ValidatorLoop"/> then.</summary>
    public ApplicationValidator<EnvelopeBody>? Validator
    {
        get;
        init
        {
            if (value is null)
                return;

            var maxWaiting = Settings.Peer.Broadcast.Validation.MaxWaiting;
            field = value;
            OwnValidation = new OwnValidation(Self.Id, value, maxWaiting, Publications);

            // As many direct messages as broadcasts may wait, and a flood of the one must not push out the other.
            ValidatorLoop = new ValidatorLoop(value, 2 * maxWaiting, Clock, Stopped);
        }
    }

    public OwnValidation? OwnValidation { get; private init; }

    public ValidatorLoop? ValidatorLoop { get; private init; }

    /// <summary>Persists the peer's claims across restarts of the process; null if they are not persisted.</summary>
    public ClaimFile? ClaimFile { get; init; }

    /// <summary>Null if the peer's bans end when it stops.</summary>
    public BanFile? BanFile { get; }

    /// <summary>The claims that the peer keeps. They survive a restart of its actor.</summary>
    public ClaimStore ClaimStore => field ??= new ClaimStore(ClaimFile?.TableOf(Self.Id) ?? new MemoryClaimTable(), Settings.Peer.Claims);

    /// <summary>Null if the application has no validator for claims.</summary>
    public ClaimJudge? ClaimJudge { get; init; }

    public ClaimHosting ClaimHosting => new()
    {
        Store = ClaimStore,
        HasValidator = ClaimJudge is not null,
        IsInThisProcess = id => Network.TryFind(id, out _),
    };

    /// <summary>Cancelled when the peer has stopped permanently, which ends all pending requests.</summary>
    public CancellationToken Stopped => _stopped.Token;

    public TransportSetup TransportSetup => new(Settings, Memory, Network, Diallers, Authentication, RandomSeed);

    public bool IsBanned(PeerId peer) => Memory.Bans is { IsEmpty: false } bans && bans.Contains(peer, Clock.Now);

    public void MarkStopped() => _stopped.Cancel();

    private string? DescribeMissingSupernode() => Memory.Role is { IsLeaf: true, Supernodes.Count: 0 }
        ? "This leaf has no supernode, and keeps at most hypertoken.publish.max-unacknowledged messages, or 16 MiB of large ones."
        : null;
}
