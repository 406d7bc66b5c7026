using System.Diagnostics;
using System.Runtime.Serialization;
using System.Text;
using System.Text.Json.Nodes;
using Akka.Actor;
using Akka.Serialization;
using HyperToken.Clustering.Tests.Serializers.Corpus;
using HyperToken.Messaging.Payloads;
using HyperToken.Topics;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Clustering.Tests.Serializers;

/// <summary>The cases of stored JSON that <see cref="ReleasedBytes"/> cannot hold.</summary>
public sealed class StoredJsonTests : IDisposable
{
    private readonly TopicCodec _json = new();

    [Fact]
    public void References_to_actors_and_to_the_message_itself_should_arrive()
    {
        var actor = _json.System.ActorOf(Props.Empty, "billing");
        var members = $$$"""
            "Next":{"$ref":"1"},
            "Actor":{"$type":"Akka.Actor.ActorRefBase+Surrogate, Akka","Path":"{{{actor.Path.ToSerializationFormat()}}}"}
            """;

        var link = Assert.IsType<Link>(_json.Read(Stored(typeof(Link), members)));

        Assert.Same(link, link.Next);
        Assert.Same(actor, link.Actor);
    }

    [Fact]
    public void A_surrogate_should_reach_the_handler_of_the_type_that_it_stands_for()
    {
        var address = ReleasedBytes.Of9c241c00.Single(each => each.Name == "address").Stored;

        Assert.Equal(new Address("akka", "shop"), _json.Read(address, typeof(Address)));
    }

    [Fact]
    public void A_JsonValue_should_not_depend_on_the_internal_classes_of_its_runtime() => State.AssertEqual(
        JsonValue.Create(1), _json.Read(Stored("""{"$type":"System.Text.Json.Nodes.JsonValueOfOld, System.Text.Json","$data":"1"} """)));

    [Fact]
    public void A_message_should_not_assign_private_or_ignored_members()
    {
        const string Members = """
            "IsAdmin":true,"IsOwner":true,"IsTrusted":true,"Events":["opened"],"<IsAdmin>k__BackingField":true,"$defaults":"IsLocked"
            """;

        State.AssertEqual(new Account(), _json.Read(Stored(typeof(Account), Members)));
    }

    [Fact]
    public void A_class_of_the_framework_should_arrive_only_where_the_application_declares_it()
    {
        var value = $$"""
            "Value":{"$type":"{{typeof(ProcessStartInfo).AssemblyQualifiedName}}","FileName":"a"}
            """;

        Assert.Equal("a", Assert.IsType<Launch>(_json.Read(Stored(typeof(Launch), value))).Value.FileName);
        Assert.ThrowsAny<Exception>(() => _json.Read(Stored(typeof(Positional<object>), value)));
    }

    [Fact]
    public void A_declared_class_of_the_framework_should_arrive_with_those_that_it_holds()
    {
        const string Zone = """
            "Value":{"$type":"System.TimeZoneInfo, System.Private.CoreLib","Id":"a","DisplayName":"a","StandardName":"a",
            "DaylightName":"a","BaseUtcOffset":"01:00:00","SupportsDaylightSavingTime":false,
            "AdjustmentRules":{"$type":"System.TimeZoneInfo+AdjustmentRule[], System.Private.CoreLib","$values":[]}}
            """;

        Assert.Equal("a", Assert.IsType<Zoned>(_json.Read(Stored(typeof(Zoned), Zone))).Value.Id);
    }

    [Theory]
    [InlineData("{ '$type': '#' }")]
    [InlineData("{ $type: '#' } ")]
    [InlineData("{\"\\u0024type\":\"#\"}")]
    public void A_type_that_only_Json_NET_would_see_should_not_be_created(string json) => Assert.Throws<JsonSerializationException>(() =>
        _json.Read(Stored(json.Replace("#", typeof(Account).AssemblyQualifiedName, StringComparison.Ordinal)), typeof(Circle)));

    [Fact]
    public void The_binder_and_the_converters_of_an_application_should_apply()
    {
        using var codec = new TopicCodec(config: "", NewtonSoftJsonSerializerSetup.Create(settings =>
        {
            settings.SerializationBinder = new OnlyTimes();
            settings.Converters.Add(new AsTicks());
        }));

        Assert.Equal(new Positional<TimeOnly>(new(7)), codec.Read(Stored("""{"$type":"time","Value":7} """)));
        Assert.Throws<SerializationException>(() => codec.Read(Stored(typeof(Circle), "\"Radius\":1")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task JSON_without_a_type_on_a_durable_topic_should_be_parked_and_hold_up_nothing(bool isGroup)
    {
        await using var node = await ClusterNode.StartAsync(config: $$"""
            hypertoken { topics.durable = [{topic = orders, {{ClusterNode.Anywhere}} }], log.gap-timeout = 1 s }
            akka.actor.serialization-bindings { "Newtonsoft.Json.Linq.JToken, Newtonsoft.Json" = json }
            """);
        var topics = node.Peer.Topics;
        var id = isGroup ? SubscriptionId.Group("orders", "billing") : SubscriptionId.Named("orders", "billing");
        var later = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await topics.HandleAsync<Circle>(
            "orders", isGroup ? new() { Group = "billing" } : new() { Name = "billing" }, async (_, _) => later.TrySetResult());

        await topics.PublishAsync("orders", JsonNetMessages.All["JObject"]);
        await topics.PublishAsync("orders", new Circle(1));

        await later.Task.WaitAsync(Poll.Timeout);
        await Poll.UntilAsync(async () => await topics.Subscriptions.FailedAsync(id) is [{ IsParked: true }], "the JObject is parked");
    }

    public void Dispose() => _json.Dispose();

    private static TopicMessage Stored(string json) => new("topic", 1, "", Encoding.UTF8.GetBytes(json), "");

    private static TopicMessage Stored(Type type, string members) =>
        Stored($$"""{"$id":"1","$type":"{{type.AssemblyQualifiedName}}",{{members}}} """);

    private sealed record Launch(ProcessStartInfo Value);

    private sealed record Zoned(TimeZoneInfo Value);

    private sealed class Link
    {
        public Link? Next { get; set; }

        public IActorRef? Actor { get; set; }
    }

    private sealed class Account
    {
        [System.Text.Json.Serialization.JsonIgnore]
        public bool IsAdmin { get; }

        [System.Text.Json.Serialization.JsonIgnore]
        public List<string> Events { get; } = [];

        [IgnoreDataMember]
        public bool IsOwner { get; set; }

        internal bool IsTrusted { get; set; }

        internal bool IsLocked { get; set; } = true;
    }

    private sealed class OnlyTimes : DefaultSerializationBinder
    {
        public override Type BindToType(string? assemblyName, string typeName) =>
            typeName == "time" ? typeof(Positional<TimeOnly>) : throw new SerializationException($"{typeName} is refused.");
    }

    private sealed class AsTicks : JsonConverter<TimeOnly>
    {
        public override void WriteJson(JsonWriter writer, TimeOnly value, JsonSerializer serializer) => writer.WriteValue(value.Ticks);

        public override TimeOnly ReadJson(
            JsonReader reader, Type objectType, TimeOnly existingValue, bool hasExistingValue, JsonSerializer serializer) =>
            new((long)reader.Value!);
    }
}
