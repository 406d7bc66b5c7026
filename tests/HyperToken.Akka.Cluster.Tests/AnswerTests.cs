using System.Collections.Immutable;
using Akka.Actor;

namespace HyperToken.Clustering.Tests;

/// <summary>Answers to <c>AskAsync</c> that come from another node.</summary>
[Trait("Category", "Slow")]
public sealed class AnswerTests
{
    [Fact]
    public async Task An_answer_should_arrive_as_a_published_object_would()
    {
        await using var asker = await ClusterNode.StartAsync();
        await using var other = await ClusterNode.StartAsync(asker);
        var text = new string('ß', 500_000);
        var keeper = other.System.ActorOf(Props.Empty);
        await AnswerWithAsync(other, "long", text);
        await AnswerWithAsync(other, "stock", new Stock([1, 2], ImmutableDictionary<string, int>.Empty.Add("tea", 3), keeper));

        Assert.Equal(text, await asker.Peer.Topics.AskAsync<string>("long", "?", Poll.Timeout));
        var stock = await asker.Peer.Topics.AskAsync<Stock>("stock", "?", Poll.Timeout);
        Assert.Equal([1, 2], stock.Shelves);
        Assert.Equal((3, other.Address), (stock.Counts["tea"], stock.Keeper.Path.Address));
    }

    [Fact]
    public async Task The_asker_should_learn_why_an_answer_cannot_be_sent()
    {
        await using var asker = await ClusterNode.StartAsync();
        await using var other = await ClusterNode.StartAsync(asker, config: "hypertoken.broadcast.max-payload = 1 MiB");
        await AnswerWithAsync(other, "long", new byte[2 << 20]);

        await Poll.UntilAsync(
            async () => (await Assert.ThrowsAsync<AskTimeoutException>(
                () => asker.Peer.Topics.AskAsync<byte[]>("long", "?", TimeSpan.FromMilliseconds(500)))).Message.Contains("max-payload"),
            "the time-out names the limit");
        await other.Log.WaitForTextAsync("An answer to a question of topic 'long' is not sent");
        await asker.Log.WaitForTextAsync("is lost: It has");
    }

    /// <summary>An application may answer to the sender's path, and ask with an ordinary temporary actor.</summary>
    [Fact]
    public async Task Plain_askers_and_plain_answers_should_go_on_working()
    {
        await using var asker = await ClusterNode.StartAsync();
        await using var other = await ClusterNode.StartAsync(asker);
        await AnswerWithAsync(other, "new", "tea");
        await other.Peer.Topics.SubscribeAsync("old", other.System.ActorOf(Props.Create(() => new AnsweringToPath())));

        Assert.Equal("tea", await asker.Peer.Topics.AskAsync<string>("old", "tea", Poll.Timeout));
        Assert.Equal("tea", await asker.System.DeadLetters.Ask<string>(
            sender => asker.Peer.Topics.PublishAsync("new", "?", sender), Poll.Timeout, CancellationToken.None));
    }

    private static Task AnswerWithAsync(ClusterNode node, string topic, object answer) =>
        node.Peer.Topics.SubscribeAsync(topic, node.System.ActorOf(Props.Create(() => new Answering(answer))));

    private sealed record Stock(IReadOnlyList<int> Shelves, ImmutableDictionary<string, int> Counts, IActorRef Keeper);

    private sealed class Answering(object answer) : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(answer);
    }

    private sealed class AnsweringToPath : UntypedActor
    {
        protected override void OnReceive(object message) =>
            ((ExtendedActorSystem)Context.System).Provider.ResolveActorRef(Sender.Path.ToSerializationFormat()).Tell(message);
    }
}
