using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Tools.PublishSubscribe;
using HyperToken.Clustering.Tests.Serializers.Corpus;
using HyperToken.Topics;

namespace HyperToken.Clustering.Tests.Serializers;

[Trait("Category", "Slow")]
[Trait("Run", "Nightly")]
public sealed class CorpusDeliveryTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    [Theory]
    [InlineData(Format.Json)]
    [InlineData(Format.Hyperion)]
    public async Task Every_sample_should_arrive_through_topics_replies_the_mediator_and_the_log(Format format)
    {
        var config = TopicCodec.ConfigOf(format);
        using var codec = new TopicCodec(config);
        ISample[] messages = [.. MessageCorpus.All.Select((sample, seed) => sample.Create(seed)).Where(codec.AssertArrivesOrIsRefused)];
        var withLog = $"{config}\nhypertoken.log.path = \"{_folder.FullName.Replace('\\', '/')}/log.db\"";
        await using (var receiver = await ClusterNode.StartAsync(config: withLog))
        await using (var publisher = await ClusterNode.StartAsync(receiver, config: config))
        {
            await ClusterNode.UntilLinkedAsync([receiver, publisher]);
            foreach (var message in messages)
                await publisher.PublishAsync(message);

            await AssertReceivedAsync(receiver, messages);

            await publisher.Peer.Topics.SubscribeAsync("samples", publisher.System.ActorOf(Props.Create(() => new Answering(messages))));
            foreach (var (index, message) in messages.Index())
                State.AssertEqual(message, await receiver.Peer.Topics.AskAsync<ISample>("samples", index, Poll.Timeout));

            var mediator = HyperTokenPubSub.Get(publisher.System).Mediator;
            await HyperTokenPubSub.Get(receiver.System).Mediator.Ask(new Subscribe("news", receiver.Subscriber), Poll.Timeout);
            await Poll.UntilAsync(
                async () => (await mediator.Ask<CurrentTopics>(GetTopics.Instance, Poll.Timeout)).Topics.Contains("news"),
                "the subscription has spread");
            Array.ForEach(messages, message => mediator.Tell(new Publish("news", message)));
            await AssertReceivedAsync(receiver, messages);
        }

        await using var restarted = await ClusterNode.StartAsync(config: withLog);
        await using var replay = await restarted.Peer.Topics.HandleAsync<ISample>(
            "topic", new() { Name = "replay", Start = SubscriptionStart.Beginning }, (stored, _) =>
            {
                restarted.Received.Enqueue(stored.Message);
                return Task.CompletedTask;
            });
        await AssertReceivedAsync(restarted, messages);
    }

    [Fact]
    public async Task A_parked_message_should_keep_its_defaults()
    {
        await using var node = await ClusterNode.StartAsync();
        var (topics, billing) = (node.Peer.Topics, SubscriptionId.Group("orders", "billing"));
        var handled = new ConcurrentQueue<bool>();
        await using var group = await topics.HandleAsync<Initialized>("orders", new() { Group = "billing", MaxAttempts = 1 }, (order, _) =>
        {
            handled.Enqueue(order.Message.ChargeCard);
            throw new InvalidOperationException("The bank is closed.");
        });
        await topics.PublishAsync("orders", new Initialized { ChargeCard = false });
        await Poll.UntilAsync(async () => await topics.Subscriptions.FailedAsync(billing) is [{ IsParked: true }], "the order is parked");
        Assert.False(Assert.IsType<Initialized>((await topics.Subscriptions.FailedAsync(billing))[0].Message).ChargeCard);

        await topics.Subscriptions.RetryParkedAsync(billing);
        await Poll.UntilAsync(() => handled.Count >= 2, "the order is retried");
        Assert.DoesNotContain(true, handled);
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static async Task AssertReceivedAsync(ClusterNode node, ISample[] messages)
    {
        await Poll.UntilAsync(() => node.Received.Count >= messages.Length, "all samples have arrived");
        Assert.All(messages.Zip(node.Received), pair => State.AssertEqual(pair.First, pair.Second));
        node.Received.Clear();
    }

    private sealed class Answering(ISample[] messages) : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(messages[(int)message]);
    }
}
