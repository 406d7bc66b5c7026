using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Loss;
using HyperToken.Overlay.Peer.Channels;
using HyperToken.Overlay.Reachability;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Creates and connects a peer's features, and caches their earliest deadline. A new feature needs a property like <see cref="Claims"/>
/// and a line in <see cref="FeatureOf"/>. It also needs a line in <see cref="IsRelevant"/> if it uses a signal that is filtered out there.
/// </summary>
internal sealed class PeerFeatures
{
    private readonly PeerNeighbours _neighbours;
    private readonly MessageSigner? _signer;
    private readonly PeerSettings _settings;
    private readonly LookupStarter _lookups;
    private readonly SeenCache _seen;
    private readonly RandomSource _random;
    private readonly Func<ChannelExchange> _createChannels;

    // These start on first use, because most simulated peers never need them.
    private ChunkSender? _directSender;
    private RequestExchange? _requests;
    private ClaimExchange? _claims;
    private Witness? _witness;
    private LossMeter? _lossMeter;

    private IPeerFeature[] _features;
    private ClaimHosting _claimHosting = ClaimHosting.None;

    // The cached deadline, or null if it may have changed. Pings and lookups, the bulk of a quiet network's frames, leave it valid.
    private Instant? _deadline;
    private Instant _latestTurn;

    public PeerFeatures(
        Contact self,
        PeerSettings settings,
        ulong incarnation,
        KeyPair? keys,
        MessageAuthentication authentication,
        PeerNeighbours neighbours,
        LookupStarter lookups,
        MessageMemory memory,
        SeenCache seen,
        RandomSource random,
        PeerScratch scratch)
    {
        Self = self;
        _settings = settings;
        _neighbours = neighbours;
        _lookups = lookups;
        _seen = seen;
        _random = random;
        _signer = authentication.Signer;
        AbsentKeepers = new AbsentKeepers(self.Id);

        var counters = lookups.Counters;
        var messages = new MessageFactory(self.Id, incarnation, settings.Broadcast);
        Strategy = new ActiveStrategy(settings, counters, lookups);
        Network = new BroadcastScope(settings, messages, authentication, neighbours, Strategy, memory, random, scratch, OnClaimConflict);
        Records = new RecordExchange(self.Id, settings, incarnation, keys, random, lookups, counters, OnLeafLocated)
        {
            Verifier = authentication.Verifier,
        };
        DirectRouter = new DirectRouter(self.Id, settings, seen, counters)
        {
            Signer = _signer,
            Signatures = authentication.Signatures,
            Records = Records,
            Keys = keys,
            Messages = messages,
        };
        _features = [Network, DirectRouter, Records];
        _createChannels = () => new ChannelExchange(
            settings,
            incarnation,
            () => Self,
            Broadcasts,
            authentication,
            new RoutedFrames(DirectRouter, messages, authentication.Verifier, () => Self),
            random,
            counters,
            scratch);
        if (settings.ChecksReachability && self.IsDialable)
        {
            var address = new OwnAddress(self.Address, settings.LocalAddress);
            Reachability = Start(new ReachabilityCheck(address, random)
            {
                MayBecomeLeaf = !settings.Supernode.IsPermanent,
                CurrentStrategy = () => Strategy.Current,
            });
        }

        // Extra copies would cross regions, whose traffic costs money.
        if (settings is { MayLoseFrames: true, Broadcast.Tree.ConfiguredExtraCopies: null } && !neighbours.Region.IsSet)
            _lossMeter = Start(new LossMeter(memory, random));

        if (settings.MaxCostlyLinks > 0)
        {
            neighbours.TreeLinks = Start(
                new TreeLinks(
                    settings.MaxCostlyLinks, settings.Broadcast.Tree, Broadcasts.Timeouts, Broadcasts.Scores, scratch.Subtrees, random));
        }
    }

    /// <summary>The peer's latest contact record.</summary>
    public Contact Self { get; set; }

    /// <summary>The broadcasts for the whole network.</summary>
    public BroadcastScope Network { get; }

