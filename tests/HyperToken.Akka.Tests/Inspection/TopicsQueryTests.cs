using HyperToken.Inspection;
using HyperToken.Operations;
using HyperToken.Tests.Faults;
using HyperToken.Topics;

namespace HyperToken.Tests.Inspection;

public sealed class TopicsQueryTests : FaultTestKit
{
    [Fact]
    public async Task A_larger_network_should_be_asked_once_and_open_no_sessions()
    {
        var peers = await StartNetworkAsync(50);
        await Task.WhenAll(peers.SkipLast(1).Select(peer => NetworkStatus.StartAsync(peer)));
        await (await HyperTokenTopics.StartAsync(peers[1])).SubscribeAsync("orders", TestActor);
        await (await HyperTokenTopics.StartAsync(peers[2])).SubscribeAsync("prices", TestActor);

        var view = (TopicsView)await new TopicsQuery(peers[0]).AnswerAsync("orders", CancellationToken.None);

        Assert.Equal([new ListenerView("orders", "topic", Name: null, peers[1].Id.ShortId, Actors: 1)], view.Subscribers);
        Assert.Equal(["1 of 49 other nodes"], view.SilentNodes);
        Assert.DoesNotContain(true, await Task.WhenAll(peers.Select(peer => peer.Messaging.HasRegistryAsync())));
    }

    [Fact]
    public async Task Peers_that_answer_no_status_requests_should_count_as_silent_and_open_no_sessions()
    {
        var peers = await StartNetworkAsync(50);
        await (await HyperTokenTopics.StartAsync(peers[1])).SubscribeAsync("orders", TestActor);

        var view = (TopicsView)await new TopicsQuery(peers[0]).AnswerAsync("orders", CancellationToken.None);

        Assert.Equal(["49 of 49 other nodes"], view.SilentNodes);
        Assert.DoesNotContain(true, await Task.WhenAll(peers.Select(peer => peer.Messaging.HasRegistryAsync())));
    }
}
