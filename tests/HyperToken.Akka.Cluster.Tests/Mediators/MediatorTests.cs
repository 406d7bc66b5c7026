using System.Threading.Channels;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Cluster.Tools.PublishSubscribe.Internal;
using Akka.Event;

namespace HyperToken.Clustering.Tests.Mediators;

/// <summary>Runs one script against Akka.NET's mediator, against ours, and against the mixed pairs of a migration.</summary>
public sealed class MediatorTests
{
    private const string Original = "original";

    [Theory]
    [InlineData(Original, Original)]
    [InlineData("off", "off")]
    [InlineData(Original, "publish")]
    [InlineData("publish", "listen")]
    [InlineData("listen", "off")]
    public async Task The_messages_of_DistributedPubSub_should_do_the_same(string first, string second)
    {
        await using var one = await Node.StartAsync(first, seed: null);
        await using var other = await Node.StartAsync(second, one);
        foreach (var node in (Node[])[one, other])
        {
            var subscribe = new Subscribe("news", node.Listener);
            Assert.Equal(new SubscribeAck(subscribe), await node.AskAsync(subscribe));
            await node.AskAsync(new Subscribe("jobs", node.Listener, "workers"));
            node.Mediator.Tell(new Put(node.Listener));
            await node.AskAsync(new Subscribe($"ready-{node.Port}", node.Listener));
        }

        foreach (var (from, to) in ((Node, Node)[])[(one, other), (other, one)])
            await Poll.UntilAsync(
                async () => ((CurrentTopics)await from.AskAsync(GetTopics.Instance)).Topics.Contains($"ready-{to.Port}"),
                "the subscriptions have spread");

        await CheckDeliveriesAsync(one, other);
        await CheckDeliveriesAsync(other, one);
        await CheckWaitingAsync(other, one);
    }

    [Theory]
    [InlineData(1024)]
    [InlineData(8)]
    public async Task A_burst_should_wait_in_the_mailbox_and_arrive_in_order(int maxWaiting)
    {
        await using var one = await Node.StartAsync("off", seed: null, $"hypertoken.publish.max-waiting = {maxWaiting}");
        await using var other = await Node.StartAsync("off", one);
        await other.AskAsync(new Subscribe("news", other.Listener));
        var padding = new string('x', 2000);
        for (var i = 0; i < 5000; i++)
            one.Mediator.Tell(new Publish("news", $"{i}{padding}"));

        for (var i = 0; i < 5000; i++)
            Assert.Equal($"{i}{padding}", await other.NextAsync());
    }

    [Fact]
    public async Task Subscribe_publish_and_unsubscribe_should_take_effect_in_the_order_sent()
    {
        await using var one = await Node.StartAsync("off", seed: null);
        await using var other = await Node.StartAsync("off", one);
        for (var i = 0; i < 50; i++)
        {
            var subscribe = new Subscribe("news", one.Listener);
            one.Mediator.Tell(subscribe, one.Listener);
            one.Mediator.Tell(new PublishWithAck("news", $"first {i}", Poll.Timeout), ActorRefs.Nobody);
            one.Mediator.Tell(new Publish("news", $"second {i}"));
            await one.AskAsync(new Unsubscribe("news", one.Listener));

            Assert.Equal(
                [new SubscribeAck(subscribe), $"first {i}", $"second {i}"],
                [await one.NextAsync(), await one.NextAsync(), await one.NextAsync()]);
        }
    }

    [Theory]
    [InlineData("chat", false)]
    [InlineData("other", true)]
    public async Task The_extension_should_start_a_mediator_only_on_nodes_with_the_role(string role, bool isTerminated)
    {
        await using var node = await Node.StartAsync("off", seed: null, $"""
            akka.extensions = ["HyperToken.Clustering.HyperTokenPubSubExtensionProvider, HyperToken.Akka.Cluster"]
            akka.cluster.pub-sub.role = chat
            akka.cluster.roles = [{role}]
            """);

        Assert.Equal(
            (isTerminated, isTerminated), (HyperTokenPubSub.Get(node.System).IsTerminated, node.Mediator.Equals(node.System.DeadLetters)));
        Assert.True(isTerminated || await node.AskAsync(new Subscribe("news", node.Listener)) is SubscribeAck);
    }

    [Theory]
    [InlineData("off", "distributedPubSubMediator", "hypertoken-mediator")]
    [InlineData("off", "chat", "chat")]
    [InlineData("listen", "chat", "hypertoken-mediator")]
    public async Task The_mediator_should_have_the_name_of_the_settings_unless_Akkas_needs_it(string use, string name, string expected)
    {
        await using var node = await Node.StartAsync(use, seed: null, $"akka.cluster.pub-sub.name = {name}");

        Assert.Equal(expected, HyperTokenPubSub.Get(node.System).Mediator.Path.Name);
    }

