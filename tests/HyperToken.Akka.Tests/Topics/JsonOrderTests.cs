using System.Collections.Concurrent;
using System.Runtime.Serialization;
using System.Text;
using System.Text.Json.Serialization;
using HyperToken.Messaging.Payloads;
using HyperToken.Topics;

namespace HyperToken.Tests.Topics;

/// <summary>With default settings, an order reaches another node unchanged, or its publisher throws.</summary>
public sealed class JsonOrderTests : TopicsTestKit
{
    private const int AkkaJson = 1, TopicJson = 7414;

    [Fact]
    public async Task A_member_with_JsonIgnore_should_stay_where_it_is()
    {
        var topics = await StartTopicsAsync(2);
        await topics[1].SubscribeAsync("orders", TestActor);
        var order = new PaidOrder("tea", Card: "4111111111111111");

        await topics[0].PublishAsync("orders", order);

        ExpectMsg(order with { Card = null });
        var payload = topics[0].Handle.Writer.Write("orders", order, sender: null, isSelective: false, isDurable: true);
        Assert.DoesNotContain(order.Card!, Encoding.Latin1.GetString(payload), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_amount_in_a_private_field_should_be_refused_by_its_name()
    {
        var topics = await StartTopicsAsync(2);

        var refusal = await Assert.ThrowsAsync<SerializationException>(() => topics[0].PublishAsync("orders", new Bill().Add(1999)));

        Assert.Matches(@"'_cents'.*\[JsonInclude\]", refusal.Message);
    }

    [Fact]
    public async Task A_dictionary_that_ignores_case_should_be_refused_by_its_name()
    {
        var topics = await StartTopicsAsync(2);
        var order = new DiscountedOrder(new(StringComparer.OrdinalIgnoreCase) { ["spring"] = 20 });

        var refusal = await Assert.ThrowsAsync<SerializationException>(() => topics[0].PublishAsync("orders", order));

        Assert.Matches("'Discounts'.*comparer", refusal.Message);
    }

    [Fact]
    public async Task A_string_that_looks_like_a_date_should_stay_a_string()
    {
        var topics = await StartTopicsAsync(2);
        await topics[1].SubscribeAsync("orders", TestActor);
        var order = new NotedOrder("2026-01-02T03:04:05+05:30");

        await topics[0].PublishAsync("orders", order);

        ExpectMsg(order);
    }

    [Theory]
    [InlineData(AkkaJson, null)]
    [InlineData(AkkaJson, "billing")]
    [InlineData(TopicJson, null)]
    [InlineData(TopicJson, "billing")]
    public async Task A_handler_s_node_should_not_create_another_type_of_the_application(int serializer, string? name)
    {
        var topics = await StartTopicsAsync(2);
        var handled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await topics[1].HandleAsync<NotedOrder>("orders", new() { Name = name }, async (_, _) => handled.TrySetResult());
        var id = $"{Guid.NewGuid()}";

        await ForgeAsync(topics[0], serializer, typeof(Watched), $$"""{"Id":"{{id}}"}""");
        await topics[0].PublishAsync("orders", new NotedOrder("last"));

        await handled.Task.WaitAsync(WaitTimeout);
        Assert.DoesNotContain(id, Watched.Created);
    }

    [Theory]
    [InlineData(AkkaJson)]
    [InlineData(TopicJson)]
    public async Task An_actor_should_get_the_application_s_types_and_no_other_class_of_the_framework(int serializer)
    {
        var topics = await StartTopicsAsync(2);
        await topics[1].SubscribeAsync("orders", TestActor);
        var process = $$"""{"$type":"{{typeof(System.Diagnostics.ProcessStartInfo).AssemblyQualifiedName}}"}""";

        await ForgeAsync(topics[0], serializer, typeof(System.Diagnostics.ProcessStartInfo), """{"FileName":"a"}""");
        await ForgeAsync(topics[0], serializer, typeof(NotedOrder), $$"""{"Note":{{process}}}""");
        await ForgeAsync(topics[0], serializer, typeof(Box<System.Diagnostics.ProcessStartInfo>), """{"Content":{}}""");
        await ForgeAsync(topics[0], serializer, typeof(Watched), """{"Id":"own"}""");

        Assert.Equal("own", ExpectMsg<Watched>().Id);
        Assert.Equal(3, topics[1].Unreadable);
    }

    private static Task ForgeAsync(HyperTokenTopics from, int serializer, Type type, string json)
    {
        var name = type.AssemblyQualifiedName!;
        var message = serializer == AkkaJson
            ? new TopicMessage("orders", serializer, "", Encoding.UTF8.GetBytes($$"""{"$type":"{{name}}",{{json[1..]}}"""), Sender: "")
            : new TopicMessage("orders", serializer, name, Encoding.UTF8.GetBytes(json), Sender: "");
        return from.Peer.BroadcastAsync(TopicMessage.MessageType, message.ToPayload());
    }

    private sealed record PaidOrder(string Article, [property: JsonIgnore] string? Card);

    private sealed record DiscountedOrder(Dictionary<string, int> Discounts);

    private sealed record NotedOrder(object Note);

    private sealed record Box<T>(T Content);

    private sealed class Bill
    {
        private int _cents;

        public Bill Add(int cents)
        {
            _cents += cents;
            return this;
        }
    }

    private sealed class Watched
    {
        public Watched(string id)
        {
            Id = id;
            Created.Add(id);
        }

        public static ConcurrentBag<string> Created { get; } = [];

        public string Id { get; }
    }
}
