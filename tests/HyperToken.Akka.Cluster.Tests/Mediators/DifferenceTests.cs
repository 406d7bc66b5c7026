using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;

namespace HyperToken.Clustering.Tests.Mediators;

/// <summary>The cases in which our mediator differs from Akka.NET's on purpose, as docs/reference/mediator.md lists them.</summary>
[Trait("Category", "Slow")]
public sealed class DifferenceTests : IAsyncLifetime
{
    private static readonly TimeSpan Briefly = TimeSpan.FromMilliseconds(50);

    private ClusterNode _one = null!;
    private ClusterNode _other = null!;

    [Fact]
    public async Task An_object_that_cannot_leave_should_reach_this_node_and_be_reported_for_the_others()
    {
        var local = new Payloads.Note("local", new MemoryStream());
        await AskAsync(_other, new Subscribe("theirs", _other.Subscriber));
        await AskAsync(_one, GetTopics.Instance);

        Assert.IsType<PublishSucceeded>(await AskAsync(_one, new PublishWithAck("topic", local, Poll.Timeout)));
        var failed = Assert.IsType<PublishFailed>(await AskAsync(_one, new PublishWithAck("theirs", local, Briefly)));

        Assert.Equal(PublishFailReason.Timeout, failed.Reason);
        await Poll.UntilAsync(() => _one.Received.Any(each => ReferenceEquals(each, local)), "this node has it");
        await _one.Log.WaitForTextAsync("for 'topic' cannot leave this node");
    }

    [Fact]
    public async Task A_receiver_that_has_left_should_be_forgotten_at_once()
    {
        var path = "/user/worker";
        foreach (var node in (ClusterNode[])[_one, _other])
        {
            MediatorOf(node).Tell(new Put(node.System.ActorOf(Props.Create<Forwarder>(node.Subscriber), "worker")));
            await AskAsync(node, new Subscribe("jobs", node.Subscriber, "workers"));
        }

        await AskAsync(_one, new Subscribe("brief", _one.Subscriber));
        MediatorOf(_one).Tell(new Remove(path));
        foreach (var (topic, group) in ((string, string?)[])[("jobs", "workers"), ("brief", null), ("unknown", "unknown")])
            Assert.IsType<UnsubscribeAck>(await AskAsync(_one, new Unsubscribe(topic, _one.Subscriber, group)));

        Assert.Equal(["jobs", "topic"], ((CurrentTopics)await AskAsync(_one, GetTopics.Instance)).Topics.Order());
        Assert.IsType<PublishFailed>(await AskAsync(_one, new PublishWithAck("brief", "lost", Briefly)));
        for (var i = 0; i < 10; i++)
        {
            MediatorOf(_one).Tell(new Publish("jobs", "job", sendOneMessageToEachGroup: true));
            MediatorOf(_one).Tell(new Send(path, "job", localAffinity: true));
        }

        await Poll.UntilAsync(() => _other.Received.Count == 20, "the other node has all jobs");
    }

    [Fact]
    public async Task A_poison_pill_should_stop_no_actor_of_another_node()
    {
        MediatorOf(_one).Tell(new Publish("topic", PoisonPill.Instance));
        MediatorOf(_one).Tell(new Publish("topic", "later"));

        await _one.Subscriber.WatchAsync().WaitAsync(Poll.Timeout);
        await Poll.UntilAsync(() => _other.Received.Contains("later"), "the other node's subscriber goes on");
    }

    public async Task InitializeAsync()
    {
        _one = await ClusterNode.StartAsync();
        _other = await ClusterNode.StartAsync(_one);
        await ClusterNode.UntilLinkedAsync([_one, _other]);
    }

    public Task DisposeAsync() => Task.WhenAll(_one.DisposeAsync().AsTask(), _other.DisposeAsync().AsTask());

    private static IActorRef MediatorOf(ClusterNode node) => HyperTokenPubSub.Get(node.System).Mediator;

    private static Task<object> AskAsync(ClusterNode node, object message) => MediatorOf(node).Ask(message, Poll.Timeout);

    private sealed class Forwarder(IActorRef target) : UntypedActor
    {
        protected override void OnReceive(object message) => target.Forward(message);
    }
}
