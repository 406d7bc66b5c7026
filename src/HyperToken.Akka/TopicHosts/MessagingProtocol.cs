using Akka.Actor;
using HyperToken.Actors;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.FanOut;
using HyperToken.LifeCycle;
using HyperToken.Messaging;
using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;
using HyperToken.Runtime;
using HyperToken.Transport;

namespace HyperToken.TopicHosts;

/// <summary>
/// Attaches a <see cref="MessagingNode"/> to its peer, and starts the actors of its log and its topics. Beside what the port allows
/// them, other threads may use <see cref="Node"/>, <see cref="Log"/>, <see cref="Topics"/> and <see cref="Mailbox"/>.
/// </summary>
internal sealed class MessagingProtocol : IPeerProtocol, IPeerHost
{
    private readonly PeerRuntime _runtime;
    private readonly HyperTokenSettings _settings;
    private readonly MessageMemory _messages;
    private readonly PublishQueue _publications;
    private readonly PeerLifeCycle _lifeCycle;
    private readonly CommitWaits _commitWaits = new();
    private readonly PeerSide _side;
    private PeerPort _peer = null!;
    private TopicsHandle? _topics;
    private Action? _onHandedOver;

    public MessagingProtocol(
        PeerRuntime runtime, HyperTokenSettings settings, LogHandle log, AnnouncedTopics announced, MessageMemory messages,
        PublishQueue publications, PeerLifeCycle lifeCycle)
    {
        _runtime = runtime;
        _settings = settings;
        _messages = messages;
        _publications = publications;
        _lifeCycle = lifeCycle;
        Log = log;
        Node = new MessagingNode(log.CreateSetup() with { Announced = announced }, this);
        _side = Node.Peer;
    }

    public MessagingNode Node { get; }

    public LogHandle Log { get; }

    /// <summary>Null until the topics have started.</summary>
    public TopicsHandle? Topics => Node.HasTopics ? _topics : null;

    public IMailbox<PeerSide> Mailbox { get; private set; } = null!;

    public IProtocolStop? Stop { get; private set; }

    public bool HoldsPublishing => _side.Gateway?.MayPublish == false;

    public bool HasHandOver => Node.HasLog;

    Instant IPeerHost.Now => _runtime.Clock.Now;

    MessageMemory IPeerHost.Messages => _messages;

    IEnumerable<PeerId> IPeerHost.Linked => _peer.Linked;

    /// <summary>Gives the protocol the means to call its peer from outside, once the peer's actor runs.</summary>
    public void UseRequester(PeerRequester requester) =>
        Stop = new MessagingStop(this, requester, _publications, _settings.AskTimeout, _runtime);

    public void OnPeerStarted(PeerPort peer)
    {
        _peer = peer;
        Mailbox = new ActorMailbox<PeerSide>(peer.Actor);
        _side.OnPeerStarted();
    }

    public FrameError TryDecode(in EncodedFrame bytes, out Frame? frame) => MessagingWire.TryDecode(bytes, out frame);

    public void OnFrame(ILink link, ProtocolFrame frame, int bytes)
    {
        if (frame is LogFrame log)
            _side.OnLogFrame(link.Remote.Id, log, bytes);
        else if (frame is SessionFrame session && MayCarryPackets(link))
            _side.OnPacket(link.Remote.Id, session.Packet);
    }

    public void OnLinkChanged(PeerId neighbour) => _side.OnLinkChanged(neighbour);

    public bool OnDelivered(in DeliveredMessage delivery) => _side.OnMessage(delivery.Message);

    public void OnEvent(IPeerEvent peerEvent)
    {
        if (peerEvent is NeighbourLeft left)
            _side.OnGoodbye(left.Contact.Id);
        else if (peerEvent is DrainChanged)
            _side.SetDraining(_lifeCycle.IsDraining);
    }

    public bool MayAdmit(Publication publication) => !_settings.Peer.StoresBroadcasts;

    public void OnAdmitted(Publication publication)
    {
        if (publication.Token is OwnObject own)
            _topics!.DeliverLocally(own);
    }

    public bool TryDeferReply(Publication publication, EnvelopeBody message)
    {
        if (_side.AwaitCommit(message, publication.RequiredDiskCopies, isBackground: publication.WaitsIndefinitely) is not { } wait)
            return false;

        _commitWaits.Add(wait, publication, message);
        return true;
    }

