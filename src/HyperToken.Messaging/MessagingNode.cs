using HyperToken.Messaging.Log;
using HyperToken.Messaging.Topics;

namespace HyperToken.Messaging;

/// <summary>
/// The door to one node's messaging, for actors and the simulator alike. A node has three parts, each with a thread and a mailbox of its
/// own: its <see cref="PeerSide"/>, its log and its topics. So neither a broadcast nor a session ever waits for the disk. Any thread may
/// use the <c>Tell</c> methods and <see cref="Routes"/>.
/// </summary>
internal sealed class MessagingNode
{
    private readonly IPeerHost _host;

    public MessagingNode(NodeSetup setup, IPeerHost host)
    {
        _host = host;
        Setup = setup;
        Routes = new TopicRoutes(setup);
        Peer = new PeerSide(setup, host);
        LogOutput = new LogOutput(this);
    }

    public NodeSetup Setup { get; }

    public TopicRoutes Routes { get; }

    /// <summary>Only for the peer's thread. Others use <see cref="TellPeer"/>.</summary>
    public PeerSide Peer { get; }

    public bool HasLog => Peer.LogMailbox is not null;

    public bool HasTopics => Peer.TopicsMailbox is not null;

    private LogOutput LogOutput { get; }

    /// <summary>Creates the log for <see cref="IPeerHost.StartLog"/>. A file takes time to read, so a host may do this earlier.</summary>
    /// <param name="host">Runs the log.</param>
    /// <param name="store">The log file, or null.</param>
    /// <param name="durable">Holds the durable topics: the file's part for them, or a store in memory.</param>
    /// <param name="now">The current time.</param>
    /// <exception cref="IOException">The store cannot be read.</exception>
    public LogComponent CreateLog(ILogHost host, ILogStore? store, IDurableStore durable, Instant now)
    {
        var log = new LogComponent(new LogContext(Setup, LogOutput, host) { Now = now + Setup.ClockOffset }, store, durable);
        Peer.OwnRecent = log.ReadOwnRecent();
        return log;
    }

    /// <summary>Creates the topics for <see cref="IPeerHost.StartTopics"/>.</summary>
    /// <param name="host">Runs the topics.</param>
    /// <param name="incarnation">A number that grows with each start of the node.</param>
    /// <param name="now">The current time.</param>
    /// <param name="published">The topics to check for subscribers, or null for no check.</param>
    public TopicComponent CreateTopics(ITopicHost host, ulong incarnation, Instant now, IPublishedTopics? published = null)
    {
        var self = new TopicNode(Setup.Self.Id, session: null)
        {
            Incarnation = incarnation,
            Name = Setup.Log.NodeName.Length > 0 ? Setup.Log.NodeName : Setup.Self.Id.ShortId,
            ClusterAddress = Setup.ClusterAddress,
        };
        var context = new TopicContext(Setup, self, new TopicOutput(this, LogOutput.ToTopics), host) { Now = now };
        var topics = new TopicComponent(context, host, Routes, published);
        if (Setup.SelectiveTopics.Count > 0)
        {
            topics.BeginInput(now);
            topics.StartRouter();
        }

        return topics;
    }

    public void TellPeer(Action<PeerSide> call) => _host.Mailbox.Post(call);

    /// <summary>Calls the log, if it runs.</summary>
    public void TellLog(Action<LogComponent> call) => Peer.LogMailbox?.Post(call);

    /// <inheritdoc cref="PeerSide.PassToLog"/>
    public void TellLogThroughPeer(Action<LogComponent> call) => TellPeer(peer => peer.PassToLog(call));

    /// <summary>Calls the topics, if they run.</summary>
    public void TellTopics(Action<TopicComponent> call) => Peer.TopicsMailbox?.Post(call);

    /// <summary>Stops all groups and named subscriptions gracefully, while the links can still carry their cursors.</summary>
    public void StopSubscriptions(Action onStopped)
    {
        var hasTopics = HasTopics;
        var hasLog = HasLog && Setup.Disk?.Hangs(_host.Now) != true;
        var openParts = (hasTopics ? 1 : 0) + (hasLog ? 1 : 0);
        if (openParts == 0)
            onStopped();
        if (hasTopics)
            TellTopics(topics => topics.LeaveGroups(OnPartStopped));
        if (hasLog)
            TellLogThroughPeer(log => log.Subscriptions.StopAll(OnPartStopped));

        // The two parts answer on different threads.
        void OnPartStopped() => TellPeer(_ =>
        {
            if (--openParts == 0)
                onStopped();
        });
    }
}
