using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging;

/// <summary>
/// The part of a node that runs on its peer's thread. It keeps the <see cref="MemberTable"/>, and passes what the peer receives to the log
/// and the topics. It starts each of those on first use, so they cost nothing in peers that do not need them.
/// </summary>
internal sealed class PeerSide
{
    private readonly NodeSetup _setup;
    private readonly CallBuffer<LogComponent> _toLog;
    private readonly CallBuffer<TopicComponent> _toTopics;
    private readonly ClusterPartners _partners = new();
    private volatile IMailbox<LogComponent>? _logMailbox;
    private volatile IMailbox<TopicComponent>? _topicsMailbox;
    private MemberTable _members = MemberTable.Empty;
    private List<EnvelopeBody>? _received;
    private bool _isJoining;
    private bool _isDraining;

    public PeerSide(NodeSetup setup, IPeerHost host)
    {
        _setup = setup;
        Host = host;
        _toLog = new CallBuffer<LogComponent>(() => _logMailbox);
        _toTopics = new CallBuffer<TopicComponent>(() => _topicsMailbox);
    }

    public IPeerHost Host { get; }

    /// <summary>Null until the log has started. Any thread may read it.</summary>
    public IMailbox<LogComponent>? LogMailbox => _logMailbox;

    /// <summary>Null until the topics have started. Any thread may read it.</summary>
    public IMailbox<TopicComponent>? TopicsMailbox => _topicsMailbox;

    /// <summary>Null until the log has started.</summary>
    public LogGateway? Gateway { get; private set; }

    /// <summary>The peer's own messages from before its restart, which it gets when the log starts.</summary>
    public IReadOnlyCollection<LogEntry> OwnRecent { private get; set; } = [];

    /// <summary>The latest state that the log has reported, so that queries need not wait for its disk.</summary>
    public LogReport LogReport
    {
        get => Gateway is null
            ? field
            : field with { Counters = field.Counters with { Dropped = field.Counters.Dropped + Gateway.Dropped } };
        set;
    } = LogReport.Idle;

    /// <summary>The latest counters that the topics have reported.</summary>
    public TopicCounters TopicCounters { get; set; } = new();

    /// <summary>Starts the parts that the settings need. After a crash of the peer, it reports the links that have closed.</summary>
    public void OnPeerStarted()
    {
        foreach (var neighbour in _members.Neighbours)
            OnLinkChanged(neighbour.Contact.Id);

        // The topics come first, so that they miss none of the log's calls.
        if (_setup.Log.DurableTopics.Count > 0)
            StartTopics();
        if (_setup.Log.DurableTopics.Count > 0 || _setup.Peer.StoresBroadcasts)
            StartLog();

        Flush();
    }

    /// <summary>Starts the log, unless it runs.</summary>
    public LogGateway StartLog()
    {
        if (Gateway is not null)
            return Gateway;

        _logMailbox = Introduce(Host.StartLog());
        if (_isDraining)
            SetDraining(true);

        var feed = new LogFeed(Host.Messages, Host.Now, _setup.ClockOffset);
        feed.Restore(OwnRecent, Host.Now);
        OwnRecent = [];
        return Gateway = new LogGateway(_setup.Self.Id, feed, _setup.Peer.StoresBroadcasts ? Host.Messages : null, _toLog)
        {
            Memory = _setup.Peer.MemoryShare,
        };
    }

    /// <summary>Starts the topics, unless they run.</summary>
    public void StartTopics() => _topicsMailbox ??= Introduce(Host.StartTopics());

    /// <inheritdoc cref="INodeComponent.OnLinkChanged"/>
    public void OnLinkChanged(PeerId id)
    {
        // A member hears of durable topics only from other members, because an outside peer never learns that one has ended.
        if (_setup.IsPrivateNetwork && Host.Describe(id) is { } neighbour
            && (_setup.ClusterAddress.Length == 0 || neighbour.Abilities.HasFlag(MessagingWire.DurableProxy)))
            _setup.Announced.OnLinkOpened(neighbour);
        if (_logMailbox is not null || _topicsMailbox is not null)
            UpdateLink(id);
        if (_setup.ClusterAddress.Length == 0)
            return;

        if (Host.Describe(id)?.ClusterAddress is { } member)
            _partners.OnLinkOpened(id, member);
        else
            _partners.OnLinkClosed(id);

        Host.OnMembersChanged(_partners.List());
    }

