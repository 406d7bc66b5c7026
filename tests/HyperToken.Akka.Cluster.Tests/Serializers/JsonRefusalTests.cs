using System.Collections.Frozen;
using System.Diagnostics;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using HyperToken.Clustering.Tests.Serializers.Corpus;
using JsonNet = Newtonsoft.Json;

namespace HyperToken.Clustering.Tests.Serializers;

/// <summary>A message that would arrive changed is refused, with the member and the remedy.</summary>
public sealed class JsonRefusalTests : IDisposable
{
    private static readonly Dictionary<string, int> IgnoringCase = new(StringComparer.OrdinalIgnoreCase) { ["a"] = 1 };

    private static readonly Dictionary<string, (object Message, string Refusal)> Cases = new()
    {
        ["a private field"] = (new Items<Filtered>([new(), new Filtered().Add(-1)], []), @"'List\[1\]\._points'.*\[JsonInclude\]"),
        ["a private field from a parameter"] = (new Priced(1999), @"'cents'.*'_cents' is not sent.*\[JsonInclude\]"),
        ["a private setter"] = (new Derived(1), @"'number'.*\[JsonConstructor\]"),
        ["a private setter beside a public one"] = (new Members<int>(1), @"'ReadOnlyField'.*\[JsonConstructor\]"),
        ["a private getter"] = (new Job { Note = "urgent" }, @"'Note'.*\[JsonInclude\]"),
        ["a get-only property"] = (new Stamped(), @"'Id'.*\[JsonConstructor\]"),
        ["two constructors"] = (new TwoConstructors("tea", 3), "JsonConstructor"),
        ["a constructor that converts"] = (new Salted("a", 1), "'Hash'.*constructor"),
        ["a constructor that is bypassed"] = (new Trimmed("a") with { Name = " a" }, "'Name'.*constructor"),
        ["a condition and an initializer"] = (new Conditional { IsOn = false }, "'IsOn'"),
        ["a converter that rounds"] = (new Rounded(1.005m), "'Price'.*converter"),
        ["a comparer"] = (new Positional<Dictionary<string, int>>(IgnoringCase), "'Value'.*its comparer.*Populate"),
        ["a hidden comparer"] = (new Positional<IDictionary<string, int>>(IgnoringCase.AsReadOnly()), "'Value'.*comparer"),
        ["a frozen comparer"] = (
            new Positional<IReadOnlyDictionary<string, int>>(IgnoringCase.ToFrozenDictionary(IgnoringCase.Comparer)), "'Value'.*comparer"),
        ["a property of a collection"] = (new Paged { Total = 1 }, "'Total'.*only the items"),
        ["a subclass of a collection"] = (new Positional<IList<int>>(new Shelves()), "'Value'.*only the items"),
        ["a stack"] = (new Positional<Stack<int>>(new([1, 2])), "'Value'.*reverses a stack"),
        ["a group as the message"] = (Enumerable.Range(0, 2).GroupBy(number => number).First(), "Grouping"),
        ["a field with an ignored alias"] = (new Aliasing().Add(7), "'_lines'"),
        ["items that differ in an ignored member"] = (new Positional<HashSet<Login>>([new("a", null), new("b", null)]), "'Value'"),
        ["an inline array"] = (new Positional<Pair>(default), "lose its items"),
        ["a reserved name"] = (new Positional<Described>(new Schema("a")), @"\$schema"),
        ["JsonIgnore in a base class"] = (new Positional<Secretive>(new Open("a")), @"'Card'.*a base class.*\[JsonIgnore\]"),
        ["a number as an untyped key"] = (new Dictionary<object, int> { [1] = 1 }, "Int32 would lose its type"),
        ["a struct that hides its state"] = (new Positional<BigInteger>(7), @"'Value'.*\[JsonConverter\]"),
        ["half of a surrogate pair"] = (new Positional<string>("🍵"[..1]), "'Value'.*surrogate"),
        ["half of a surrogate pair in a key"] = (new Positional<Dictionary<string, int>>(new() { ["🍵"[1..]] = 1 }), @"'Value\[0\]"),
        ["a cycle"] = (Cycle(), "cycle"),
        ["a getter that throws"] = (new Share(3, people: 0), @"divide by zero.*\[JsonIgnore\]"),
        ["a type without an end"] = (new Growing<int>(null), "count of 100"),
        ["an exception"] = (new Positional<Exception>(new TimeoutException("late")), "Send its message"),
        ["a class of the framework as an object"] = (new Positional<object>(new ProcessStartInfo()), "No receiver creates"),
        ["Json.NET's JsonIgnore"] = (new Withheld("a"), @"'Card'.*Json.NET's \[JsonIgnore\].*add \[JsonIgnore\]"),
        ["Json.NET's JsonIgnore in an interface"] = (new Paying("a"), @"'Card'.*an interface.*\[JsonIgnore\]"),
        ["Json.NET's name"] = (new Positional<Renamed>(new(1)), @"'Quantity'.*\[JsonPropertyName\]"),
        ["Json.NET's converter"] = (new Attributed(), @"'Day'.*\[JsonConverter\]"),
        ["Json.NET's opt-in"] = (new OptIn(1), @"'Other'.*\[JsonIgnore\]"),
        ["a data contract"] = (new Contracted(1), @"'Id'.*\[JsonPropertyName\]"),
        ["ShouldSerialize"] = (new Shy(1), @"'Number'.*\[JsonIgnore\]"),
        ["OnDeserialized"] = (new Recomputed(), "'Recompute'.*IJsonOnDeserialized"),
    };

