using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using HyperToken.Clustering.Tests.Serializers.Corpus;
using HyperToken.Overlay.Topics;
using HyperToken.Serialization;
using HyperToken.Topics;
using Newtonsoft.Json;
using Newtonsoft.Json.Converters;
using Newtonsoft.Json.Serialization;

namespace HyperToken.Clustering.Tests.Serializers;

/// <summary>System.Text.Json takes the usual messages, and never changes what arrives.</summary>
public sealed class FastJsonTests : IDisposable
{
    private static readonly Line Tea = new("tea", 2, 4.50m);
    private static readonly Order Usual = new(Guid.NewGuid(), "Ada 🍵", DateTimeOffset.UtcNow, [Tea, new("cup", 0, 12m)], Stamp: 0);

    private readonly TopicCodec _fast = new(Format.FastJson), _standard = new(Format.Json);

    private interface ISecret
    {
        [JsonIgnore]
        string Text { get; }
    }

    [Fact]
    public void Usual_messages_should_take_the_fast_way_and_reach_every_release()
    {
        object[] messages =
        [
            Usual, new Empty(), new Sku(7), Holding(new Sku(7)), Holding(default(Sku)), Holding<Sku?>(default(Sku)), new Share(6, 2),
            new Settable { Größe = 3, Note = "a" }, new Gift("Ada"), Holding(DayOfWeek.Friday), Holding<Line?[]>([null, Tea]),
            Holding<IReadOnlyList<Line>>([Tea]), Holding<IReadOnlyList<int>>([1, 2]), Holding<IList<Line>>([Tea]), Holding(5.0),
            Holding(new Dictionary<string, Line?> { ["a"] = null, ["\""] = Tea }), Holding(new Dictionary<string, int>()),
            Holding(new Dictionary<string, string> { ["a"] = "2026-01-02T03:04:05+05:30" }), Holding(Lines(2000)), Holding(new Receipt(1)),
        ];
        Assert.All(messages, message =>
        {
            var (written, expected) = (_fast.Write(message), _standard.Copy(message));
            State.AssertEqual(expected, _standard.ReadFast(written));
            State.AssertEqual(expected, _standard.ReadWithJsonNet(written));
            var translated = written with { Content = JsonTypeNames.ToClrNames([.. written.Content.Span]) };
            State.AssertEqual(expected, _standard.ReadWithAkka(translated));
            Assert.Equal(ObjectTypes.NameOf(_standard.Write(message)), ObjectTypes.NameOf(written));
        });
    }

