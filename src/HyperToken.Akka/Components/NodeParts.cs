using Akka.Actor;
using HyperToken.Links;
using HyperToken.Log;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Parts;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wire.Messages;
using HyperToken.Peers;
using HyperToken.Topics;

namespace HyperToken.Components;

/// <summary>
/// Connects the peer's actor to the node's two other parts, the log and the topics, each of which has its own actor. Each part starts on
/// first use, so it costs nothing in peers that do not need it; a log with a file starts with the peer, and with durable topics both do.
/// Only the peer's actor uses this class, which outlives that actor's crashes.
/// </summary>
internal sealed class NodeParts
{
    private readonly HyperTokenExtension _extension;
    private readonly LogHandle _log;
    private readonly SignalOutbox _outbox = new();
    private readonly Dictionary<PeerId, ILink> _announcedLinks = [];
    private PeerBlueprint _blueprint = null!;
    private IActorRef _self = ActorRefs.Nobody;
    private LinkBook _links = null!;
    private Action _onLogStarted = null!;
    private ClusterMembersChanged? _members;
    private List<EnvelopeBody>? _receivedBroadcasts;
    private TopicCounters _topicCounters = new();
    private bool _isJoining;

    public NodeParts(HyperTokenExtension extension, LogHandle log) => (_extension, _log) = (extension, log);

    /// <summary>Null until the log has started.</summary>
    public PeerLog? Log { get; private set; }

    public TopicReport TopicReport => new(_topicCounters, Topics?.Reader.UnreadableByType ?? [])
    {
        LongMailboxes = Topics?.SlowSubscribers.MailboxLengths ?? [],
        DroppedBySlowSubscribers = Topics?.SlowSubscribers.Dropped ?? 0,
    };

    private TopicsHandle? Topics => _blueprint.Memory.Topics;

    /// <summary>Connects the parts to a new incarnation of the peer's actor, and reports the links that a crash has closed.</summary>
    public void OnPeerStarted(PeerBlueprint blueprint, IActorRef self, LinkBook links, Action onLogStarted)
    {
        (_blueprint, _self, _links, _onLogStarted) = (blueprint, self, links, onLogStarted);
        foreach (var id in _announcedLinks.Keys.ToArray())
            OnLinkChanged(id);

        // The topics come first, so that they miss none of the log's signals.
        if (_log.HasDurableTopics)
            StartTopics();
        if (_log.HasFile || _log.HasDurableTopics)
            StartLog();

        _outbox.Flush();
    }

    /// <summary>Fails the publishers that wait for their messages to reach a log file, because these may never be sent.</summary>
    public void OnPeerCrashed(Exception cause)
    {
        Flush(recipientCount: 0);
        _outbox.Signal(new PeerCrashed(cause));
        _outbox.Flush();
    }

    /// <summary>Notifies the parts that a link has opened or closed, or has replaced another.</summary>
    public void OnLinkChanged(PeerId id)
    {
        if (Log is null && Topics is null)
            return;

        var link = _links.Find(id);
        if (link == _announcedLinks.GetValueOrDefault(id))
            return;

        if (link is not null)
        {
            _outbox.Signal(Describe(_announcedLinks[id] = link));
            return;
        }

        _announcedLinks.Remove(id);
        _outbox.Signal(new NeighbourUnlinked(id));
        if (!_blueprint.Memory.Table.Contains(id))
            _outbox.Signal(new NeighbourGone(id));
    }

    public void OnEvicted(PeerId id)
    {
        if (Topics is not null && _links.Find(id) is null)
            _outbox.Signal(new NeighbourGone(id));
    }

    public void OnFrame(ILink link, Frame frame, int bytes)
    {
        if (frame is LogFrame log)
            StartLog().Gateway.OnFrame(link.Remote.Id, log, bytes);
        else if (frame is SessionFrame session && MayCarryPackets(link))
            OnPacket(link.Remote.Id, session.Packet);
    }

    /// <summary>
    /// Passes on a message that the peer delivers. Returns true if it was a <see cref="SessionPacket"/>, which only the topics receive.
    /// </summary>
    public bool OnMessage(EnvelopeBody message)
    {
        if (message.Target is null && Topics is not null)
            (_receivedBroadcasts ??= []).Add(message);
        if (message is not { Target: not null, Type: TopicMessage.MessageType, ClientId: null })
            return false;

        if (ProtobufReader.TryParse(SessionPacket.Parser, message.Payload.Span) is { } packet)
            OnPacket(message.Origin, packet);

        return true;
    }

    /// <summary>Sends a signal to the topics, after the broadcasts that the peer has received so far.</summary>
    public void SendToTopics(NodeSignal signal)
    {
        FlushReceivedBroadcasts();
        _outbox.Signal(signal);
    }

