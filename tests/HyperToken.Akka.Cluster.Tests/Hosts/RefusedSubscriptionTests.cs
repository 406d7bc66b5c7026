using Akka.Actor;

namespace HyperToken.Clustering.Tests.Hosts;

public sealed class RefusedSubscriptionTests
{
    [Fact]
    public async Task The_257th_named_subscription_should_tell_its_actor_that_it_has_failed()
    {
        await using var node = await ClusterNode.StartAsync();
        var (topics, heard) = (node.Peer.Topics, new TaskCompletionSource<object>());
        var entity = node.System.ActorOf(Props.Create<Entity>(heard));
        await Task.WhenAll(Enumerable.Range(1, 256).Select(number => topics.SubscribeNamedAsync("orders", $"entity-{number}", entity)))
            .WaitAsync(Poll.Timeout);

        topics.SubscribeNamed("orders", "entity-257", entity);
        var cause = Assert.IsType<Status.Failure>(await heard.Task.WaitAsync(Poll.Timeout)).Cause;
        Assert.Matches("entity-257.*at most 256", Assert.IsType<InvalidOperationException>(cause).Message);
    }

    private sealed class Entity(TaskCompletionSource<object> heard) : UntypedActor
    {
        protected override void OnReceive(object message) => heard.TrySetResult(message);
    }
}
