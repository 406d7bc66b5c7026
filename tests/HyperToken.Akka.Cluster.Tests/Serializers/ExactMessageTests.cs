using System.Collections.Immutable;
using System.Runtime.Serialization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Akka.Actor;
using HyperToken.Clustering.Tests.Serializers.Corpus;

namespace HyperToken.Clustering.Tests.Serializers;

/// <summary>A message arrives equal, or its publisher learns which member does not.</summary>
public abstract class ExactMessageTests(Format json) : IDisposable
{
    private static readonly List<string> NoLabels = [];

    private readonly Format _format = json;
    private readonly TopicCodec _json = new(json);

    [Fact]
    public void False_zero_and_null_should_win_over_initializers()
    {
        var order = _json.Copy(new Initialized { ChargeCard = false, Count = 0, Note = null });
        Assert.Equal((false, 0, null), (order.ChargeCard, order.Count, order.Note));
    }

    [Fact]
    public void A_member_that_the_publisher_lacks_should_keep_its_initializer()
    {
        var older = _json.Write(new Optional(0, null));
        var content = Encoding.UTF8.GetString(older.Content.Span).Replace(nameof(Optional), nameof(Initialized), StringComparison.Ordinal);
        Assert.True(Assert.IsType<Initialized>(_json.Read(older with { Content = Encoding.UTF8.GetBytes(content) })).ChargeCard);
    }

    [Fact]
    public void A_JsonConstructor_should_win_over_an_empty_one() => AssertArrives(new Money(19.90m, "EUR"));

    [Fact]
    public void A_time_should_keep_its_seconds() => AssertArrives(new Positional<TimeOnly>(new(4, 5, 6)));

    [Fact]
    public void A_record_with_two_constructors_should_arrive() => AssertArrives(new TwoConstructors("tea", 3));

    [Fact]
    public void A_stored_record_with_two_constructors_should_become_readable()
    {
        var json = $$$"""{"$id":"1","$type":"{{{typeof(TwoConstructors).AssemblyQualifiedName}}}","Article":"tea","Count":{"$":"I3"}}""";
        Assert.Equal(new TwoConstructors("tea", 3), _json.Read(new("topic", 1, "", Encoding.UTF8.GetBytes(json), "")));
    }

    [Fact]
    public void A_converter_should_return_its_singleton() => Assert.Same(Tier.Gold, _json.Copy(new Positional<Tier>(Tier.Gold)).Value);

    [Fact]
    public void A_computed_property_of_its_own_type_should_not_overflow_the_stack() => AssertArrives(new Balance(3));

    [Fact]
    public void Computed_properties_should_be_free_to_throw_or_change()
    {
        AssertArrives(new Share(3, people: 0));
        Assert.Empty(_json.Warnings);
    }

    [Fact]
    public void Get_only_members_should_keep_their_comparers_and_singletons()
    {
        var copy = _json.Copy(new Catalog { Prices = { ["tea"] = 3 } });
        Assert.Equal(3, copy.Prices["TEA"]);
        Assert.Same(Catalog.Logo, copy.Icon);
    }

    [Fact]
    public void A_record_with_a_computed_query_should_arrive() => AssertArrives(new Scores([1, -1]));

    [Fact]
    public void A_receiver_should_not_fill_a_collection_that_messages_share()
    {
        AssertArrives(new Tagged("a"));
        Assert.Empty(new Tagged().Tags.Concat(new Tagged().Labels));
    }

    [Fact]
    public void Akka_s_own_messages_should_arrive_without_a_warning()
    {
        object[] messages =
        [
            "text", 1, 2.5m, ActorRefs.Nobody, new Address("akka", "shop"), new Status.Success(0), new { Count = 0, Name = "tea" },
            new Positional<ActorPath>(ActorPath.Parse("akka://shop/user/a")),
        ];
        Assert.All(messages, message => Assert.Equal($"{message}", $"{_json.Copy(message)}"));
        Assert.Equal("late", _json.Copy(new Status.Failure(new TimeoutException("late"))).Cause.Message);
        Assert.All(_json.Warnings, Assert.Fail);
    }

    [Theory]
    [InlineData(Format.Json)]
    [InlineData(Format.Hyperion)]
    public void A_member_with_JsonIgnore_should_be_sent_with_one_warning(Format format)
    {
        using var codec = new TopicCodec(format);
        var login = new Login("secret", "1234");
        Assert.Equal(login with { Pin = null }, codec.Copy(login));
        codec.Write(new Positional<Login>(login));
        Assert.Matches(@"Login .*JsonIgnore.*: Password\. ", Assert.Single(codec.Warnings));
    }

