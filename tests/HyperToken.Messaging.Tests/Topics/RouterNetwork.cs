using System.Text;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Hosting;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Tests.Topics;

/// <summary>Routers in virtual time. Their packets take 1 to 20 ms, so they overtake each other, and may get lost.</summary>
internal sealed class RouterNetwork(ulong seed = 1)
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(5);

    private readonly Random _random = new((int)seed);
    private readonly PriorityQueue<(RouterNode From, PeerId To, SessionPacket Packet), Instant> _packets = new();
    private ulong _lives;

    public List<RouterNode> Nodes { get; } = [];

    public Instant Now { get; private set; }

    public double Loss { get; set; }

    public int MaxLatencyMs { get; init; } = 20;

    /// <summary>The delay of every packet on top of its latency.</summary>
    public TimeSpan Queueing { get; set; }

    public PeerSettings Settings { get; init; } = new();

    public LogSettings LogSettings { get; init; } = new();

    /// <summary>Starts a node that is linked to the last one only, so the others have to be introduced.</summary>
    public RouterNode Add(PeerId? id = null, string member = "")
    {
        var self = new TopicNode(id ?? PeerId.Derive(seed, ++_lives), session: null)
        {
            Incarnation = ++_lives << 20,
            ClusterAddress = member,
        };

        // No two clocks agree.
        var node = new RouterNode(this, self, TimeSpan.FromSeconds(_random.Next(1000)));
        var neighbour = Nodes.LastOrDefault();
        Nodes.Add(node);
        node.Do(router =>
        {
            router.Start();
            router.OnJoined(expectsOthers: neighbour is not null);
            router.OnNeighbour(neighbour?.Id ?? node.Id, isNewLink: true);
        });
        return node;
    }

    public RouterNode[] Start(int count)
    {
        RouterNode[] nodes = [.. Enumerable.Range(0, count).Select(_ => Add())];
        RunUntil(() => nodes.All(node => node.Router.IsReady && node.Router.Nodes.Count() == count - 1));
        return nodes;
    }

    public void Send(RouterNode from, PeerId to, SessionPacket packet)
    {
        if (_random.NextDouble() >= Loss && !from.IsCutOff)
            _packets.Enqueue((from, to, packet), Now + Queueing + TimeSpan.FromMilliseconds(_random.Next(1, MaxLatencyMs)));
    }

    public void Run(double seconds)
    {
        for (var end = Now + TimeSpan.FromSeconds(seconds); Now < end; Now += Step)
        {
            while (_packets.TryPeek(out _, out var at) && at <= Now)
            {
                var (from, to, packet) = _packets.Dequeue();
                MessagingWire.TryDecode(FrameCodec.Encode(new SessionFrame(packet)), out var frame);
                Nodes.Find(node => node.Id == to && !node.IsCutOff)?.Do(router => router.OnPacket(from.Id, ((SessionFrame)frame!).Packet));
            }

            Nodes.ForEach(node => node.Tick());
        }
    }

    public void RunUntil(Func<bool> isReached)
    {
        for (var end = Now + TimeSpan.FromMinutes(5); !isReached(); Run(0.05))
            Assert.True(Now < end, "Not within five minutes.");
    }
}

/// <summary>Hosts one router, and records what it delivers.</summary>
internal sealed class RouterNode : IRouterOutput, ITopicOutput, IComponentHost
{
    private readonly RouterNetwork _network;
    private readonly TimeSpan _clockLead;
    private readonly Queue<Action> _later = [];
    private Instant _due;
    private long _deliveries;

    public RouterNode(RouterNetwork network, TopicNode self, TimeSpan clockLead)
    {
        (_network, _clockLead) = (network, clockLead);
        Context = new TopicContext(new NodeSetup(new Contact(self.Id), network.Settings, network.LogSettings), self, this, this);
        Router = new TopicRouter(Context, this);
        Unread = new UnreadTopicWatch(Context, Router, Published);
    }

    public PeerId Id => Context.Self.Id;

    public TopicContext Context { get; }

    public TopicRouter Router { get; }

    public TopicNames Published { get; } = new();

    public UnreadTopicWatch Unread { get; }

    public bool IsCutOff { get; set; }

    /// <summary>How many segments it has sent.</summary>
    public int Segments { get; private set; }

    public List<string> Received { get; } = [];

    public List<string> Broadcasts { get; } = [];

    public List<string> Warnings { get; } = [];

    public List<(string Text, bool IsMarked, Job Job)> Tasks { get; } = [];

    public List<Job> Withdrawn { get; } = [];

    /// <summary>The group whose subscription runs here.</summary>
    public GroupDispatcher? Dispatches { get; private set; }

