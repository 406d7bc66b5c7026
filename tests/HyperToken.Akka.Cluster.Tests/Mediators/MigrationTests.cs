using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Event;
using Akka.Hosting;
using HyperToken.Clustering.Tests.Hosts;

namespace HyperToken.Clustering.Tests.Mediators;

public sealed class MigrationTests
{
    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("off", "'jobs', 'left/behind', 'unheard'.")]
    [InlineData("listen", "'left/behind'.")]
    public async Task A_warning_and_status_should_name_the_topics_that_are_left_on_Akka_s_mediator(string step, string expected)
    {
        await using var node = await ClusterNode.StartAsync(config: $"hypertoken.topics.distributed-pub-sub = {step}");
        await HyperTokenPubSub.Get(node.System).Mediator.Ask(new Subscribe("moved", node.Subscriber), Poll.Timeout);
        var missed = DistributedPubSub.Get(node.System).Mediator;
        missed.Tell(new Subscribe("left/behind", node.Subscriber));
        missed.Tell(new Subscribe("jobs", node.Subscriber, "workers"));

        await node.Log.WaitForTextAsync("These topics are left on Akka.NET's mediator: '");
        missed.Tell(new Publish("unheard", "text"));

        await Poll.UntilAsync(
            async () => (await node.Peer.Status.AskAsync()).Nodes[0].Troubles.Any(trouble => trouble.Contains($"mediator: {expected}")),
            $"status names {expected}");
    }

    [Fact]
    public async Task The_log_should_blame_a_dead_letter_on_the_lack_of_subscribers_and_not_on_the_mediator()
    {
        await using var node = await ClusterNode.StartAsync(config: "akka.log-dead-letters = on");
        var mediator = HyperTokenPubSub.Get(node.System).Mediator;
        var publish = new Publish("unheard", "text");
        node.System.EventStream.Subscribe(node.Subscriber, typeof(DeadLetter));

        mediator.Tell(publish);

        await node.Log.WaitForTextAsync("then the subscribers of 'unheard' (no subscribers found: DeadLetterWithNoSubscribers)");
        await Poll.UntilAsync(
            () => node.Received.OfType<DeadLetter>().Any(letter => publish.Equals(letter.Message) && mediator.Equals(letter.Recipient)),
            "applications get the dead letter of the mediator");
    }

    [Theory]
    [InlineData("backend", false)]
    [InlineData("frontend", true)]
    public async Task The_recipe_for_a_host_should_keep_the_role(string ownRole, bool isLeftOut)
    {
        await using var host = new TestHost();
        host.AddAkka($"akka.cluster.roles = [{ownRole}]", akka => akka
            .AddHocon("akka.cluster.pub-sub.role = backend", HoconAddMode.Prepend)
            .WithHyperToken()
            .WithActors((system, registry) => registry.Register<DistributedPubSub>(HyperTokenPubSub.Get(system).Mediator)));

        await host.JoinAsync();

        Assert.Equal(isLeftOut, ActorRegistry.For(host.System).Get<DistributedPubSub>().Equals(host.System.DeadLetters));
    }
}
