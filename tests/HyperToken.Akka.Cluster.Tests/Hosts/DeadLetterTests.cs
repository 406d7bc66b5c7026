using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Event;
using HyperToken.Peers;

namespace HyperToken.Clustering.Tests.Hosts;

/// <summary>A service that starts and stops gracefully logs no dead letter that HyperToken has caused.</summary>
public sealed class DeadLetterTests
{
    private readonly ConcurrentQueue<string> _letters = [];

    /// <summary>Most dead letters result from races that a cluster test cannot reproduce reliably.</summary>
    [Fact]
    public void Every_message_among_our_own_actors_should_be_left_out_of_the_log_of_dead_letters()
    {
        var logged =
            from package in new[] { typeof(HyperTokenPeer), typeof(ClusterPeer), typeof(Relay.RelayMiddleware) }
            from type in package.Assembly.GetTypes()
            where !type.IsVisible && type.IsAssignableTo(typeof(INoSerializationVerificationNeeded))
            where !type.IsAssignableTo(typeof(IDeadLetterSuppression)) && !IsForApplications(type)
            select type.FullName;
        Assert.True(!logged.Any(), string.Join('\n', logged));

        // The mediator's messages carry those of the application, which wants to hear of their loss.
        static bool IsForApplications(Type type) => type.IsAssignableTo(typeof(IPeerEvent)) || type.IsAssignableTo(typeof(Confirmable))
            || type.Namespace == typeof(PubSub.Mediator).Namespace || type.DeclaringType == typeof(TopicHosts.TopicHost)
            || type == typeof(TopicHosts.RoutedPublication);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("")]
    [InlineData(ClusterNode.Direct)]
    public async Task Nodes_that_come_and_go_should_cause_no_dead_letters(string config)
    {
        await using var first = await StartAsync(seed: null, config);
        await using var second = await StartAsync(first, config);
        await using var third = await StartAsync(first, config);
        await third.StopAsync();
        await using var fourth = await StartAsync(first, config);
        await first.StopAsync();
        await Task.WhenAll(second.StopAsync(), fourth.StopAsync());
        Assert.True(_letters.IsEmpty, string.Join('\n', _letters.Distinct()));
    }

    private async Task<TestHost> StartAsync(TestHost? seed, string config)
    {
        var host = new TestHost();
        host.AddAkka(config, akka => akka.WithHyperToken());
        host.System.EventStream.Subscribe(new Recorder(host.System, _letters), typeof(DeadLetter));
        host.System.EventStream.Subscribe(new Recorder(host.System, _letters), typeof(UnhandledMessage));
        await host.JoinAsync(seed);

        var (node, mediator) = (ClusterPeer.Of(host.System), HyperTokenPubSub.Get(host.System).Mediator);
        var subscriber = host.System.ActorOf(Props.Create<Confirmer>());
        await mediator.Ask<SubscribeAck>(new Subscribe("news", subscriber), Poll.Timeout);
        await node.Topics.SubscribeNamedAsync("orders", "archive", subscriber).WaitAsync(Poll.Timeout);
        await node.Topics.SubscribeGroupAsync("orders", "billing", subscriber).WaitAsync(Poll.Timeout);
        await node.Status.AskAsync();
        mediator.Tell(new Publish("news", "open"));
        for (var order = 0; order < 50; order++)
            await node.Topics.PublishAsync("orders", order);

        return host;
    }

    private sealed class Confirmer : UntypedActor
    {
        protected override void OnReceive(object message) => (message as Confirmable)?.Confirm();
    }

    /// <summary>This is not an actor, so it also receives the last dead letters of a shutdown.</summary>
    private sealed class Recorder(ActorSystem system, ConcurrentQueue<string> letters) : MinimalActorRef
    {
        public override ActorPath Path { get; } = system.DeadLetters.Path / $"recorder-{Guid.NewGuid():N}";

        public override IActorRefProvider Provider => ((ExtendedActorSystem)system).Provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            var letter = (AllDeadLetters)message;
            var text = $"{WrappedMessage.Unwrap(letter.Message).GetType()} from {letter.Sender?.Path} to {letter.Recipient.Path}";
            if (text.Contains("hypertoken", StringComparison.OrdinalIgnoreCase))
                letters.Enqueue(text);
        }
    }
}
