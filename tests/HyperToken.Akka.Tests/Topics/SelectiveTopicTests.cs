using Akka.Actor;
using HyperToken.TopicHosts;
using HyperToken.Configuration;
using HyperToken.Inspection;
using HyperToken.Messaging.Topics;
using HyperToken.Operations;
using HyperToken.Topics;

namespace HyperToken.Tests.Topics;

public sealed class SelectiveTopicTests() : TopicsTestKit("""hypertoken.topics.selective = ["prices.>", "orders"]""")
{
    [Fact]
    public async Task Objects_should_go_to_the_nodes_with_subscribers_and_to_no_others()
    {
        var topics = await StartTopicsAsync(4);
        var (here, there) = (CreateTestProbe(), CreateTestProbe());
        topics[0].Subscribe("prices.tea", here);
        await topics[2].SubscribeAsync("prices.tea", there);
        var large = new string('x', 2 << 20);

        await Task.WhenAll(
            Enumerable.Range(0, 500).Select(i => topics[0].PublishAsync("prices.tea", i == 250 ? large : $"{i}", TestActor)));

        Assert.All(
            [here, there],
            subscriber => Assert.Equal(Enumerable.Range(0, 500).Select(i => i == 250 ? large : $"{i}"), subscriber.ReceiveN(500)));
        Assert.Equal(TestActor, there.Sender);
        await AwaitAssertAsync(async () => Assert.Equal(500, (await topics[0].Peer.InspectAsync()).Topics.Counters.Sent), WaitTimeout);
        Assert.Equal(0, (await topics[0].Peer.InspectAsync()).Counters.Published);
    }

    [Theory]
    [InlineData("prices")]
    [InlineData("broadcast")]
    public async Task A_pattern_should_bring_each_matching_object_once(string root)
    {
        var topics = await StartTopicsAsync(2);
        await topics[1].SubscribePatternAsync($"{root}.*", TestActor);
        await topics[1].SubscribePatternAsync($"{root}.>", TestActor);
        await topics[1].SubscribeAsync($"{root}.tea", TestActor, TopicDelivery.AtOnce);
        foreach (var topic in (string[])[$"{root}.tea", root, $"{root}.tea.green"])
            await topics[0].PublishAsync(topic, topic);

        Assert.Equal([$"{root}.tea", $"{root}.tea.green"], ReceiveN(2));
        await topics[1].UnsubscribePatternAsync($"{root}.>", TestActor);
        await topics[0].PublishAsync($"{root}.tea.black", "too deep");
        await topics[0].PublishAsync($"{root}.coffee", "last");
        ExpectMsg("last");
    }

    [Theory]
    [InlineData("prices.>.tea")]
    [InlineData("prices..tea")]
    public async Task A_malformed_pattern_should_be_refused(string pattern)
    {
        var topics = Assert.Single(await StartTopicsAsync(1));
        Assert.Contains(pattern, Assert.Throws<ArgumentException>(() => topics.SubscribePattern(pattern, TestActor)).Message);
        Assert.Throws<HyperTokenConfigurationException>(() => Settings($"hypertoken.topics.selective = [\"{pattern}\"]"));
    }

    [Fact]
    public async Task A_named_subscriber_should_get_what_was_published_while_it_was_away_and_a_plain_one_no_second_copy()
    {
        var topics = await StartTopicsAsync(2);
        var plain = CreateTestProbe();
        await topics[1].SubscribeAsync("orders", plain);
        await topics[1].SubscribeNamedAsync("orders", "billing", TestActor);
        await topics[1].UnsubscribeNamedAsync("orders", "billing");

        await topics[0].PublishAsync("orders", "tea");
        Assert.Equal(1, (await topics[0].PublishAcknowledgedAsync("orders", "cup", WaitTimeout)).Reached);
        await topics[0].PublishAsync("orders", "pot");
        await topics[1].SubscribeNamedAsync("orders", "billing", TestActor);

        Assert.Equal(["tea", "cup", "pot"], ReceiveN(3).Cast<Confirmable<string>>().Select(each => each.Message));
        await topics[0].PublishAsync("orders", "last");
        Assert.Equal(["tea", "cup", "pot", "last"], plain.ReceiveN(4));
    }

    [Fact]
    public async Task A_node_that_publishes_and_leaves_at_once_should_lose_nothing()
    {
        var topics = await StartTopicsAsync(2);
        await topics[0].SubscribeAsync("orders", TestActor);
        var published = Task.WhenAll(Enumerable.Range(0, 1000).Select(i => topics[1].PublishAsync("orders", i)));
        await topics[1].Peer.Stop.StopAsync(WaitTimeout, drainLimit: WaitTimeout);

        await published;
        Assert.Equal(Enumerable.Range(0, 1000), ReceiveN(1000).Cast<int>());
        await Assert.ThrowsAsync<PeerUnavailableException>(() => topics[1].PublishAsync("orders", "late"));
    }

    [Fact]
    public async Task Subscriptions_should_survive_a_crash_of_the_topics_actor()
    {
        var failing = new Calls<TopicComponent>([_ => throw new InvalidOperationException()]);
        var topics = await StartTopicsAsync(2);
        await topics[1].SubscribeAsync("orders", TestActor);
        foreach (var node in topics)
            await EventFilter.Exception<InvalidOperationException>().ExpectOneAsync(() => Task.Run(() => node.Actor.Tell(failing)));

        await topics[0].PublishAsync("orders", "tea");
        ExpectMsg("tea");
    }

    [Fact]
    public async Task Every_node_should_be_able_to_list_the_subscribers_also_one_without_topics()
    {
        var peers = await StartNetworkAsync(3);
        var (first, second) = (await HyperTokenTopics.StartAsync(peers[0]), await HyperTokenTopics.StartAsync(peers[1]));
        var stopping = CreateTestProbe();
        await first.SubscribeAsync("prices.tea", TestActor);
        await first.SubscribeAsync("prices.tea", stopping);
        await first.SubscribeAsync("other", TestActor);
        await second.SubscribePatternAsync("prices.*", TestActor);
        await second.SubscribeGroupAsync("prices.tea", "billing", TestActor);
        await second.SubscribeNamedAsync("prices.tea", "archive", TestActor);

        var (one, other) =
            (new TopicSubscribers(peers[0].Id.ShortId, peers[0].Id, 2), new TopicSubscribers(peers[1].Id.ShortId, peers[1].Id, 1));
        Assert.Equivalent(
            (TopicSubscribers[])
            [
                one,
                other with { Pattern = "prices.*" },
                other with { Group = "billing" },
                other with { Name = "archive" },
            ],
            await first.SubscribersAsync("prices.tea"),
            strict: true);
        var view = (TopicsView)await PeerQueries.Of(peers[2])
            .Single(query => query.Name == "topics")
            .AnswerAsync("", CancellationToken.None);
        Assert.Equal(["group", "named", "pattern", "topic", "topic"], view.Subscribers.Select(each => each.Kind).Order());
        var status = await (await NetworkStatus.StartAsync(peers[0])).AskAsync();
        Assert.Equal(new Dictionary<string, int> { ["prices.tea"] = 2, ["other"] = 1 }, status.Nodes[0].Topics);

        Sys.Stop(stopping);
        await AwaitConditionAsync(async () => (await second.SubscribersAsync("prices.tea")).Contains(one with { Count = 1 }), WaitTimeout);
    }
}
