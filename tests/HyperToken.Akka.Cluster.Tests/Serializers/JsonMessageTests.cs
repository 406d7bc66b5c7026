using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Runtime.Serialization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka;
using Akka.Actor;
using Akka.Routing;
using HyperToken.Clustering.Tests.Serializers.Corpus;
using HyperToken.Serialization;

namespace HyperToken.Clustering.Tests.Serializers;

/// <summary>The messages that arrive without any attribute or option.</summary>
public sealed class JsonMessageTests : IDisposable
{
    private static readonly Order Usual = new(Guid.Empty, "Ada", [new("tea", 2, 19.90m)]) { Size = Before.Size.Large };

    private readonly TopicCodec _json = new();

    private interface IPayment;

    [Fact]
    public void A_record_should_be_the_JSON_of_ASP_NET_Core_under_the_name_of_its_type()
    {
        Assert.Equal(JsonSerializer.Serialize(Usual, JsonSerializerOptions.Web), _json.TextOf(Usual));
        Assert.Equal($"{typeof(Order).FullName}, HyperToken.Akka.Cluster.Tests", _json.Write(Usual).Manifest);
    }

    /// <summary>Otherwise each message is read back before it is sent.</summary>
    [Theory]
    [InlineData(typeof(Order))]
    [InlineData(typeof(Before.Gift))]
    [InlineData(typeof(Initialized))]
    [InlineData(typeof(Fields))]
    [InlineData(typeof(Tree))]
    [InlineData(typeof(Login))]
    [InlineData(typeof(Checkout))]
    [InlineData(typeof(Positional<Shape>))]
    [InlineData(typeof(Items<(int, string?)>))]
    [InlineData(typeof(Positional<IReadOnlyDictionary<Guid, ImmutableArray<IActorRef>>>))]
    public void The_usual_types_should_be_known_to_be_exact(Type type) => Assert.True(TopicJson.For(_json.System).IsExact(type));

    [Fact]
    public void False_zero_and_null_should_win_over_initializers() =>
        _json.AssertArrives(new Initialized { ChargeCard = false, Count = 0, Note = null });

    [Fact]
    public void A_receiver_should_skip_unknown_members_and_keep_the_initializers_of_missing_ones()
    {
        var older = _json.Write(new Initialized()) with { Content = """{"Count":0,"color":"red"}"""u8.ToArray() };

        State.AssertEqual(new Initialized { Count = 0 }, _json.Read(older));
        Assert.Equal(new Optional(Count: 0), _json.Read(older with { Manifest = _json.Write(new Optional()).Manifest }));
    }

    [Fact]
    public void Subtypes_should_arrive_in_members_of_a_base_class_an_interface_and_object()
    {
        var gift = new Gift("Ada");

        Assert.All<object>(
            [
                new Positional<Line[]>([gift, new("tea", 1, 1m)]), new Positional<IPayment>(new Card<int>(1)),
                new Positional<IPayment[]>([new Cash(), null!]),
                new Items<object>([gift, 1, "a", true, new[] { 1 }], new() { ["$type"] = 2L }),
            ],
            _json.AssertArrives);
    }

    [Fact]
    public void A_receiver_whose_class_is_still_sealed_should_get_the_members_of_the_base_class()
    {
        var newer = _json.Write(new Positional<Line>(new Gift("Ada")));
        var older = newer with { Manifest = _json.Write(new Positional<SealedLine?>(null)).Manifest };

        Assert.Equal(new Positional<SealedLine>(new("gift", 1)), _json.Read(older));
    }

    [Fact]
    public void A_hierarchy_with_discriminators_should_keep_them() =>
        Assert.Equal("""{"value":{"$type":"circle","radius":1}}""", _json.TextOf(new Positional<Shape>(new Circle(1))));

