using HyperToken.Topics;
using Union = Microsoft.FSharp.Core.FSharpChoice<string, int>;

namespace HyperToken.Clustering.Tests.Serializers;

/// <summary>Json.NET writes a union without the name of its type.</summary>
public sealed class FSharpUnionTests
{
    private static readonly Union Tea = Union.NewChoice1Of2("tea");

    [Theory]
    [InlineData(Format.Json)]
    [InlineData(Format.FastJson)]
    public void A_union_should_arrive_in_a_member_of_its_type_and_otherwise_its_publisher_should_be_warned(Format format)
    {
        using var codec = new TopicCodec(format);
        Assert.Equal(Tea, codec.Copy(new Wrapped<Union>(Tea)).Value);
        Assert.Equal(Union.NewChoice2Of2(0), codec.Copy(new Wrapped<Union>(Union.NewChoice2Of2(0))).Value);
        Assert.Empty(codec.Warnings);

        codec.Write(Tea);
        codec.Write(new Wrapped<object>(Union.NewChoice2Of2(1)));

        Assert.Equal(2, codec.Warnings.Count(warning => warning.Contains("arrives as a JObject")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_bare_union_on_a_durable_topic_should_be_parked_and_hold_up_nothing(bool isGroup)
    {
        await using var node = await ClusterNode.StartAsync(config: $$"""
            hypertoken { topics.durable = [{topic = orders, {{ClusterNode.Anywhere}} }], log.gap-timeout = 1 s }
            """);
        var topics = node.Peer.Topics;
        var id = isGroup ? SubscriptionId.Group("orders", "billing") : SubscriptionId.Named("orders", "billing");
        var later = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await topics.HandleAsync<Wrapped<Union>>(
            "orders", isGroup ? new() { Group = "billing" } : new() { Name = "billing" }, async (_, _) => later.TrySetResult());

        await topics.PublishAsync("orders", Tea);
        await topics.PublishAsync("orders", new Wrapped<Union>(Tea));

        await later.Task.WaitAsync(Poll.Timeout);
        await Poll.UntilAsync(async () => await topics.Subscriptions.FailedAsync(id) is [{ IsParked: true }], "the union is parked");
    }

    public sealed record Wrapped<T>(T Value);
}