    private readonly TopicCodec _json = new();

    private interface IHasCard
    {
        [JsonNet.JsonIgnore]
        string Card { get; }
    }

    public static TheoryData<string> Names => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_refusal_should_name_the_member_and_the_remedy(string name)
    {
        var (message, refusal) = Cases[name];

        Assert.Matches($"(?s){refusal}.*WithHyperion", _json.RefusalOf(message));
    }

    [Fact]
    public void A_message_should_be_refused_also_after_many_of_its_type_have_arrived()
    {
        Assert.All(Enumerable.Range(0, 100), number => _json.AssertArrives(new Trimmed($"{number}")));

        Assert.DoesNotContain("secret", _json.RefusalOf(new Trimmed("a") with { Name = "secret " }), StringComparison.Ordinal);
    }

    [Fact]
    public void A_type_with_the_attributes_of_both_serializers_should_arrive() =>
        Assert.Equal("""{"count":1}""", _json.TextOf(new Mended(1, "4111")));

    [Fact]
    public void A_type_that_is_bound_to_Akka_s_serializer_should_keep_it()
    {
        using var codec = new TopicCodec($$"""akka.actor.serialization-bindings { "{{typeof(OptIn).AssemblyQualifiedName}}" = json }""");
        var message = new OptIn(7) { Other = 8 };

        Assert.Equal(codec.System.Serialization.Serialize(message), codec.Write(message).Content.ToArray());
        Assert.Equal(new OptIn(7), codec.Copy(message));
    }

    [Fact]
    public void A_system_that_allows_no_unregistered_types_should_write_the_bound_ones_only()
    {
        using var codec = new TopicCodec($$"""
            akka.actor.serialization-settings.allow-unregistered-types = off
            akka.actor.serialization-bindings { "{{typeof(OptIn).AssemblyQualifiedName}}" = json }
            """);

        Assert.Equal(new OptIn(7), codec.Copy(new OptIn(7)));
        Assert.Throws<SerializationException>(() => codec.Write(new Circle(1)));
    }

    public void Dispose() => _json.Dispose();

    private static Tree Cycle()
    {
        var tree = new Tree([]);
        tree.Children!.Add(tree);
        return tree;
    }

    private sealed class Priced(int cents)
    {
        private readonly int _cents = cents;

        public int Twice() => 2 * _cents;
    }

    private sealed class Aliasing
    {
        private readonly List<int> _lines = [];

        public IReadOnlyList<int> Lines => _lines;

        [JsonIgnore]
        public List<int> Mutable => _lines;

        public Aliasing Add(int line)
        {
            Mutable.Add(line);
            return this;
        }
    }

    [InlineArray(2)]
    public struct Pair
    {
        public int Item;
    }

    [JsonDerivedType(typeof(Schema), "schema")]
    private abstract record Described;

    private sealed record Schema([property: JsonPropertyName("$schema")] string Url) : Described;

    private abstract record Secretive
    {
        [JsonIgnore]
        public abstract string Card { get; init; }
    }

    private sealed record Open(string Card) : Secretive;

    private sealed class Stamped
    {
        public Guid Id { get; } = Guid.NewGuid();
    }

    private sealed record Trimmed(string Name)
    {
        public string Name { get; init; } = Name.Trim();
    }

    private sealed record Conditional
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsOn { get; init; } = true;
    }

    private sealed record Rounded([property: JsonConverter(typeof(Rounding))] decimal Price);

    private sealed record Growing<T>(Growing<T[]>? Next);

    private sealed record Withheld([property: JsonNet.JsonIgnore] string Card);

    private sealed record Paying(string Card) : IHasCard;

    private sealed record Renamed([property: JsonNet.JsonProperty("Count")] int Quantity);

    private sealed record Mended(
        [property: JsonNet.JsonProperty("Count"), JsonPropertyName("count")] int Quantity,
        [property: JsonNet.JsonIgnore, JsonIgnore] string? Card);

    private sealed record Shy(int Number)
    {
        public bool ShouldSerializeNumber() => Number > 1;
    }

    private sealed class Recomputed
    {
        [JsonIgnore]
        public int Total { get; private set; }

        [OnDeserialized]
        public void Recompute(StreamingContext context) => Total++;
    }
}