    [Fact]
    public void Doubtful_messages_should_keep_their_bytes()
    {
        var stock = new Dictionary<string, int>();
        object[] messages =
        [
            Holding<Line>(new Gift("Ada")), Holding<Line[]>(Array.Empty<Gift>()), Holding<List<int>>(new Shelves()), Holding<object>(1),
            Holding<Line[]>([Tea, Tea]), Holding<Line[]>([Tea, .. Lines(40), Tea]), Holding(new[] { stock, stock }), new Tree([]),
            Holding("🍵\uD83C"), Holding('\uDC00'), Holding(double.NaN), Holding((Rights)ulong.MaxValue), Holding(Enumerable.Range(1, 2)),
            Holding(new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase)), Holding<Dictionary<string, int>>(new Stock()),
            Holding(new HashSet<string>(StringComparer.OrdinalIgnoreCase)), Holding<IList<byte>>(new byte[] { 1 }),
            Holding(new Dictionary<string, int> { ["$ref"] = 1 }), Holding(new Dictionary<string, int> { ["\uD83C"] = 1 }),
            new Share(1, 0), new Renamed(1), new Ignoring(1), new Secret("a"), new Conditional(1), new Growing<int>(null),
        ];
        Assert.All(messages, message => Assert.Equal(TextOf(_standard.Write(message)), TextOf(_fast.Write(message))));
    }

    [Theory]
    [InlineData(nameof(Added))]
    [InlineData(nameof(Removed))]
    [InlineData(nameof(Widened))]
    [InlineData(nameof(Converting))]
    public void A_changed_class_should_get_what_it_gets_from_Json_NET(string version)
    {
        var fast = Replace(_fast.Write(Usual), nameof(Order), version);
        var standard = Replace(_standard.Write(Usual), nameof(Order), version);
        Assert.True(TopicCodec.IsFast(fast));
        State.AssertEqual(_standard.Read(standard)!, _fast.Read(fast));
    }

    [Fact]
    public void Items_should_keep_their_type_in_a_collection_that_has_become_more_general() =>
        Assert.Equal(Usual.Lines, Assert.IsType<General>(_fast.Read(Replace(_fast.Write(Usual), nameof(Order), nameof(General)))).Lines);

    [Fact]
    public void Aliases_should_be_read_and_claimed_names_refused()
    {
        Assert.Equal(new Receipt(7), _fast.Read(Replace(_fast.Write(new Receipt(7)), "Fast.Receipt", "Fast.Bill")));
        Assert.Throws<SerializationException>(() => _fast.Write(new Before.Item("tea", Before.Size.Large)));
    }

    [Fact]
    public void The_settings_of_an_application_should_decide()
    {
        Action<JsonSerializerSettings>[] changes =
        [
            settings => settings.SerializationBinder = new Refusing(),
            settings => settings.Converters.Add(new StringEnumConverter()),
            settings => settings.DateTimeZoneHandling = DateTimeZoneHandling.Utc,
        ];
        var written = _fast.Write(Usual);
        Assert.All(changes, change =>
        {
            using var codec = new TopicCodec(Format.FastJson, change);
            Assert.False(TopicCodec.IsFast(codec.Write(Usual)));
            Assert.Null(codec.ReadFast(written));
        });

        _fast.Json.Settings.SerializationBinder = new Refusing();
        Assert.Throws<JsonSerializationException>(() => _fast.Read(written));
    }

    [Fact]
    public void Harmful_unknown_and_damaged_messages_should_be_unreadable()
    {
        var written = _fast.Write(Usual);
        Assert.Throws<SerializationException>(() => _fast.Copy(new Harmful()));
        Assert.Throws<JsonSerializationException>(() => _fast.Read(Replace(written, nameof(Order), "Unknown")));
        Assert.Null(_fast.ReadFast(Replace(written, "}  ", "}{}  ")));
        for (var length = 0; length < written.Content.Length - FastJson.Mark.Length; length++)
            Assert.Null(_fast.ReadFast(written with { Content = (byte[])[.. written.Content.Span[..length], .. FastJson.Mark] }));
    }

    [Theory]
    [InlineData("selective = []", false)]
    [InlineData("fast-json = on", true)]
    [InlineData($$"""durable = [{topic = orders, {{ClusterNode.Anywhere}} }]""", true)]
    public async Task Settings_should_choose_the_format_and_a_parked_message_should_show(string setting, bool isFast)
    {
        await using var node = await ClusterNode.StartAsync(config: $"hypertoken.topics.{setting}");
        var (topics, billing) = (node.Peer.Topics, SubscriptionId.Group("orders", "billing"));
        await using var group = await topics.HandleAsync<Order>(
            "orders", new() { Group = "billing", MaxAttempts = 1 }, (_, _) => throw new InvalidOperationException("The bank is closed."));
        await topics.PublishAsync("orders", Usual);
        await Poll.UntilAsync(async () => await topics.Subscriptions.FailedAsync(billing) is [{ IsParked: true }], "the order is parked");

        var parked = Assert.Single(await topics.Subscriptions.FailedAsync(billing));
        Assert.Equal((isFast, typeof(Order).FullName), (parked.Content.Span.EndsWith(FastJson.Mark), parked.MessageType));
        State.AssertEqual(Usual, parked.Message);
    }

    public void Dispose()
    {
        _fast.Dispose();
        _standard.Dispose();
    }

    private static Positional<T> Holding<T>(T value) => new(value);

    private static Line[] Lines(int count) => [.. Enumerable.Range(0, count).Select(_ => Tea with { })];

    private static string TextOf(TopicMessage message) => Encoding.UTF8.GetString(message.Content.Span);

    private static TopicMessage Replace(TopicMessage message, string text, string other)
    {
        Assert.Contains(text, TextOf(message), StringComparison.Ordinal);
        return message with { Content = Encoding.UTF8.GetBytes(TextOf(message).Replace(text, other, StringComparison.Ordinal)) };
    }

    private readonly record struct Sku(int Number);

    private record Line(string Item, int Count, decimal Price);

    private record Order(Guid Id, string Customer, DateTimeOffset PlacedAt, Line[] Lines, long Stamp);

    private sealed record Gift(string For) : Line("gift", 1, 2m);

    private sealed record Added(Guid Id, string Customer, DateTimeOffset PlacedAt, Line[] Lines, long Stamp)
    {
        public bool IsPaid { get; init; } = true;
    }

    private sealed record Removed(Guid Id, long Stamp);

    private sealed record Widened(string Id, object Customer, DateTimeOffset? PlacedAt, Line[] Lines, long? Stamp);

    private sealed record Converting(Guid Id, string Customer, DateTimeOffset PlacedAt, Line[] Lines, long Stamp)
    {
        public string Customer { get; } = $"Dear {Customer}";
    }

    private sealed record General(IEnumerable<object> Lines);

    private sealed record Empty;

    private sealed record Harmful : IPossiblyHarmful;

    private sealed record Share(int Total, int People)
    {
        public int Each => Total / People;
    }

    private sealed class Settable
    {
        public int Größe = 1;

        public required string Note { get; init; }

        public Guid Id { get; private set; } = Guid.NewGuid();
    }

    [StableName("Fast.Receipt, Shop", Aliases = ["Fast.Bill, Shop"])]
    private sealed record Receipt(int Amount);

    private sealed record Renamed([property: JsonProperty("n")] int Number);

    private sealed record Ignoring([property: System.Text.Json.Serialization.JsonIgnore] int Number);

    private sealed record Secret(string Text) : ISecret;

    private sealed record Conditional(int Number)
    {
        public bool ShouldSerializeNumber() => Number > 1;
    }

    private sealed record Growing<T>(Growing<T[]>? Next);

    private sealed class Refusing : DefaultSerializationBinder
    {
        public override Type BindToType(string? assemblyName, string typeName) => throw new SerializationException("Refused.");
    }
}