    public BroadcastRouter Broadcasts => Network.Router;

    public RepairExchange Repair => Network.Repair;

    public DirectRouter DirectRouter { get; }

    public RecordExchange Records { get; }

    /// <summary>Null if the peer has no address, or does not check it.</summary>
    public ReachabilityCheck? Reachability { get; }

    /// <summary>Null unless the host has reported its <see cref="Machine"/>.</summary>
    public DialFilter? DialFilter { get; private set; }

    public ActiveStrategy Strategy { get; }

    public BroadcastOutbox Outbox => Network.Outbox;

    public ChannelExchange Channels => ChannelsIfStarted ?? StartChannels();

    /// <summary>The same as <see cref="Channels"/>, but null before its first use.</summary>
    public ChannelExchange? ChannelsIfStarted { get; private set; }

    public ChunkSender DirectSender => _directSender ??= Start(new ChunkSender(_settings.Broadcast, DirectRouter, Records));

    public RequestExchange Requests =>
        _requests ??= Start(new RequestExchange(_settings, Outbox.Messages, DirectSender, _lookups.Counters));

    /// <summary>It must not start on first use, because keepers may have vanished before the first claim.</summary>
    public AbsentKeepers AbsentKeepers { get; }

    public ClaimExchange Claims => _claims ??= Start(
        new ClaimExchange(Self, _settings.Claims, _claimHosting, AbsentKeepers, _lookups, BroadcastClaimConflict)
        {
            TimeOrigin = TimeOrigin,
        });

    /// <summary>The same as <see cref="Claims"/>, but null before its first use.</summary>
    public ClaimExchange? ClaimsIfStarted => _claims;

    /// <summary>The number of keys for which this peer keeps claims.</summary>
    public int ClaimKeysKept => (int)(_claims?.Store.Keys ?? 0);

    /// <summary>The number of messages that wait for the validator.</summary>
    public int HeldBackCount => (Network.Filter?.Count ?? 0) + (DirectRouter.Filter?.Count ?? 0);

    /// <inheritdoc cref="PeerComponent.TimeOrigin"/>
    public DateTimeOffset TimeOrigin
    {
        get;
        set
        {
            field = value;
            if (_claims is not null)
            {
                _claims.TimeOrigin = value;
                _deadline = null;
            }
        }
    } = DateTimeOffset.UnixEpoch;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _deadline ??= EarliestDeadline();

    /// <summary>Begins a <see cref="Turn"/> that may move the features' deadlines, and invalidates the cached one.</summary>
    public Turn BeginTurn(Instant now, IPeerOutput output)
    {
        _deadline = null;
        return BeginTurnKeepingDeadline(now, output);
    }

    /// <summary>
    /// Begins a turn without invalidating the cached deadline. The turn's output holds back this peer's messages until they are signed.
    /// </summary>
    public Turn BeginTurnKeepingDeadline(Instant now, IPeerOutput output)
    {
        _latestTurn = now;
        return new Turn(_neighbours, now, _signer?.WrapOutput(output) ?? output);
    }

    /// <summary>Returns the feature that handles a frame, or null. The first frame about claims starts <see cref="Claims"/>.</summary>
    public IPeerFeature? FeatureOf(Frame frame) => frame switch
    {
        _ when BroadcastScope.Handles(frame) => Network,
        ChannelFrame => Channels,
        RouteFrame or RouteResultFrame => DirectRouter,
        StoreFrame or StoreReplyFrame or FindRecordFrame or FindRecordReplyFrame => Records,
        KeepClaimFrame or FindClaimsFrame or KeptClaimsFrame or ClaimDigestFrame or CompareClaimsFrame or ClaimRangesFrame => Claims,
        DialBackFrame => _witness ??= Start(new Witness(_settings.ChecksReachability, _lookups.Counters) { Filter = DialFilter }),
        DialBackResultFrame => Reachability,
        LossProbeFrame => _lossMeter ??= Start(new LossMeter(memory: null, _random)),
        _ => null,
    };

