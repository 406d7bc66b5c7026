using HyperToken.Messaging.Payloads;
using HyperToken.Serialization;
using HyperToken.TopicHosts;

namespace HyperToken.Tests.Topics;

public sealed class ObjectTypeTests : TopicsTestKit
{
    [Fact]
    public async Task Collection_expressions_and_queries_should_reach_other_nodes()
    {
        var topics = await StartTopicsAsync(2);
        await topics[1].SubscribeAsync("trips", TestActor);
        List<Leg> legs = [new(1), new(2)];
        foreach (var sent in (IEnumerable<Leg>[])
        [
            [], [new(1)], [new(1), new(2)], [.. legs.Where(leg => leg.Number > 1)], legs.Select(leg => leg with { }),
        ])
        {
            await topics[0].PublishAsync("trips", new Trip([.. sent], sent));
            var trip = ExpectMsg<Trip>();
            Assert.Equal(sent, trip.Legs);
            Assert.Equal(sent, trip.Query);
        }
    }

    [Fact]
    public async Task Each_unreadable_type_should_be_logged_once_and_counted()
    {
        var topics = await StartTopicsAsync(2);
        await topics[1].SubscribeAsync("topic", TestActor);
        await EventFilter.Warning(contains: "cannot be read (1 so far)").ExpectAsync(2, async () =>
        {
            foreach (var type in (string[])["Shop.Order", "Shop.Refund", "Shop.Order"])
            {
                var message = new TopicMessage("topic", TopicJson.SerializerId, $"{type}, Shop", "{}"u8.ToArray(), Sender: "");
                await topics[0].Peer.BroadcastAsync(TopicMessage.MessageType, message.ToPayload());
            }

            await topics[0].PublishAsync("topic", "next");
            ExpectMsg("next");
        });

        Assert.Equal(
            new Dictionary<string, long> { ["Shop.Order"] = 2, ["Shop.Refund"] = 1 },
            (await topics[1].Peer.InspectAsync()).Topics.Unreadable.ToDictionary());
    }

    private sealed record Leg(int Number);

    private sealed record Trip(IReadOnlyList<Leg> Legs, IEnumerable<Leg> Query);
}