    private static async Task CheckDeliveriesAsync(Node from, Node to)
    {
        from.Mediator.Tell(new Publish("news", "for all"), from.Listener);
        Assert.Equal(("for all", "for all"), (await from.NextAsync(), await to.NextAsync()));
        Assert.Equal(from.Port, to.LastSender.Path.Address.Port);

        from.Mediator.Tell(new Send("/user/listener", "near", localAffinity: true));
        from.Mediator.Tell(new SendToAll("/user/listener", "far", excludeSelf: true));
        Assert.Equal(("near", "far"), (await from.NextAsync(), await to.NextAsync()));

        foreach (var toOne in (object[])[new Publish("jobs", "job", sendOneMessageToEachGroup: true), new Send("/user/listener", "job")])
        {
            from.Mediator.Tell(toOne);
            await Poll.UntilAsync(() => Task.FromResult(from.Heard.Count + to.Heard.Count > 0), "somebody has the job");
            Assert.Equal("job", await (from.Heard.Count > 0 ? from : to).NextAsync());
        }

        from.System.EventStream.Subscribe(from.Listener, typeof(DeadLetter));
        from.Mediator.Tell(new Publish("nobody's", "lost"));
        Assert.Equal(new Publish("nobody's", "lost"), await from.NextAsync());
        from.System.EventStream.Unsubscribe(from.Listener);

        Assert.Equal(1, await from.AskAsync(new CountSubscribers("news")));
        from.Mediator.Tell(new Publish("news", "last"));
        Assert.Equal(("last", "last"), (await from.NextAsync(), await to.NextAsync()));
    }

    private static async Task CheckWaitingAsync(Node from, Node to)
    {
        var (lost, waiting) =
            (new PublishWithAck("nobody's", "lost", TimeSpan.FromMilliseconds(1)), new PublishWithAck("later", "patient", Poll.Timeout));
        var answer = from.AskAsync(waiting);
        Assert.Equal(new PublishFailed(lost, PublishFailReason.Timeout), await from.AskAsync(lost));

        await to.AskAsync(new Subscribe("later", to.Listener));
        Assert.Equal((new PublishSucceeded(waiting), "patient"), (await answer, await to.NextAsync()));

        var unsubscribe = new Unsubscribe("later", to.Listener);
        Assert.Equal(new UnsubscribeAck(unsubscribe), await to.AskAsync(unsubscribe));
    }

    private sealed class Node(ActorSystem system, string use) : IAsyncDisposable
    {
        private readonly Channel<object> _heard = Channel.CreateUnbounded<object>();

        public ActorSystem System => system;

        public IActorRef Mediator { get; } = use == Original
            ? DistributedPubSub.Get(system).Mediator
            : HyperTokenPubSub.Get(system).Mediator;

        public IActorRef Listener => field ??= system.ActorOf(Props.Create(() => new Listening(this)), "listener");

        public IActorRef LastSender { get; private set; } = ActorRefs.Nobody;

        public ChannelReader<object> Heard => _heard.Reader;

        public int? Port => Cluster.Get(system).SelfAddress.Port;

        public static async Task<Node> StartAsync(string use, Node? seed, string settings = "")
        {
            var system = ActorSystem.Create("shop", $$"""
                {{ClusterNode.Config}}
                akka.cluster.pub-sub { gossip-interval = 100 ms, buffered-messages.timeout-check-interval = 100 ms }
                hypertoken.topics.distributed-pub-sub = {{(use == Original ? "off" : use)}}
                {{settings}}
                """);
            await Cluster.Get(system).JoinAsync(Cluster.Get(seed?.System ?? system).SelfAddress).WaitAsync(Poll.Timeout);
            return new Node(system, use);
        }

        public Task<object> AskAsync(object message) => Mediator.Ask(message, Poll.Timeout);

        public Task<object> NextAsync() => Heard.ReadAsync().AsTask().WaitAsync(Poll.Timeout);

        public async ValueTask DisposeAsync() => await system.Terminate();

        private sealed class Listening(Node node) : UntypedActor
        {
            protected override void OnReceive(object message)
            {
                node.LastSender = Sender;

                // Akka.NET's mediator wraps its dead letters twice.
                while (message is AllDeadLetters letter)
                    message = letter.Message;

                if (message is string or Publish or SubscribeAck)
                    node._heard.Writer.TryWrite(message);
            }
        }
    }
}
