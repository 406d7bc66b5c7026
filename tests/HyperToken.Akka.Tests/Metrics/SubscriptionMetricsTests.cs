using HyperToken.Metrics;
using HyperToken.Topics;

namespace HyperToken.Tests.Metrics;

[Collection(Observer.Collection)]
public sealed class SubscriptionMetricsTests : LiveTestKit
{
    [Fact]
    public async Task A_subscriber_that_does_not_confirm_should_be_behind_until_it_does()
    {
        var peer = (await StartNetworkAsync(1))[0];
        var topics = await HyperTokenTopics.StartAsync(peer);
        await topics.SubscribeNamedAsync("orders", "billing", TestActor);
        using var metrics = await PeerMetrics.StartAsync(peer);
        using var observer = new Observer(peer);

        await topics.PublishAsync("orders", "tea");
        var order = await ExpectMsgAsync<Confirmable>(Patience);
        await AwaitConditionAsync(async () => await ReadAsync("behind") == 1 && await ReadAsync("delay") > 0, Patience);

        order.Confirm();
        await AwaitConditionAsync(async () => await ReadAsync("behind") == 0 && await ReadAsync("delay") == 0 && await ReadAsync("gaps") == 0, Patience);

        async Task<double?> ReadAsync(string name)
        {
            await metrics.RefreshAsync();
            return observer.Observe()
                .SingleOrDefault(each => each.Name == $"hypertoken.subscription.{name}" && each.Tags == "hypertoken.subscription=billing,hypertoken.topic=orders")?.Value;
        }
    }
}