    /// <summary>The deliveries that the dispatcher has confirmed to the log.</summary>
    public HashSet<long> Confirmed { get; } = [];

    public static byte[] PayloadOf(string topic, string text) =>
        new TopicMessage(topic, 0, "", Encoding.UTF8.GetBytes(text), "").ToPayload();

    public void Do(Action<TopicRouter> input)
    {
        Context.Now = _network.Now + _clockLead;
        input(Router);
        Unread.Advance();
        Router.Advance();
        _due = Instant.Min(Context.TakeDeadline(), Router.NextDeadline);
    }

    public void Tick()
    {
        if (_later.TryDequeue(out var news))
            Do(_ => news());
        else if (_due <= _network.Now + _clockLead)
            Do(static _ => { });
    }

    public void Register(RegistrationKind kind, string name, int count = 1) =>
        Do(router => router.Register(new Registration(kind, name), count));

    public void Publish(string topic, string text) => Do(router =>
    {
        if (router.Publish(topic, PayloadOf(topic, text), isBroadcastAnyway: false).NeedsBroadcast)
            Broadcasts.Add(text);
    });

    /// <summary>Simulates the log delivering a message to the group's subscription.</summary>
    public long Dispatch(string text)
    {
        var message = new EnvelopeBody(Id, 1, 1, 0, TopicMessage.MessageType, PayloadOf(Dispatches!.Key.Topic, text));
        Do(_ => Dispatches.Offer(new Job { Number = ++_deliveries, Broadcast = message }));
        return _deliveries;
    }

    void IRouterOutput.Send(PeerId to, SessionPacket packet)
    {
        Segments += packet.Segment.IsEmpty ? 0 : 1;
        _network.Send(this, to, packet);
    }

    public void Connect(Contact to)
    {
    }

    void IRouterOutput.Broadcast(ReadOnlyMemory<byte> payload) => Broadcasts.Add(TextOf(TopicMessage.TryRead(payload.Span)!));

    void IRouterOutput.Deliver(TopicMessage message) => Received.Add(TextOf(message));

    void IRouterOutput.Deliver(TopicMessage message, Registration to, bool isForAll) => Received.Add(TextOf(message));

    IGroupMember IRouterOutput.MemberOf(Registration member) => new Member(this);

    void IComponentHost.Warn(string subject, string message) => Warnings.Add(message);

    void ITopicOutput.StartSubscription(ConsumerRequest request)
    {
        Assert.DoesNotContain(_network.Nodes, node => node.Dispatches is not null);
        Dispatches = Router.Groups.Find(request.Key.Topic, request.Key.Name)!;
        _later.Enqueue(() => Dispatches.OnBegun(hadCursor: false));
    }

    void ITopicOutput.StopSubscription(SubscriptionKey group) => _later.Enqueue(() =>
    {
        Dispatches!.OnEnded(refusal: null);
        Dispatches = null;
    });

    void ITopicOutput.Settle(SubscriptionKey group, long number, Outcome outcome)
    {
        if (outcome.Kind == OutcomeKind.Confirmed)
            Confirmed.Add(number);
    }

    void ITopicOutput.AbandonSubscription(SubscriptionKey group) => throw new NotSupportedException();

    void ITopicOutput.ListRetained(Action<IReadOnlyList<Overlay.Broadcast.Envelope>> onListed) => throw new NotSupportedException();

    void ITopicOutput.ReadPayload(StreamId stream, ulong sequence, Action<ReadOnlyMemory<byte>> onRead) =>
        throw new NotSupportedException();

    void ITopicOutput.Flush() => throw new NotSupportedException();

    private static string TextOf(TopicMessage message) => Encoding.UTF8.GetString(message.Content.Span);

    /// <summary>Only records its jobs. The tests settle them.</summary>
    private sealed class Member(RouterNode node) : IGroupMember
    {
        public SubscriptionKey Key => throw new NotSupportedException();

        public bool HasOrderingKeys => false;

        public void Deliver(Job job)
        {
            job.Number = node.Tasks.Count;
            node.Tasks.Add((TextOf(job.Unread!), node.Context.Now >= job.Lease!.Until, job));
        }

        public void Withdraw(long number) => node.Withdrawn.Add(node.Tasks[(int)number].Job);

        public object? KeyOf(EnvelopeBody broadcast) => throw new NotSupportedException();

        public void OnSingleRunRecorded(long number) => throw new NotSupportedException();

        public void OnGap(LogGap gap) => throw new NotSupportedException();

        public void Stop() => throw new NotSupportedException();

        public void Close() => throw new NotSupportedException();
    }
}
