using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using HyperToken.Clustering;
using HyperToken.MultiNode.Kit;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;
using HyperToken.Tests.Shared;

namespace HyperToken.MultiNode.Specs;

/// <summary>A node of a cluster that publishes numbers, and records the numbers that it receives from other nodes.</summary>
public abstract class ClusterSpec(MultiNodeConfig config, Type spec) : MultiNodeSpec(config, spec)
{
    /// <summary>
    /// Short times, so that a cut is noticed within seconds, but a node that only waits for a core keeps its links. No node is downed
    /// because of a cut: that would be the split-brain resolver's decision.
    /// </summary>
    protected const string QuickToNotice = """
        akka.cluster { gossip-interval = 500 ms, leader-actions-interval = 200 ms, retry-unsuccessful-join-after = 1 s, downing-provider-class = "" }
        akka.remote.retry-gate-closed-for = 1 s
        hypertoken { link.keep-alive = 3 s, publish.max-wait = 50 s }
        """;

    private const string PublicPort = "akka.remote.dot-netty.tcp.public-port";
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);

    /// <summary>A restarted node comes back with the same id.</summary>
    private readonly KeyPair _keys = KeyPair.Generate();

    private Notebook _heard = new();
    private int _published;

    /// <summary>
    /// The settings of a node whose actor system ends during the spec. Akka.NET's kit runs its barriers in <c>Sys</c>, which must live on.
    /// So <c>Sys</c> only announces an address, and each join starts another actor system there. The conductor can cut such a node's links
    /// only at their other ends.
    /// </summary>
    protected static string Restartable => $"{PublicPort} = {Ports.Free()}";

    /// <summary>The actor system that is a member of the cluster.</summary>
    protected ActorSystem Member { get; private set; } = null!;

    /// <summary>The peer of this node.</summary>
    protected ClusterPeer Peer { get; private set; } = null!;

    /// <summary>Starts the peer of this node in the cluster of the first.</summary>
    protected async Task JoinClusterAsync()
    {
        var settings = Sys.Settings.Config;
        Member = settings.GetInt(PublicPort) is > 0 and var port
            ? ActorSystem.Create(
                Sys.Name, ConfigurationFactory.ParseString($"akka.remote.dot-netty.tcp.port = {port}").WithFallback(settings))
            : Sys;
        await Cluster.Get(Member).JoinAsync(Node(Roles[0]).Address).WaitAsync(WaitTimeout);
        Peer = await ClusterPeer.StartAsync(Member, new ClusterPeerOptions { Keys = _keys });
        _heard = new Notebook();
        Peer.Topics.Subscribe("numbers", Member.ActorOf(Props.Create(() => new Listener(_heard))));
        await Peer.Peer.SubscribeAsync(LogMembership);
    }

    /// <summary>Joins all nodes, starting with the first, and waits until each knows all others and receives their messages.</summary>
    protected async Task JoinAllAsync()
    {
        await RunOnAsync(JoinClusterAsync, Roles[0]);
        await EnterBarrierAsync("the first node is there");
        await RunOnAsync(JoinClusterAsync, [.. Roles.Skip(1)]);
        await EnterBarrierAsync("all nodes are there");
        await KnowAsync(Roles.Count - 1);
        await EnterBarrierAsync("everybody knows everybody");
        await GreetAsync();
    }

    /// <summary>
    /// Sends one object from every node to every other. A new node begins with the first object of a publisher that reaches it, and leaves
    /// out earlier ones. So only the objects after this one are promised to it.
    /// </summary>
    protected async Task GreetAsync()
    {
        await Peer.Topics.PublishAsync("numbers", new Greeting(Myself.Name));
        await EventuallyAsync(() => Assert.Equal(Roles.Select(role => role.Name).Order(), _heard.Greeters.Order()));
        await EnterBarrierAsync("everybody has greeted everybody");
    }

    /// <summary>Waits until this node's peer knows the given number of other peers.</summary>
    protected Task KnowAsync(int others) => EventuallyAsync(async () => Assert.Equal(others, (await Peer.Peer.InspectAsync()).Table.Count));

    /// <summary>Waits until this node's peer is linked to these nodes, and no others.</summary>
    protected Task HaveLinksAsync(IEnumerable<RoleName> others) =>
        EventuallyAsync(async () => Assert.Equal(others.ToHashSet(), (await Peer.Peer.InspectAsync()).Links.Select(RoleOf).ToHashSet()));

    /// <summary>Publishes the next numbers.</summary>
    /// <param name="count">How many.</param>
    /// <param name="bytes">The length of each message.</param>
    protected async Task PublishAsync(int count, int bytes = 0)
    {
        for (var i = 0; i < count; i++)
            await Peer.Topics.PublishAsync("numbers", new Number(Myself.Name, ++_published, new byte[bytes]));
    }

    /// <summary>Publishes a last number.</summary>
    protected Task PublishLastAsync() => Peer.Topics.PublishAsync("numbers", new Number(Myself.Name, ++_published, [], IsLast: true));

    /// <summary>Waits for the numbers of other nodes up to a given value, and checks that each arrived once and in order.</summary>
    protected async Task UntilReceivedAsync(int upTo, params IEnumerable<RoleName> publishers)
    {
        foreach (var publisher in publishers)
        {
            await EventuallyAsync(() => Assert.True(HeardOf(publisher).Contains(upTo), $"Number {upTo} of {publisher.Name} is missing."));
            Assert.Equal(Enumerable.Range(1, upTo), HeardOf(publisher));
        }
    }

    /// <summary>
    /// Waits for the last number of other nodes, and checks that each number since the first one received has arrived once and in
    /// order.
    /// </summary>
    protected async Task HearToTheEndAsync(params IEnumerable<RoleName> publishers)
    {
        foreach (var publisher in publishers)
        {
            await EventuallyAsync(() => Assert.True(_heard.HasEnded(publisher), $"The last number of {publisher.Name} is missing."));
            var heard = HeardOf(publisher);
            Assert.Equal(Enumerable.Range(heard[0], heard.Count), heard);
        }
    }

    /// <summary>The numbers that this node has received from another so far.</summary>
    protected IReadOnlyList<int> HeardOf(RoleName publisher) => _heard.Of(publisher);

    /// <summary>The node on which a peer runs.</summary>
    protected RoleName RoleOf(Contact peer) => Roles.Single(role => Node(role).Address.ToString() == peer.Address);

    protected static Task EventuallyAsync(Action assertion) => EventuallyAsync(() =>
    {
        assertion();
        return Task.CompletedTask;
    });

    protected static async Task EventuallyAsync(Func<Task> assertion)
    {
        var deadline = DateTime.UtcNow + WaitTimeout;
        while (true)
        {
            try
            {
                await assertion();
                return;
            }
            catch (Exception notYet) when (DateTime.UtcNow < deadline && notYet is Xunit.Sdk.XunitException or AskTimeoutException)
            {
                await Task.Delay(200);
            }
        }
    }

    private void LogMembership(IPeerEvent news)
    {
        if (news is MembershipChanged changed)
            Console.WriteLine($"{changed.Change}: {RoleOf(changed.Contact).Name}");
    }

    private sealed record Greeting(string Publisher);

    private sealed record Number(string Publisher, int Value, byte[] Rest, bool IsLast = false);

    private sealed class Notebook
    {
        private readonly Dictionary<string, List<int>> _numbers = [];
        private readonly HashSet<string> _ended = [];

        public ConcurrentBag<string> Greeters { get; } = [];

        public void Add(Number number)
        {
            lock (_numbers)
            {
                if (!_numbers.TryGetValue(number.Publisher, out var heard))
                    _numbers.Add(number.Publisher, heard = []);

                heard.Add(number.Value);
                if (number.IsLast)
                    _ended.Add(number.Publisher);
            }
        }

        public bool HasEnded(RoleName publisher)
        {
            lock (_numbers)
                return _ended.Contains(publisher.Name);
        }

        public IReadOnlyList<int> Of(RoleName publisher)
        {
            lock (_numbers)
                return _numbers.TryGetValue(publisher.Name, out var heard) ? [.. heard] : [];
        }
    }

    private sealed class Listener : ReceiveActor
    {
        public Listener(Notebook heard)
        {
            Receive<Greeting>(greeting => heard.Greeters.Add(greeting.Publisher));
            Receive<Number>(heard.Add);
        }
    }
}
