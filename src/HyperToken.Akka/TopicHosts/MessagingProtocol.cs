using Akka.Actor;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.FanOut;
using HyperToken.LifeCycle;
using HyperToken.Messaging;
using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Runtime;
using HyperToken.Transport;

namespace HyperToken.Components;

/// <summary>
/// Gives a <see cref="MessagingNode"/> its peer's links, and starts the actors of its log and its topics. It outlives the crashes of the
/// peer's actor. Other threads may use only <see cref="Node"/> and <see cref="Topics"/>.
/// </summary>
internal sealed class PeerHost : IPeerHost
{
    private readonly PeerRuntime _runtime;
    private readonly HyperTokenSettings _settings;
    private readonly LogHandle _log;
    private readonly PeerMemory _memory;
    private readonly PublishQueue _publications;
    private readonly PeerLifeCycle _lifeCycle;
    private IActorRef _self = ActorRefs.Nobody;
    private LinkBook _links = null!;
    private PeerCallbacks _peer = null!;
    private TopicsHandle? _topics;

    public PeerHost(
        PeerRuntime runtime, HyperTokenSettings settings, LogHandle log, PeerMemory memory, PublishQueue publications,
        PeerLifeCycle lifeCycle)
    {
        _runtime = runtime;
        _settings = settings;
        _log = log;
        _memory = memory;
        _publications = publications;
        _lifeCycle = lifeCycle;
        Node = new MessagingNode(log.CreateSetup(), this);
    }

    public MessagingNode Node { get; }

    public PeerSide Side => Node.Peer;

    /// <summary>Null until the topics have started.</summary>
    public TopicsHandle? Topics => Node.HasTopics ? _topics : null;

    public CommitWaits CommitWaits { get; } = new();

    public TopicReport TopicReport => new(Side.TopicCounters, Topics?.Reader.UnreadableByType ?? [])
    {
        LongMailboxes = Topics?.SlowSubscribers.MailboxLengths ?? [],
        DroppedBySlowSubscribers = Topics?.SlowSubscribers.Dropped ?? 0,
    };

    public IMailbox<PeerSide> Mailbox { get; private set; } = null!;

    Instant IPeerHost.Now => _runtime.Clock.Now;

    MessageMemory IPeerHost.Messages => _memory.Messages;

    IEnumerable<PeerId> IPeerHost.Linked => _links.Select(contact => contact.Id);

    /// <summary>Names the peer's actor. Both that actor and its creator do so, because either may be the first to use the node.</summary>
    public void Attach(IActorRef peer)
    {
        _self = peer;
        Mailbox = new ActorMailbox<PeerSide>(peer);
    }

    /// <summary>Connects the node to a new incarnation of the peer's actor.</summary>
    public void OnPeerStarted(IActorRef self, LinkBook links, PeerCallbacks peer)
    {
        _links = links;
        _peer = peer;
        Attach(self);
        Side.OnPeerStarted();
    }

    public void OnFrame(ILink link, Frame frame, int bytes)
    {
        if (frame is LogFrame log)
            Side.OnLogFrame(link.Remote.Id, log, bytes);
        else if (frame is SessionFrame session && MayCarryPackets(link))
            Side.OnPacket(link.Remote.Id, session.Packet);
    }

    /// <summary>Runs after each message of the peer's actor.</summary>
    /// <param name="recipientCount">The number of contacts that got the peer's last pack.</param>
    public void EndTurn(int recipientCount)
    {
        CommitWaits.EndTurn(recipientCount);

        // Publications are paused while the peer makes its first attempt to join.
        Side.SetJoining(_publications.IsPaused);
        Side.EndTurn();
    }

    public TopicsHandle StartTopics()
    {
        Side.StartTopics();
        return _topics!;
    }

    Neighbour? IPeerHost.Describe(PeerId id)
    {
        if (_links.Find(id) is not { } link)
            return null;

        var clusterAddress = link.Trust == LinkTrust.Cluster ? _log.Cluster?.NodeIn(link.Remote.Address) : null;
        var direct = new DirectLink(link, _runtime.Clock, IsUsable: MayCarryPackets(link));
        return new Neighbour(link.Remote, clusterAddress, link.Abilities, direct) { DurableTopics = link.DurableTopics };
    }

    IMailbox<LogComponent> IPeerHost.StartLog()
    {
        var actor = _log.Start(Node, _self);
        _peer.OnLogStarted();
        return new ActorMailbox<LogComponent>(actor);
    }

    IMailbox<TopicComponent> IPeerHost.StartTopics()
    {
        _topics = TopicHost.Start(_runtime, Node, _settings, _self, _publications);
        return new ActorMailbox<TopicComponent>(_topics.Actor);
    }

    void IPeerHost.Send(PeerId to, LogFrame frame) => _links.TrySendReusingEncoding(to, frame, _runtime.Clock.Now);

    void IPeerHost.Connect(Contact to) => _peer.Output.Signal(new LinkWanted(to));

    void IPeerHost.TakeAdmitted() => _peer.TakeAdmitted();

    void IPeerHost.OnDiskWaitEnded(DiskWait wait, Exception? failure) => CommitWaits.End(wait, failure);

    void IPeerHost.OnMembersChanged(IReadOnlyList<Partner> members) => _lifeCycle.SetMembers(members);

    void IPeerHost.OnLogHandedOver() => _peer.OnLogHandedOver();

    /// <summary>
    /// Whether topic packets may use a link. They are not signed, so the link must be tamper-proof unless signatures are off.
    /// </summary>
    private bool MayCarryPackets(ILink link) =>
        link.Trust != LinkTrust.None || link is InProcessLink or StreamLink { IsInProcess: true }
        || _settings.Peer.Signatures == SignaturePolicy.Off;

    private sealed record DirectLink(ILink Link, PeerClock Clock, bool IsUsable) : IDirectLink
    {
        public bool TrySend(Frame frame) =>
            IsUsable && Link.IsOpen && Link.TrySendInline(FrameCodec.Encode(frame) with { Decoded = frame }, Clock.Now);
    }
}

/// <summary>Gives a <see cref="PeerHost"/> access to the current incarnation of the peer's actor.</summary>
internal sealed record PeerCallbacks(IPeerOutput Output, Action OnLogStarted, Action OnLogHandedOver, Action TakeAdmitted);