    /// <summary>A peer has said that it leaves.</summary>
    public void OnGoodbye(PeerId id)
    {
        _partners.OnGoodbye(id);
        Host.OnMembersChanged(_partners.List());
    }

    /// <summary>Sets the other members of the cluster, reachable or not. Call it only while this node is a member itself.</summary>
    public void OnClusterMembers(IReadOnlyList<string> others)
    {
        var members = _members = _members.WithCluster(others);
        TellBoth(part => part.OnClusterChanged(members));
        _partners.OnMembers(others);
        Host.OnMembersChanged(_partners.List());
    }

    /// <summary>Sets the members that the cluster cannot reach.</summary>
    public void OnUnreachableMembers(IReadOnlyCollection<string> members)
    {
        _partners.OnUnreachable(members);
        Host.OnMembersChanged(_partners.List());
    }

    /// <inheritdoc cref="TopicComponent.SetJoining"/>
    public void SetJoining(bool isJoining)
    {
        if (_topicsMailbox is null || _isJoining == isJoining)
            return;

        _isJoining = isJoining;
        _toTopics.Add(isJoining ? static topics => topics.SetJoining(true) : static topics => topics.SetJoining(false));
    }

    public void OnLogFrame(PeerId from, LogFrame frame, int bytes) => StartLog().OnFrame(from, frame, bytes);

    /// <summary>
    /// Passes a packet to the topics. In a private network the first packet starts them: even a peer that uses no topics must report
    /// whether it has a log file.
    /// </summary>
    public void OnPacket(PeerId from, SessionPacket packet)
    {
        if (_setup.IsPrivateNetwork)
            StartTopics();

        _toTopics.Add(topics => topics.OnPacket(from, packet));
    }

    /// <summary>Passes on a message that the peer delivers. Returns true if it was a packet, which only the topics receive.</summary>
    public bool OnMessage(EnvelopeBody message)
    {
        if (message.Target is null && _topicsMailbox is not null)
            (_received ??= []).Add(message);
        if (message is not { Target: not null, Type: TopicMessage.MessageType, ClientId: null })
            return false;

        if (ProtobufReader.TryParse(SessionPacket.Parser, message.Payload.Span) is { } packet)
            OnPacket(message.Origin, packet);

        return true;
    }

    /// <inheritdoc cref="TopicComponent.OnOwnBroadcast"/>
    public void OnOwnBroadcast(OwnObject own) => TellTopicsInOrder(topics => topics.OnOwnBroadcast(own));

    /// <inheritdoc cref="TopicComponent.OnBroadcastTaken"/>
    public void OnBroadcastTaken(long receipt) => TellTopicsInOrder(topics => topics.OnBroadcastTaken(receipt));

    /// <summary>Returns what the caller of a broadcast has to wait for, and has the log watch it. Null if the call is complete.</summary>
    /// <param name="message">The broadcast, which has got its sequence number in this turn.</param>
    /// <param name="inFiles">How many files must have it, and how long the caller waits for that. Null if it has not asked.</param>
    /// <param name="isBackground">Whether it has to work on a full disk, as the traffic of relays does.</param>
    public DiskWait? AwaitCommit(EnvelopeBody message, (int Copies, TimeSpan Limit)? inFiles, bool isBackground)
    {
        if (inFiles is null && (!_setup.Peer.StoresBroadcasts || isBackground || message.Type == StatusQuestion.MessageType))
            return null;

        var wait = new DiskWait(StreamId.Of(message.Origin, message.Incarnation), message.Sequence, inFiles?.Copies ?? 1, inFiles?.Limit);
        StartLog().DeferReplyUntilCommit(wait);
        return wait;
    }