    [Fact]
    public void Simple_values_should_keep_their_types_as_whole_messages_and_as_objects() => Assert.All<object>(
        [
            "2026-01-02T03:04:05+05:30", "/Date(0)/", "", " süß 🍵\uFFFD\0", 1, 2L, 1.50m, 2.0, double.NaN, true, 'c', Guid.NewGuid(),
            DayOfWeek.Monday, DateTime.UnixEpoch, DateTimeOffset.UnixEpoch, DateOnly.MaxValue, TimeSpan.Zero, new Uri("https://a.example"),
            JsonElement.Parse("""{"$type":"a"}"""), (1, "a"), new { Count = 0 },
        ],
        value => Assert.All([value, new Positional<object>(value)], _json.AssertArrives));

    [Fact]
    public void Akka_s_references_and_its_messages_without_data_should_arrive()
    {
        var actor = _json.System.ActorOf(Props.Empty);

        Assert.All<object>(
            [
                new Positional<IActorRef>(actor), new Positional<object>(actor), actor, new Positional<IActorRef>(ActorRefs.Nobody),
                new Address("akka.tcp", "shop", "a.example", 1), new Positional<ActorPath>(actor.Path),
            ],
            message => Assert.Equal(message, _json.Copy(message)));
        Assert.Same(actor, Assert.Single(_json.Copy(new Dictionary<IActorRef, int> { [actor] = 1 })).Key);
        Assert.All<object>([new Status.Success(0), Done.Instance, NotUsed.Instance, Stop.Instance], _json.AssertArrives);
    }

    [Fact]
    public void Any_collection_of_the_framework_should_arrive_with_its_items_in_a_member_that_is_an_interface()
    {
        int[] numbers = [3, 1, 2];
        var byName = numbers.ToDictionary(number => $"{number}");

        Assert.All<IEnumerable<int>>(
            [[1], [1, 2], numbers.Where(number => number > 1), numbers.ToImmutableArray(), new Stack<int>(numbers), byName.Values, Count()],
            items => Assert.Equal(items, _json.Copy(new Positional<IEnumerable<int>>(items)).Value));
        Assert.All<IReadOnlyDictionary<string, int>>(
            [byName.ToFrozenDictionary(), byName.AsReadOnly(), new Dictionary<string, int>(byName, StringComparer.Ordinal)],
            entries => Assert.Equal(byName, _json.Copy(new Checked<IReadOnlyDictionary<string, int>>(entries)).Value));

        static IEnumerable<int> Count()
        {
            yield return 1;
        }
    }

    [Fact]
    public void A_query_or_a_collection_expression_should_arrive_as_an_array_where_its_type_is_named() => Assert.All<IEnumerable<int>>(
        [[1, 2], Enumerable.Range(0, 3).Where(number => number > 0)],
        items =>
        {
            Assert.Equal([1, 2], Assert.IsType<int[]>(_json.Copy<object>(items)));
            Assert.Equal([1, 2], Assert.IsType<int[]>(_json.Copy(new Positional<object>(items)).Value));
        });

    [Fact]
    public void An_actor_should_get_a_disposable_record_and_the_envelope_of_a_router() =>
        Assert.All<object>([new Leased(1), new Broadcast(new Circle(1))], _json.AssertArrives);

    [Fact]
    public void A_failure_should_arrive_as_an_answer_over_Akka_Remote()
    {
        using var codec = new TopicCodec("akka.actor.provider = remote\nakka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }");

        Assert.Equal("late", codec.Copy(new Status.Failure(new TimeoutException("late"))).Cause.Message);
    }

    [Fact]
    public void Members_that_are_excluded_should_be_neither_sent_nor_assigned()
    {
        var forged = _json.Write(new Login("", null)) with { Content = """{"password":"a"}"""u8.ToArray() };

        Assert.Equal("{}", _json.TextOf(new Login("secret", "1234")));
        Assert.Equal("""{"name":"Ada"}""", _json.TextOf(new Account { Name = "Ada", Card = "4111", Pin = 1, Token = "t" }.Observed()));
        Assert.Equal(new Login(null!, null), _json.Read(forged));
    }