    [Fact]
    public void Released_nodes_should_read_the_rest_of_a_message_with_a_JsonValue() =>
        Assert.All([JsonValue.Create(1), JsonValue.Create("a"), JsonNode.Parse("1.5")], value =>
            Assert.Equal(7, Assert.IsType<Tuple<JsonNode?, int>>(_json.ReadWithAkka(_json.Write(Tuple.Create(value, 7)))).Item2));

    [Fact]
    public void A_stored_JsonValue_should_not_depend_on_the_internal_classes_of_its_runtime()
    {
        var json = """{"$type":"System.Text.Json.Nodes.JsonValueOfOld, System.Text.Json","$data":"1"} """u8.ToArray();
        State.AssertEqual(JsonValue.Create(1), _json.Read(new("topic", 1, "", json, "")));
    }

    [Fact]
    public void A_date_and_a_string_that_looks_like_one_should_keep_their_types() =>
        Assert.All<object>(["2026-01-02T03:04:05+05:30", "/Date(0)/", DateTime.UnixEpoch, DateTimeOffset.UnixEpoch], AssertArrives);

    [Theory]
    [InlineData(Format.Json)]
    [InlineData(Format.Hyperion)]
    public void Half_of_a_surrogate_pair_should_be_named_once(Format format)
    {
        using var codec = new TopicCodec(format);
        object[] messages =
        [
            new Optional(Note: "🍵\uFFFD🍵"), new Positional<string>("🍵🍵"[..3]), new Positional<string[]>(["🍵"[1..]]),
            new Positional<List<string>>(["🍵"[..1]]), new Positional<Dictionary<string, int>>(new() { ["🍵"[..1]] = 1 }),
        ];
        Array.ForEach([.. messages, .. messages], message => codec.Write(message));
        Assert.Equal(4, codec.Warnings.Count());
        Assert.All(codec.Warnings, warning => Assert.Contains("half of a surrogate pair", warning, StringComparison.Ordinal));
        Assert.All(codec.Warnings.Take(3), warning => Assert.Contains("'Value", warning, StringComparison.Ordinal));
    }

    [Fact]
    public void A_receiver_should_not_assign_private_or_ignored_members()
    {
        var json = $$"""
            {"$type":"{{typeof(Account).AssemblyQualifiedName}}","IsAdmin":true,"IsOwner":true,"IsTrusted":true,"Events":["opened"],
            "<IsAdmin>k__BackingField":true,"$defaults":"IsLocked"}
            """;
        State.AssertEqual(new Account(), _json.Read(new("topic", 1, "", Encoding.UTF8.GetBytes($"{json} "), "")));
    }

    [Fact]
    public void A_receiver_should_not_create_a_type_that_its_binder_refuses()
    {
        using var codec = new TopicCodec(_format, settings => settings.SerializationBinder = new WithoutArraysAndPairs());
        Assert.Throws<Newtonsoft.Json.JsonSerializationException>(() => codec.Copy(new Positional<object>(new int[1])));
    }

    [Fact]
    public void Each_loss_should_be_named_once()
    {
        var cycle = new Tree([]);
        cycle.Children!.Add(cycle);
        (object Message, string Warning)[] all =
        [
            (new Positional<object>(new Code("a")), "Code has fields that do not arrive: text"),
            (new Hiding(), "Hiding has fields that do not arrive: Id"),
            (new Paged { Total = 1 }, "Paged is a collection.*: Total"),
            (new Positional<object>(DateOnly.MaxValue), "DateOnly arrives as a string.*'Value'"),
            (new Positional<object>(new Dictionary<object, int> { [1] = 1 }), "strings as keys.*'Value'"),
            (new Positional<object>(new HashSet<string>(StringComparer.OrdinalIgnoreCase)), "without its comparer.*'Value'"),
            (new Dictionary<string, int> { ["\0$$id"] = 1 }, "reserved key"),
            (new Positional<object>(new System.Collections.BitArray(1)), "cannot be read back.*'Value"),
            (new Flags(), "Flags arrives without its get-only members.*'Bits"),
            (new Filtered().Add(-1), "Filtered arrives changed.*'Points"),
            (new Audited([]), "Audited arrives changed.*'Steps"),
            (new Positional<Microsoft.Extensions.Primitives.StringValues>("a"), "arrives changed.*'Value"),
            (cycle, "Tree contains itself.*'Children"),
            (Enumerable.Range(0, 50).Aggregate(new Tree(null), (inner, _) => new([inner])), "Tree cannot be read back.*MaxDepth"),
        ];
        Assert.All(all, each =>
        {
            var before = _json.Warnings.Count();
            _json.Write(each.Message);
            _json.Write(each.Message);
            Assert.Matches(each.Warning, Assert.Single(_json.Warnings.Skip(before)));
        });
    }

    [Fact]
    public void An_unreadable_get_only_member_should_not_cost_the_message() => Assert.Equal(7, _json.Copy(new Flags { Id = 7 }).Id);