    /// <inheritdoc cref="ClaimExchange.Measure"/>
    public Holding MeasureClaims() => _claims?.Measure(_neighbours) ?? new Holding(KeptKind.Claims);

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        if (!IsRelevant(signal))
            return;

        _deadline = null;
        AbsentKeepers.OnSignal(signal, turn.Now);
        if (signal is SendFailed { Frame: { } frame } failed)
            FeatureOf(frame)?.OnSendFailed(failed.Contact, frame, turn);
        if (signal is RequestPartArrived or SendCompleted)
        {
            Requests.OnSignal(signal, turn);
            return;
        }

        if (signal is ChannelInput)
        {
            Channels.OnSignal(signal, turn);
            return;
        }

        if (signal is MachineChanged)
            DialFilter ??= Start(new DialFilter(_lookups.Counters));

        // A new supernode often replaces a crashed one, on which the other keepers may still rely to tell it of its claims.
        if (signal is MeshEntered)
            Claims.CatchUp(turn);

        foreach (var feature in _features)
            feature.OnSignal(signal, turn);
    }

    public void Advance(Turn turn)
    {
        if (_deadline > turn.Now)
            return;

        _deadline = null;
        _signer?.Advance(turn.Now, turn.Output);
        foreach (var feature in _features)
            feature.Advance(turn);
    }

    /// <summary>A keeper with a file starts at once, because a large file takes seconds to read.</summary>
    public void HostClaims(ClaimHosting hosting)
    {
        _claimHosting = hosting;
        if (hosting.Store is { Table.IsOnDisk: true })
            _ = Claims;
    }

    /// <inheritdoc cref="HostCommand.UseValidator"/>
    public void UseValidator()
    {
        Network.StartFilter().HasValidator = true;
        DirectRouter.Filter ??= Start(new DirectFilter(_settings.Broadcast, _seen, _lookups.Counters));
    }

    /// <inheritdoc cref="LocatePublisher.OnNetworksMerging"/>
    public void OnNetworksMerging(Instant now)
    {
        _deadline = null;
        Records.OnNetworksMerging(now);
    }

    private ChannelExchange StartChannels()
    {
        ChannelsIfStarted = Start(_createChannels());
        _neighbours.ChannelLinks = ChannelsIfStarted.Links;
        return ChannelsIfStarted;
    }

    private void OnLeafLocated(LocateResult located, Turn turn)
    {
        turn.Signal(new LeafLocated(located));
        DirectRouter.OnLeafLocated(located, turn);
        _directSender?.OnLeafLocated(located, turn);
    }

    private void OnClaimConflict(EnvelopeBody broadcast, Turn turn) => Claims.OnConflict(broadcast, turn);

    private void BroadcastClaimConflict(byte[] payload, Turn turn)
    {
        if (payload.Length > _settings.Broadcast.MaxPayloadBytes)
        {
            _lookups.Counters.ClaimConflictsUntold++;
            return;
        }

        Outbox.SendAlone(ClaimConflict.MessageType, payload, BeginTurn(turn.Now, turn.Output));
    }

    private TFeature Start<TFeature>(TFeature feature)
        where TFeature : IPeerFeature
    {
        _features = [.. _features, feature];
        return feature;
    }

    /// <summary>
    /// Filters out the signals that joining raises by the hundred, so that the cached deadline stays valid. Only some features need the
    /// signals about new links.
    /// </summary>
    private bool IsRelevant(PeerSignal signal) => signal switch
    {
        SnapshotPublished or TableSettled or LookupCompleted { Purpose: LookupPurpose.Maintenance } => false,
        SendCompleted => _requests is not null,
        LinkOpened => _claims is not null || Reachability is not null || DialFilter is not null || ChannelsIfStarted is not null,
        _ => true,
    };

    private Instant EarliestDeadline()
    {
        var earliest = _signer?.NextDeadline ?? Instant.Never;
        foreach (var feature in _features)
            earliest = Instant.Min(earliest, feature.NextDeadline);

        // A simulation takes the deadline for the time of the next turn, so what is overdue must not turn its clock back.
        return Instant.Max(earliest, _latestTurn);
    }
}