    [Fact]
    public void The_attributes_that_refusals_name_should_mend_a_type() => Assert.All<object>(
        [
            new Included(1999, "a"), new Money(19.90m, "EUR"), new Positional<Sku>(new("a")),
            new Discounts { ByCode = { ["spring"] = 20 } },
        ],
        _json.AssertArrives);

    [Fact]
    public void A_getter_that_publishes_should_not_disturb_its_own_message()
    {
        Nested.Publish = () => _json.Write(Usual);

        Assert.Contains("'Value._count'", _json.RefusalOf(new Positional<object>(new Nested().Add())), StringComparison.Ordinal);
    }

    [Fact]
    public void A_string_should_have_the_bytes_that_every_release_reads()
    {
        var written = _json.Write("tea");

        Assert.Equal((1, "\"tea\" "), (written.SerializerId, Encoding.UTF8.GetString(written.Content.Span)));
    }

    [Fact]
    public void Damaged_and_harmful_messages_should_be_unreadable()
    {
        var written = _json.Write(Usual with { Lines = [new Gift("Ada")] });

        for (var length = 0; length < written.Content.Length; length++)
            Assert.ThrowsAny<JsonException>(() => _json.Read(written with { Content = written.Content[..length] }));

        Assert.Throws<TypeLoadException>(() => _json.Read(written with { Manifest = "Shop.Order, HyperToken.Akka.Cluster.Tests" }));
        Assert.Throws<SerializationException>(() => _json.Copy(new Harmful()));
    }

    public void Dispose() => _json.Dispose();

    private record Line(string Item, int Count, decimal Price);

    private sealed record Gift(string For) : Line("gift", 1, 2m);

    private sealed record SealedLine(string Item, int Count);

    private record Order(Guid Id, string Customer, IReadOnlyList<Line> Lines)
    {
        public Before.Size Size { get; init; }

        public List<string> Tags { get; init; } = [];

        public decimal Total => Lines.Sum(line => line.Price);
    }

    private sealed record Card<T>(T Number) : IPayment;

    private readonly record struct Cash : IPayment;

    private sealed record Leased(int Id) : IDisposable
    {
        public void Dispose()
        {
        }
    }

    private sealed record Harmful : IPossiblyHarmful;

    /// <summary>Its constructor makes the publisher read each message back.</summary>
    private sealed class Checked<T>(T value)
    {
        public T Value { get; } = value ?? throw new ArgumentNullException(nameof(value));
    }

    private sealed class Fields
    {
        public int Count = 1;
    }

    private sealed class Stop
    {
        private Stop()
        {
        }

        public static Stop Instance { get; } = new();
    }

    private sealed class Account
    {
        [NonSerialized]
        public int Pin;

        private string? _card;

        public event Action? Changed;

        public string? Name { get; init; }

        [JsonIgnore]
        public string? Card
        {
            get => _card?.Trim();
            init => _card = value;
        }

        [field: NonSerialized]
        public string Code { get; init; } = "c";

        [IgnoreDataMember]
        public required string Token { get; init; }

        public Account Observed()
        {
            Changed += () => { };
            Changed();
            return this;
        }
    }

    private sealed class Included
    {
        [JsonInclude]
        private int _cents;

        public Included(int cents, string code) => (_cents, Code) = (cents, code);

        public Included()
        {
        }

        [JsonInclude]
        public string? Code { get; private set; }

        public int Pay() => _cents--;
    }

    private sealed class Discounts
    {
        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public Dictionary<string, int> ByCode { get; } = new(StringComparer.OrdinalIgnoreCase);
    }

    private sealed class Nested
    {
        private int _count;

        public static Action? Publish { get; set; }

        public bool HasPublished
        {
            get
            {
                Publish!();
                return _count > 0;
            }
        }

        public Nested Add()
        {
            _count++;
            return this;
        }
    }
}
