using System.Threading.Channels;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Event;

namespace HyperToken.Clustering.Tests.Mediators;

/// <summary>A node that has not joined serves its own subscribers at once, as the tests of a service expect.</summary>
public sealed class SingleNodeTests : IAsyncLifetime
{
    private readonly ActorSystem _system = ActorSystem.Create("shop", ClusterNode.Config);
    private readonly Channel<object> _heard = Channel.CreateUnbounded<object>();

    private IActorRef Mediator => HyperTokenPubSub.Get(_system).Mediator;

    private IActorRef Listener => field ??= _system.ActorOf(Props.Create<Listening>(_heard.Writer), "listener");

    [Fact]
    public async Task Own_subscribers_should_not_wait_for_the_join_and_others_should_get_everything_after_it()
    {
        const int count = 2000;
        await using var other = await ClusterNode.StartAsync();
        await Mediator.Ask(new Subscribe("topic", Listener), Poll.Timeout);
        for (var i = 0; i < count; i++)
            Mediator.Tell(new Publish("topic", $"{i}"));
        for (var i = 0; i < count; i++)
            Assert.Equal($"{i}", await NextAsync());

        Assert.True(ClusterPeer.Of(_system).Topics.Handle.Queue.IsPaused);
        await Cluster.Get(_system).JoinAsync(other.Address);
        Mediator.Tell(new Publish("topic", $"{count}"));

        Assert.Equal($"{count}", await NextAsync());
        await Poll.UntilAsync(() => other.Received.Count > count, "the other node has everything");
        Assert.Equal(Enumerable.Range(0, count + 1).Select(i => $"{i}"), other.Received.Cast<string>());
    }

    [Fact]
    public async Task Each_group_should_get_an_early_object_once()
    {
        await using var other = await ClusterNode.StartAsync();
        var collector = other.System.ActorOf(Props.Create<Listening>(_heard.Writer));
        foreach (var group in (string[])["both", "theirs"])
            await HyperTokenPubSub.Get(other.System).Mediator.Ask(new Subscribe("jobs", collector, group), Poll.Timeout);

        await Mediator.Ask(new Subscribe("jobs", Listener, "both"), Poll.Timeout);
        Mediator.Tell(new Publish("jobs", "early", sendOneMessageToEachGroup: true));
        Assert.Equal("early", await NextAsync());

        await HyperTokenPubSub.Get(other.System).Mediator.Ask(new Subscribe("end", collector), Poll.Timeout);
        await Cluster.Get(_system).JoinAsync(other.Address);
        Mediator.Tell(new Publish("end", "end"));
        Assert.Equal(("early", "end"), (await NextAsync(), await NextAsync()));
    }

    /// <summary>Akka.NET's mediator crashes on these, and forgets its subscribers.</summary>
    [Fact]
    public async Task A_malformed_message_should_be_a_dead_letter_and_cost_nothing_else()
    {
        object[] malformed = [new Publish("topic", null), new Publish(null, "text"), new Put(null), new Subscribe("topic", null)];
        await Mediator.Ask(new Subscribe("topic", Listener), Poll.Timeout);
        _system.EventStream.Subscribe(Listener, typeof(DeadLetter));
        foreach (var message in malformed)
        {
            Mediator.Tell(message);
            Assert.Same(message, Assert.IsType<DeadLetter>(await NextAsync()).Message);
        }

        Mediator.Tell(new Publish("topic", "fine"));
        Assert.Equal("fine", await NextAsync());
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate();

    private Task<object> NextAsync() => _heard.Reader.ReadAsync().AsTask().WaitAsync(Poll.Timeout);

    private sealed class Listening(ChannelWriter<object> heard) : UntypedActor
    {
        protected override void OnReceive(object message) => heard.TryWrite(message);
    }
}