    /// <summary>Carries out a signal of the log, the topics, the cluster or the application.</summary>
    public void Handle(NodeSignal signal, IActorRef sender, Instant now, IPeerOutput peer)
    {
        switch (signal)
        {
            // A peer of an earlier release closes the link when it receives an unknown frame.
            case SendLogFrame send when _links.Find(send.To) is { SupportsLog: true }:
                _links.TrySendReusingEncoding(send.To, send.Frame, now);
                break;
            case Connect connect:
                peer.Signal(new LinkWanted(connect.To));
                break;
            case LogRequest request:
                StartLog().Gateway.Flush();
                _outbox.Signal(new ExternalSignal(request.Request).SignalWithSender(sender));
                break;
            case GetRetainedBroadcasts:
                SendToTopics(new RetainedBroadcastsListed(_blueprint.Memory.Messages.RecentEnvelopes()));
                break;
            case ClusterMembersChanged changed:
                _outbox.Signal(_members = changed);
                break;
            case TopicsReported reported:
                _topicCounters = reported.Counters;
                break;
            default:
                Log?.Handle(signal);
                break;
        }
    }

    /// <summary>Sends both parts the signals that the peer's actor produced while it handled its last message.</summary>
    /// <param name="recipientCount">The number of contacts that got the peer's last pack.</param>
    public void Flush(int recipientCount)
    {
        Log?.Flush(recipientCount);

        // Publications are paused while the peer makes its first attempt to join.
        if (Topics is not null && _isJoining != _blueprint.Memory.Publications.IsPaused)
            _outbox.Signal(new JoiningChanged(_isJoining = !_isJoining));

        SendSignals();
    }

    /// <summary>
    /// Sends the pending signals. Call it before completing a publisher's task, so that the publisher's next request cannot overtake them.
    /// </summary>
    public void SendSignals()
    {
        FlushReceivedBroadcasts();
        _outbox.Flush();
    }

    /// <summary>Tells the log, if it runs, whether the peer drains.</summary>
    public void FollowDrain() => _outbox.Signal(new DrainingChanged(_blueprint.Memory.LifeCycle.IsDraining));

    /// <summary>Gives the log the peer's last broadcasts, and notifies it that the peer is leaving.</summary>
    public void HandOverLog()
    {
        Log?.Gateway.Flush();
        _outbox.Signal(new HandOverLog());
    }

    public void OnPeerLeft() => _outbox.Signal(new PeerLeft());

    /// <summary>Returns the log, and starts it first unless it is running.</summary>
    public PeerLog StartLog()
    {
        if (Log is not null)
            return Log;

        Introduce(NodePart.Log, _log.Start(_self, Topics?.Actor), other: NodePart.Topics);
        if (_blueprint.Memory.LifeCycle.IsDraining)
            FollowDrain();

        _onLogStarted();
        return Log = new PeerLog(_log, _blueprint, _outbox);
    }

    public TopicsHandle StartTopics()
    {
        if (Topics is { } started)
            return started;

        var topics = TopicHost.Start(_extension, _blueprint.Self, _blueprint.Settings, _log, _self, _blueprint.Memory.Publications);
        Introduce(NodePart.Topics, topics.Actor, other: NodePart.Log);
        return _blueprint.Memory.Topics = topics;
    }

    /// <summary>Sends the current state to a part that has just started.</summary>
    private void Introduce(NodePart part, IActorRef actor, NodePart other)
    {
        _outbox.AddPart(part, actor);
        _outbox.Signal(new PartStarted(part, actor), other);
        if (_outbox.ActorOf(other) is var running && !running.IsNobody())
            _outbox.Signal(new PartStarted(other, running), part);
        if (_members is not null)
            _outbox.Signal(_members, part);

        foreach (var link in _links.Select(contact => _links.Find(contact.Id)).OfType<ILink>())
            _outbox.Signal(Describe(_announcedLinks[link.Remote.Id] = link), part);

        // The other part must know the new part's actor before it receives a request from there.
        _outbox.Flush();
    }

    /// <summary>
    /// Passes a packet to the topics. In a private network the first packet starts them: even a peer that uses no topics must report
    /// whether it has a log file, and whether any of its neighbours runs an earlier release.
    /// </summary>
    private void OnPacket(PeerId from, SessionPacket packet)
    {
        if (Topics is null && TopicsHandle.IsPrivateNetwork(_blueprint.Self, _blueprint.Settings))
            StartTopics();

        _outbox.Signal(new PacketArrived(from, packet));
    }

    private void FlushReceivedBroadcasts()
    {
        if (_receivedBroadcasts is not null)
            _outbox.Signal(new BroadcastsReceived(_receivedBroadcasts));

        _receivedBroadcasts = null;
    }

    private NeighbourLinked Describe(ILink link) =>
        new(link.Remote, link.Trust == LinkTrust.Cluster ? _log.Cluster?.NodeIn(link.Remote.Address) : null, link.Abilities)
        {
            Link = new HostHandle(link.SupportsSessions && MayCarryPackets(link) ? link : null),
        };

    /// <summary>
    /// Whether topic packets may use a link. They are not signed, so the link must be tamper-proof unless signatures are off.
    /// </summary>
    private bool MayCarryPackets(ILink link) =>
        link.Trust != LinkTrust.None || link is InProcessLink or StreamLink { IsInProcess: true }
        || _blueprint.Settings.Peer.Signatures == SignaturePolicy.Off;
}