    [Theory]
    [InlineData(Format.Json, "'List")]
    [InlineData(Format.Hyperion, "].List.")]
    public void A_refusal_should_name_the_member(Format format, string member)
    {
        using var codec = new TopicCodec(format);
        var refusal = Assert.ThrowsAny<Exception>(() => codec.Write(new Items<object>([default(ImmutableArray<int>), Stream.Null], [])));
        Assert.Contains(member, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_converters_of_an_application_should_keep_their_format()
    {
        using var codec = new TopicCodec(_format, settings => settings.Converters.Add(new AsTicks()));
        var message = new Positional<TimeOnly>(new(4, 5, 6));
        Assert.Equal([message, message], [codec.Copy(message), codec.ReadWithAkka(codec.Write(message))]);
    }

    [Fact]
    public void The_binder_of_an_application_should_not_be_asked_for_undeclared_types()
    {
        using var codec = new TopicCodec(_format, settings => settings.SerializationBinder = new WithoutArraysAndPairs());
        object[] messages = [new Positional<Memory<byte>>(new byte[1]), new Positional<KeyValuePair<int, long>>(new(1, 2))];
        Assert.All(messages, message => State.AssertEqual(message, codec.Copy(message)));
    }

    public void Dispose()
    {
        _json.Dispose();
        GC.SuppressFinalize(this);
    }

    public sealed class WithJsonNet() : ExactMessageTests(Format.Json);

    public sealed class WithFastJson() : ExactMessageTests(Format.FastJson);

    private void AssertArrives(object message) => State.AssertEqual(message, _json.Copy(message));

    private sealed record Login(
        [property: JsonIgnore] string Password, [property: JsonIgnore, IgnoreDataMember][field: NonSerialized] string? Pin) : ISample;

    private sealed record Scores(int[] Points)
    {
        public IEnumerable<int> Wins => Points.Where(point => point > 0);
    }

    private sealed class Filtered
    {
        private readonly List<int> _points = [];

        public IEnumerable<int> Points => _points.Where(point => point > 0);

        public Filtered Add(int point)
        {
            _points.Add(point);
            return this;
        }
    }

    private sealed class Tagged()
    {
        private static readonly List<string> NoTags = [];

        public Tagged(string tag)
            : this() => (Tags, Labels) = ([tag], new List<string> { tag });

        public List<string> Tags { get; } = NoTags;

        public IReadOnlyList<string> Labels { get; } = NoLabels;
    }

    private sealed class Account
    {
        [JsonIgnore]
        public bool IsAdmin { get; }

        [JsonIgnore]
        public List<string> Events { get; } = [];

        [IgnoreDataMember]
        public bool IsOwner { get; set; }

        internal bool IsTrusted { get; set; }

        internal bool IsLocked { get; set; } = true;
    }

    private sealed class Balance(int amount)
    {
        public int Amount => amount;

        public Balance Negated => new(-amount);
    }

    private sealed class Share(in int total, int people)
    {
        public int Total { get; } = total;

        public int People => people;

        public int Each => Total / people;

        public string Receipt => $"{Total} {Guid.NewGuid()}";
    }

    private sealed class Audited(string[] steps)
    {
        public string[] Steps { get; } = [.. steps, "created"];
    }

    private sealed class Catalog
    {
        public static readonly Circle Logo = new(1);

        public Dictionary<string, int> Prices { get; } = new(StringComparer.OrdinalIgnoreCase);

        public Circle Icon { get; } = Logo;
    }

    private sealed class Hiding : Entity
    {
        public new string? Id { get; init; }
    }

    private sealed class Paged : List<int>
    {
        public int Total { get; init; }
    }

    private sealed class Flags
    {
        public int Id { get; init; }

        public System.Collections.BitArray Bits { get; } = new(1);
    }

    private sealed class WithoutArraysAndPairs : Newtonsoft.Json.Serialization.DefaultSerializationBinder
    {
        public override Type BindToType(string? assemblyName, string typeName) =>
            base.BindToType(assemblyName, typeName) is { IsArray: false, Name: not "KeyValuePair`2" } type
                ? type
                : throw new SerializationException($"{typeName} is refused.");
    }

    private sealed class AsTicks : Newtonsoft.Json.JsonConverter<TimeOnly>
    {
        public override void WriteJson(Newtonsoft.Json.JsonWriter writer, TimeOnly value, Newtonsoft.Json.JsonSerializer serializer) =>
            writer.WriteValue(value.Ticks);

        public override TimeOnly ReadJson(
            Newtonsoft.Json.JsonReader reader, Type objectType, TimeOnly existingValue, bool hasExistingValue,
            Newtonsoft.Json.JsonSerializer serializer) => new((long)reader.Value!);
    }
}