    /// <inheritdoc cref="ILogOutput.OnDiskWaitEnded"/>
    public void OnDiskWaitEnded(DiskWait wait, Exception? failure)
    {
        Gateway!.OnDiskWaitEnded();
        Host.OnDiskWaitEnded(wait, failure);
    }

    /// <inheritdoc cref="ILogOutput.Send"/>
    public void Send(PeerId to, LogFrame frame)
    {
        if (_members.Find(to) is not null)
            Host.Send(to, frame);
    }

    /// <summary>Calls the log after it has got all earlier broadcasts of the peer. This starts the log if necessary.</summary>
    public void PassToLog(Action<LogComponent> call)
    {
        StartLog().Flush();
        _toLog.Add(call);
    }

    /// <inheritdoc cref="ITopicOutput.ListRetained"/>
    public void ListRetained(Action<IReadOnlyList<Overlay.Broadcast.Envelope>> onListed)
    {
        // A new subscriber must get each of this node's objects either live or among the retained broadcasts.
        Host.TakeAdmitted();
        var retained = Host.Messages.RecentEnvelopes();
        TellTopicsInOrder(_ => onListed(retained));
    }

    /// <inheritdoc cref="LogComponent.SetDraining"/>
    public void SetDraining(bool isDraining)
    {
        _isDraining = isDraining;
        _toLog.Add(log => log.SetDraining(isDraining));
    }

    /// <inheritdoc cref="LogComponent.HandOver"/>
    public void HandOverLog() => PassToLog(static log => log.HandOver());

    /// <inheritdoc cref="LogComponent.OnPeerLeft"/>
    public void OnPeerLeft() => _toLog.Add(static log => log.OnPeerLeft());

    /// <inheritdoc cref="LogComponent.OnPeerCrashed"/>
    public void OnPeerCrashed(Exception cause)
    {
        Gateway?.Flush();
        _toLog.Add(log => log.OnPeerCrashed(cause));
        Flush();
    }

    /// <summary>Gives the log the broadcasts of the peer's turn, and posts all calls.</summary>
    public void EndTurn()
    {
        Gateway?.Flush();
        Flush();
    }

    /// <summary>Posts the calls so far. Do so before completing a publish call, so that its caller's next request comes later.</summary>
    public void Flush()
    {
        FlushReceived();

        // The log comes first, because the topics may ask it for a message that has just arrived.
        _toLog.Flush();
        _toTopics.Flush();
    }

    /// <summary>Tells a part that has just started who is there.</summary>
    private IMailbox<TPart> Introduce<TPart>(IMailbox<TPart> mailbox)
        where TPart : class, INodeComponent
    {
        foreach (var id in Host.Linked.ToArray())
            UpdateLink(id);

        var members = _members;
        mailbox.Post(part =>
        {
            var known = MemberTable.Empty.WithCluster(members.Cluster);
            if (known.Cluster is not null)
                part.OnClusterChanged(known);

            foreach (var neighbour in members.Neighbours)
            {
                known = known.With(neighbour);
                part.OnLinkChanged(known, neighbour.Contact.Id);
            }
        });
        return mailbox;
    }

    private void UpdateLink(PeerId id)
    {
        var neighbour = Host.Describe(id);
        if (Equals(neighbour?.Link, _members.Find(id)?.Link))
            return;

        var members = _members = neighbour is null ? _members.Without(id) : _members.With(neighbour);
        TellBoth(part => part.OnLinkChanged(members, id));
    }

    private void TellBoth(Action<INodeComponent> call)
    {
        _toLog.Add(call);
        _toTopics.Add(call);
    }

    /// <summary>Calls the topics after they have got the broadcasts that the peer has received so far.</summary>
    private void TellTopicsInOrder(Action<TopicComponent> call)
    {
        FlushReceived();
        _toTopics.Add(call);
    }

    private void FlushReceived()
    {
        if (_received is not null)
        {
            var broadcasts = _received;
            _received = null;
            _toTopics.Add(topics => topics.OnBroadcasts(broadcasts));
        }
    }
}
