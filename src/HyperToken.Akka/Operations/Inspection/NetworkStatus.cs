using System.ComponentModel;
using System.Reflection;
using Akka.Actor;
using HyperToken.Actors;
using HyperToken.Common;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Topics;
using HyperToken.Operations;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Peers;
using HyperToken.TopicHosts;

namespace HyperToken.Inspection;

/// <summary>
/// Shows the whole network from one peer: it asks all others over the overlay, or some of them in a large network. Every peer with a
/// <see cref="NetworkStatus"/> answers. Any thread may use it.
/// </summary>
/// <example><code>
/// var status = await NetworkStatus.StartAsync(peer, "shop-1");
/// var network = await status.AskAsync();
/// Console.WriteLine($"{network.Peers} peers");
/// </code></example>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NetworkStatus
{
    /// <inheritdoc cref="StatusQuestion.MaxAnswers"/>
    public const int MaxAnswers = StatusQuestion.MaxAnswers;

    internal static readonly string Version =
        typeof(NetworkStatus).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    /// <summary>How many of the peers that last requested this peer's status get a goodbye.</summary>
    private const int MaxRequesters = 8;

    /// <summary>The time-out for <see cref="SayGoodbyeAsync"/>. It expires only if a receiver is unreachable.</summary>
    private static readonly TimeSpan GoodbyeTimeout = TimeSpan.FromMilliseconds(500);

    private readonly HyperTokenPeer _peer;
    private readonly SharedResult<NetworkView> _network;
    private readonly MissingPeers _missing = new();
    private readonly Lock _missingLock = new();
    private readonly PeerClock _clock = new();
    private volatile PeerId[] _requesters = [];
    private string? _name;
    private IActorRef _actor = ActorRefs.Nobody;

    private NetworkStatus(HyperTokenPeer peer, string? name)
    {
        _peer = peer;
        _name = name;
        _network = new SharedResult<NetworkView>(AskAllAsync);
        Tracer = new BroadcastTracer(peer, this);
    }

    internal BroadcastTracer Tracer { get; }

    /// <summary>Describes the peer's cluster for its admin endpoint. Null outside a cluster.</summary>
    internal IInspectionQuery? ClusterQuery { get; set; }

    /// <summary>The name of this process.</summary>
    internal string Name => _name ?? Environment.MachineName;

    /// <summary>How long a status request waits for the count of the peers that it has reached.</summary>
    internal TimeSpan CountTimeout { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>How long it then waits for their responses.</summary>
    internal TimeSpan ResponseTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Starts to exchange status requests with other peers, until the peer stops. Further calls return the same instance.
    /// </summary>
    /// <param name="peer">The peer.</param>
    /// <param name="name">A display name for this process; by default the machine's name.</param>
    public static async Task<NetworkStatus> StartAsync(HyperTokenPeer peer, string? name = null)
    {
        ArgumentNullException.ThrowIfNull(peer);
        if (Of(peer) is { } running)
        {
            // An admin endpoint may have started it without a name.
            running._name ??= name;
            return running;
        }

        if (peer.Stopped.IsCancellationRequested)
            throw peer.Requester.StoppedException();

        var status = new NetworkStatus(peer, name);
        var props = Props.Create<StatusActor>(peer, (Func<Task<NodeStatus>>)status.DescribeAsync, (Action<IPeerEvent>)status.OnPeerEvent)
            .WithDeploy(Deploy.Local);
        status._actor = await peer.StartProtocolActorAsync(props, "status").ConfigureAwait(false);

        // A trace has to be recorded before the actor hears of it.
        HopRecorder.Of(peer);
        peer.Protocols.Attach(new StatusProtocol(status, status._actor));
        return status;
    }

    /// <summary>Requests the status of the network's peers. The result is cached for a second.</summary>
    /// <exception cref="PeerUnavailableException">The peer has stopped.</exception>
    public Task<NetworkView> AskAsync(CancellationToken stop = default) => _network.GetAsync(stop);

    /// <summary>Returns the status of a peer, or null if it was not started.</summary>
    internal static NetworkStatus? Of(HyperTokenPeer peer) => peer.Protocols.Find<StatusProtocol>().LastOrDefault()?.Status;

    internal StatusResponses<T> CollectResponses<T>(StatusQuestion question, Func<EnvelopeBody, T?> read, int maxExpected = MaxAnswers)
        where T : class => new(_actor, question, read, maxExpected);

    /// <summary>Asks one peer for the name of its process. Returns null if it does not respond.</summary>
    internal async Task<string?> AskNameAsync(PeerId other, TimeSpan timeout)
    {
        var question = new StatusQuestion((ulong)Random.Shared.NextInt64(), Share: 1);
        using var responses = CollectResponses(question, message => message.Origin == other ? NodeStatus.TryRead(message, out _) : null);
        await _peer.SendAsync(other, StatusQuestion.MessageType, question.ToPayload()).ConfigureAwait(false);
        return await responses.WaitForAsync(count: 1, timeout).ConfigureAwait(false) is [var response] ? response.Content.Name : null;
    }

    /// <summary>Broadcasts a request, and counts the peers that it reaches.</summary>
    internal Task<ReachKnown> BroadcastAndCountAsync(byte[] request) =>
        _peer.BroadcastAcknowledgedAsync(StatusQuestion.MessageType, request, _peer.Sender.CapReachTimeout(CountTimeout));

    /// <summary>Remembers a peer that has requested this status, for <see cref="SayGoodbyeAsync"/>. Only the actor calls it.</summary>
    internal void OnStatusRequested(PeerId requester) =>
        _requesters = [requester, .. _requesters.Where(other => other != requester).Take(MaxRequesters - 1)];

    /// <summary>Tells those who watch the network that the peer stops on purpose. Otherwise only its neighbours would know.</summary>
    internal async Task SayGoodbyeAsync() =>
        await Task.WhenAll(
            _requesters.Select(Task (requester) => _peer.SendAsync(requester, StatusQuestion.MessageType, NodeStatus.GoodbyePayload)))
            .WaitAsync(GoodbyeTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <inheritdoc cref="MissingPeers.Vanished"/>
    internal MissingPeer[] Vanished()
    {
        lock (_missingLock)
            return [.. _missing.Vanished(_clock.Now)];
    }

    private async Task<NetworkView> AskAllAsync()
    {
        var report = await _peer.InspectAsync().ConfigureAwait(false);
        var question = StatusQuestion.To((ulong)Random.Shared.NextInt64(), report.EstimatedPeers);
        using var responses = CollectResponses(question, message => NodeStatus.TryRead(message, out _));
        var reach = await BroadcastAndCountAsync(question.ToPayload()).ConfigureAwait(false);
        var inTime = await responses.WaitForAsync(reach, ResponseTimeout).ConfigureAwait(false);
        var others = Math.Max(reach.Reached, inTime.Length);

        var nodes = inTime.Select(answer => NodeView.Of(answer.From, answer.Content, answer.AfterMs));
        var isSample = question.Share < 1;
        var answers = inTime.ToDictionary(answer => answer.From, answer => answer.Content);
        var (missing, left) = isSample ? ([], []) : UpdateMissing(answers, report);
        var isolationReason = others == 0 ? _peer.LifeCycle.Find(ConditionSource.Bootstrap)?.Text : null;
        var own = await DescribeAsync().ConfigureAwait(false);
        NodeStatus[] statuses = [own, .. inTime.Select(answer => answer.Content)];
        var self = NodeView.Of(_peer.Id, own, answerMs: 0);
        var isWhole = reach.IsComplete && missing.Length == 0 && isolationReason is null;
        return new NetworkView(
            _peer.Id.ToString(), others + 1, isWhole, isSample,
            [self, .. nodes.OrderBy(node => node.Name, StringComparer.Ordinal).ThenBy(node => node.Id, StringComparer.Ordinal)],
            missing)
        {
            IsCounted = reach.IsComplete,
            WhyAlone = isolationReason,
            Left = left,
            Region = report.Region,
            DurableTopics = DurableTopicView.Merge(statuses.Select(status => (status.Name, status.DurableTopics))),
            WithoutSubscriber = TopicWithoutSubscriber.Merge(statuses, isWhole, haveAllAnswered: inTime.Length == others),
            Stop = StopAdvice.Of(new Dictionary<PeerId, NodeStatus>(answers) { [_peer.Id] = own }, isSample),
        };
    }

    /// <summary>Records who has answered. Returns the peers that are silent, and those that have shut down gracefully.</summary>
    private (MissingNode[] Missing, MissingNode[] Left) UpdateMissing(Dictionary<PeerId, NodeStatus> answers, PeerReport report)
    {
        lock (_missingLock)
        {
            return (
                [.. _missing.Find(answers, report.Links, _clock.Now).Select(ViewOf)],
                [.. _missing.Departed(_clock.Now).Where(gone => !answers.ContainsKey(gone.Id)).Select(ViewOf)]);
        }

        static MissingNode ViewOf(MissingPeer gone) => new(gone.Id.ToString(), gone.Name, Math.Round(gone.Silence.TotalSeconds, 1));
    }

    private void OnPeerEvent(IPeerEvent peerEvent)
    {
        lock (_missingLock)
        {
            switch (peerEvent)
            {
                case MembershipChanged { Change: MembershipChange.LinkOpened } linked:
                    _missing.Linked(linked.Contact);
                    break;
                case MembershipChanged { Change: MembershipChange.ContactAdded } met:
                    _missing.Met(met.Contact);
                    break;
                case MembershipChanged { Change: MembershipChange.ContactEvicted } evicted:
                    _missing.Lost(evicted.Contact, _clock.Now);
                    break;
                case LinkBroken broken:
                    _missing.Lost(broken.Contact, _clock.Now);
                    break;
                case NeighbourLeft left:
                    _missing.Left(left.Contact, _clock.Now);
                    break;

                // The status actor passes on no message but a goodbye.
                case MessageReceived goodbye:
                    _missing.Left(goodbye.Body.Origin, _clock.Now);
                    break;
            }
        }
    }

    private async Task<NodeStatus> DescribeAsync()
    {
        var report = await _peer.InspectAsync().ConfigureAwait(false);
        var listeners = await _peer.Messaging.ListOwnListenersAsync().ConfigureAwait(false);
        var unread = await _peer.Messaging.ListUnreadTopicsAsync().ConfigureAwait(false);
        var topics = listeners.Where(each => each.Registration.Kind != RegistrationKind.Actor)
            .AggregateBy(each => TopicOrPattern.ToDisplayName(each.Registration.Name), 0, (sum, each) => sum + each.Count)
            .OrderByDescending(topic => topic.Value).ToArray();
        var counters = report.Counters;
        var validator = report.Validation.HasValidator ? ValidatorCounts.Of(counters) : null;
        var relay = report.Sections.OfType<IRelaySection>().LastOrDefault();
        return new NodeStatus(Name, Version, report.Role is { } role ? ViewFormat.Of(role.Snapshot.Role) : ViewFormat.Of(report.Self.Mode))
        {
            IsRelay = relay is not null,
            Uptime = report.Uptime,
            Clients = relay?.Clients ?? 0,
            Links = report.Links.Count,
            Contacts = report.Table.Count,
            EstimatedPeers = report.EstimatedPeers,
            Published = counters.Published,
            Delivered = counters.PayloadsReceived - counters.Duplicates,
            Housekeeping = counters.HousekeepingDelivered,
            Payloads = counters.PayloadsReceived,
            Repaired = counters.Repaired,
            Dropped = report.Traffic.Dropped,
            BytesOut = report.Traffic.BytesOut,
            MemoryMiB = (int)(Environment.WorkingSet >> 20),
            Linked = [.. report.Links.Take(NodeStatus.MaxLinked).Select(link => link.Id.Prefix)],
            LinksByEncryption = [.. report.LinkReports.Select(link => link.Medium?.Encryption).OfType<string>().CountBy(kind => kind)],
            Subscriptions = [.. report.Log.Subscriptions.OrderByDescending(each => each.IsStuck || each.OldestFailure is not null)],
            SubscriptionCount = report.Log.Subscriptions.Count,
            Unattended = report.Log.Unattended,
            UnattendedCount = report.Log.Unattended.Count,
            Topics = [.. topics.Take(NodeStatus.MaxTopics)],
            TopicCount = topics.Length,
            PublishedByTopic = _peer.Messaging.ListPublishCounts(),
            Unread = unread,
            DurableTopics = report.Log.DurableTopics,
            LifeCycle = report.LifeCycle,
            Validation = ValidationStatus.Of(validator, report.Validation.Bans),
            Channels = CountsOf(ChannelsReport.In(report)),
            Troubles = [.. new EnvironmentHealth(_peer, report).Problems()],
            Advice = _peer.Cluster is { } cluster ? [.. cluster.Advise(), .. AdviseOnGroups(listeners)] : [],
            SecretFingerprints = [.. _peer.Connections.Admission?.Secret?.Fingerprints ?? []],
        };
    }

    private static ChannelCounts? CountsOf(ChannelsReport channels) => channels is { Joined: [], Carried: 0, Kept: 0 }
        ? null
        : new ChannelCounts(channels.Joined.Count, channels.Carried, channels.Kept, channels.Bytes);

    private IEnumerable<string> AdviseOnGroups(ListenerInfo[] listeners) => listeners
        .Where(each => each.Registration.Kind == RegistrationKind.Member)
        .Select(each => (Group: each.Registration.Label, Topic: TopicOrPattern.ToDisplayName(each.Registration.Name)))
        .Where(each => !_peer.Settings.Log.DurableTopics.Any(durable => durable.Covers(each.Topic)))
        .Select(each => $"Group '{each.Group}' reads '{each.Topic}', which is not durable, so a crash or a long backlog can lose "
            + "messages. Add it to hypertoken.topics.durable.");
}
