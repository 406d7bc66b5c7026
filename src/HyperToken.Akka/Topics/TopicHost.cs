using Akka.Actor;
using Google.Protobuf;
using HyperToken.Log;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wire.Messages;
using HyperToken.Peers;
using HyperToken.Publishing;

namespace HyperToken.Topics;

/// <summary>Owns a peer's <see cref="TopicRouter"/> and its subscribers over crashes of the <see cref="TopicActor"/>, and does for it what needs I/O.</summary>
internal sealed class TopicHost : ITopicOutput
{
    private readonly PeerTopics _topics;
    private readonly HashSet<PeerId> _dialled = [];

    private TopicHost(HyperTokenPeer peer)
    {
        (Peer, _topics) = (peer, peer.Memory.Topics);
        var log = peer.Log.Context.Settings;
        var self = new TopicNode(peer.Id, session: null)
        {
            Life = PeerMemory.NextByClock,
            Name = log.NodeName.Length > 0 ? log.NodeName : peer.Id.ShortId,
            Member = peer.Log.Cluster?.Self ?? "",
        };
        Context = new TopicContext(peer.Contact, self, peer.Settings.Peer, log, this) { Now = Clock.Now };
        Router = new TopicRouter(Context);
        Router.Register(new Registration(RegistrationKind.File, Registry.AllTopics), peer.Log.HasFile ? 1 : 0);
        Reader = new TopicReader((ExtendedActorSystem)peer.Extension.System);
        Writer = new TopicWriter((ExtendedActorSystem)peer.Extension.System);
        Subscriptions = new TopicSubscriptions(Router, Reader, peer.Id);
        Queue = new PublishQueue(peer.Settings.Publish);
        Queue.Pause(true);
        StartedAt = Clock.Now;
    }

    public HyperTokenPeer Peer { get; }

    public PeerClock Clock => Peer.Extension.Clock;

    public Instant StartedAt { get; }

    public IActorRef Actor { get; set; } = ActorRefs.Nobody;

    public TopicContext Context { get; }

    public TopicRouter Router { get; }

    public TopicSubscriptions Subscriptions { get; }

    /// <summary>Subscriptions that begin when the peer has said which earlier messages it still keeps, and who waits for each.</summary>
    public List<(TopicActor.Subscribe Request, IActorRef Caller)> Late { get; } = [];

    /// <summary>The requests that go on when a condition holds, or at a deadline.</summary>
    public List<(Func<bool> IsMet, Instant Deadline, Action Then)> Waits { get; } = [];

    /// <summary>The named subscriptions that run. One that replaces another begins before that ends.</summary>
    public HashSet<(Registration Registration, LogSubscriber Subscriber)> Named { get; } = [];

    public TopicReader Reader { get; }

    public TopicWriter Writer { get; }

    /// <summary>The objects that wait for the router. It is paused until that knows who listens.</summary>
    public PublishQueue Queue { get; }

    public TopicReport Report => new(Context.Counters with { }, Reader.UnreadableByType);

    public static async Task<TopicHost> StartAsync(HyperTokenPeer peer)
    {
        var host = new TopicHost(peer);
        host.Actor = await peer.StartCompanionAsync(Props.Create<TopicActor>(host).WithDeploy(Deploy.Local), "topics", new Interest(WantsBatches: true)).ConfigureAwait(false);
        return host;
    }

    /// <summary>Lists listeners for the application. Any thread may call it.</summary>
    public async Task<ListenerInfo[]> ListAsync(TopicActor.ListListeners which) =>
        [.. ListenerInfo.Summarize(await Peer.AskAsync<ListenerInfo[]>(Actor, which).ConfigureAwait(false))];

    /// <summary>Tells the router of the peer's neighbours and of its cluster.</summary>
    public void LookAround()
    {
        _dialled.Clear();
        Router.ForgetOlderPeers(id => _topics.Links.Find(id)?.KnowsSessions ?? !Peer.Memory.Table.Contains(id));
        foreach (var neighbour in _topics.Links)
            OnNeighbour(neighbour.Id, isNewLink: false);

        var members = Peer.Log.Cluster?.OtherMembers();
        if (members is not null)
            Router.OnMembers([.. members]);
        if (Peer.Log.Cluster is null || (members is not null && !Peer.Memory.Publications.IsPaused))
            Router.OnJoined(expectsOthers: members?.Count > 0);
    }

    public void OnNeighbour(PeerId id, bool isNewLink)
    {
        var link = _topics.Links.Find(id);
        if (link is { KnowsSessions: true })
            Router.OnNeighbour(id, isNewLink);
        else if (link is not null)
            Router.OnOlderNeighbour(id);
    }

    public void Send(PeerId to, SessionPacket packet)
    {
        var links = _topics.Links;
        if (links.Find(to) is not { KnowsSessions: true } link || !_topics.MayCarryPackets(link) || !links.TrySend(to, new SessionFrame(packet), Context.Now))
            Peer.Actor.Tell(new PeerRequests.Send(to, TopicMessage.MessageType, packet.ToByteArray()), ActorRefs.Nobody);
    }

    /// <summary>Beyond the peer's limit, each new link would close another one.</summary>
    public void Connect(Contact to)
    {
        if (_topics.Links.Find(to.Id) is null && to.IsDialable && _topics.Links.Count < Peer.Settings.MaxLinks && _dialled.Add(to.Id))
            Peer.Log.Connect(to);
    }

    public void Broadcast(ReadOnlyMemory<byte> payload) => Peer.Publish(new SelectiveBroadcast(payload, caller: null));

    public void Deliver(TopicMessage message) => Subscriptions.Deliver(message, delivery: null);

    public void Deliver(TopicMessage message, Registration to, bool isForAll) => Subscriptions.Deliver(message, to, isForAll);

    public void Deliver(TopicMessage message, OpenTask task, bool mayBeRepeated)
    {
        var actor = Actor;
        Subscriptions.Deliver(message, task.Member, mayBeRepeated, () => actor.Tell(new TopicActor.Confirmed(task), ActorRefs.NoSender));
    }

    public void StartSubscription(GroupDispatcher group, Instant since)
    {
        var start = new ReaderStart(since + Peer.Log.Offset, since + Peer.Log.Offset);
        Peer.Actor.Tell(new LogActor.Subscribe(new GroupFeed(group, this), start), ActorRefs.NoSender);
    }

    public void StopSubscription(GroupDispatcher group) => Peer.Actor.Tell(new LogActor.Stop(each => each.Key == group.Key), ActorRefs.Nobody);

    public void WakeLog() => Peer.Log.Wake();

    public void Warn(string subject, string message) => Peer.Extension.Limits.WarnOf($"topics {subject}", message);
}

/// <summary>The sums of a peer's topics since their start.</summary>
/// <param name="Counters">Those of the router.</param>
/// <param name="Unreadable">The objects that this node could not read, by type.</param>
internal sealed record TopicReport(TopicCounters Counters, IReadOnlyList<KeyValuePair<string, long>> Unreadable)
{
    public static readonly TopicReport Idle = new(new TopicCounters(), []);
}