    /// <summary>
    /// The token is the object for this node's subscribers, or the <see cref="ObjectBroadcast.Receipt"/> if they have it already.
    /// </summary>
    public void OnOwnBroadcast(Publication publication)
    {
        var wasAdmitted = publication.NumberedMessage is not null;
        if (wasAdmitted)
            return;

        if (publication.Token is OwnObject own)
            _side.OnOwnBroadcast(own);
        else if (publication.Token is long receipt)
            _side.OnBroadcastTaken(receipt);

        if (publication is { WaitsIndefinitely: true, Type: TopicMessage.MessageType } && _peer.IsOfflineBacklogFull)
        {
            _runtime.LimitLog.WarnOfLimit(
                "hypertoken.broadcast.repair.max-bytes",
                "this peer reaches no other, and keeps no further messages of selective topics until it does");
        }
    }

    public bool TryHandle(object message, IActorRef sender, Instant now)
    {
        switch (message)
        {
            case Calls<PeerSide> calls:
                calls.RunOn(_side, now);
                return true;
            case StartTopics:
                StartTopicsFor(sender);
                return true;
            default:
                return false;
        }
    }

    public void Flush() => _side.Flush();

    public void EndTurn()
    {
        _commitWaits.EndTurn(_peer.LastRecipientCount);

        // Publications are paused while the peer makes its first attempt to join.
        _side.SetJoining(_publications.IsPaused);
        _side.EndTurn();
    }

    public object Report() => new MessagingReport(
        _side.LogReport,
        new TopicReport(_side.TopicCounters, Topics?.Reader.UnreadableByType ?? [])
        {
            LongMailboxes = Topics?.SlowSubscribers.MailboxLengths ?? [],
            DroppedBySlowSubscribers = Topics?.SlowSubscribers.Dropped ?? 0,
        });

    public void HandOver(Action onHandedOver)
    {
        _onHandedOver = onHandedOver;
        _side.HandOverLog();
    }

    public void OnPeerLeft() => _side.OnPeerLeft();

    public void OnPeerCrashed(Exception cause) => _side.OnPeerCrashed(cause);

    public void OnPeerStopped(string reason) =>
        _commitWaits.FailAll(new PeerUnavailableException($"The message may or may not arrive. {reason}"));

    Neighbour? IPeerHost.Describe(PeerId id)
    {
        if (_peer.FindLink(id) is not { } link)
            return null;

        var clusterAddress = link.Trust == LinkTrust.Cluster ? Log.Cluster?.NodeIn(link.Remote.Address) : null;
        var direct = new DirectLink(link, _runtime.Clock, IsUsable: MayCarryPackets(link));
        return new Neighbour(link.Remote, clusterAddress, link.Abilities, direct) { DurableTopics = link.Announcements };
    }

    IMailbox<LogComponent> IPeerHost.StartLog()
    {
        var actor = Log.Start(Node, _peer.Actor);
        _peer.RequireSignatures();
        return new ActorMailbox<LogComponent>(actor);
    }

    IMailbox<TopicComponent> IPeerHost.StartTopics()
    {
        _topics = TopicHost.Start(_runtime, Node, _settings, _peer.Actor, _publications);
        return new ActorMailbox<TopicComponent>(_topics.Actor);
    }

    void IPeerHost.Send(PeerId to, LogFrame frame) => _peer.Send(to, frame);

    void IPeerHost.Connect(Contact to) => _peer.Connect(to);

    void IPeerHost.TakeAdmitted() => _peer.TakeAdmitted();

    void IPeerHost.OnDiskWaitEnded(DiskWait wait, Exception? failure) => _commitWaits.End(wait, failure);

    void IPeerHost.OnMembersChanged(IReadOnlyList<Partner> members) => _lifeCycle.SetMembers(members);

    void IPeerHost.OnLogHandedOver() => _onHandedOver?.Invoke();

    private void StartTopicsFor(IActorRef caller)
    {
        try
        {
            _side.StartTopics();
            caller.Tell(_topics);
        }
        catch (Exception crash)
        {
            caller.Tell(PeerRequestHandler.CrashResponse(crash));
            throw;
        }
    }

    /// <summary>
    /// Whether topic packets may use a link. They are not signed, so the link must be tamper-proof unless signatures are off.
    /// </summary>
    private bool MayCarryPackets(ILink link) =>
        link.Trust != LinkTrust.None || link is InProcessLink or StreamLink { IsInProcess: true }
        || _settings.Peer.Signatures == SignaturePolicy.Off;

    /// <summary>Answered with the <see cref="TopicsHandle"/>.</summary>
    internal sealed record StartTopics : IProtocolMessage;

    private sealed record DirectLink(ILink Link, PeerClock Clock, bool IsUsable) : IDirectLink
    {
        public bool TrySend(Frame frame) =>
            IsUsable && Link.IsOpen && Link.TrySendInline(FrameCodec.Encode(frame) with { Decoded = frame }, Clock.Now);
    }
}
