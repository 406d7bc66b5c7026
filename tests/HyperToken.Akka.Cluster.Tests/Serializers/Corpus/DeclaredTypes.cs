using System.ComponentModel;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace HyperToken.Clustering.Tests.Serializers.Corpus;

[Flags]
internal enum Rights : ulong
{
    Read = 1,
    Write = 2,
}

internal sealed class Shelves : List<int>, ISample;

internal sealed class Stock : Dictionary<string, int>, ISample;

internal sealed record Initialized : ISample
{
    public bool ChargeCard { get; init; } = true;

    public int Count { get; set; } = 1;

    public string? Note { get; init; } = "none";

    public int? Limit { get; init; } = 10;

    public List<string> Tags { get; init; } = ["new"];

    [DefaultValue(3)]
    public int Retries { get; init; }

    public Rights Rights { get; init; }
}

internal sealed class Money : ISample
{
    public Money()
    {
    }

    [JsonConstructor]
    public Money(decimal amount, string currency) => (Amount, Currency) = (amount, currency);

    public decimal Amount { get; }

    public string? Currency { get; }
}

internal readonly struct Celsius : ISample
{
    private readonly long _degrees;

    [JsonConstructor]
    private Celsius(int degrees) => _degrees = degrees + 273;

    public int Degrees => (int)_degrees - 273;
}

internal sealed class Annotated : ISample
{
    [JsonInclude]
    private int _count = 7;

    [JsonPropertyName("order_id")]
    public required int Id { get; init; }

    [JsonConverter(typeof(JsonStringEnumConverter))]
    public DayOfWeek Day { get; init; }

    [JsonRequired]
    public long Number { get; set => field = Math.Abs(value); }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Hint { private get; set; }

    [JsonInclude]
    internal string? Secret { get; private set; }

    public int Next() => _count++;
}

internal sealed record Extensible(int Id) : ISample
{
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Rest { get; init; }
}

[JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
internal sealed class Populated : ISample
{
    public List<int> Numbers { get; } = [1];

    public Dictionary<string, int> Counts { get; } = [];

    public Initialized Inner { get; } = new();
}

[JsonDerivedType(typeof(Circle), "circle")]
internal abstract record Shape : ISample;

internal sealed record Circle(int Radius) : Shape;

internal sealed record Converted(
    Sku Sku, [property: JsonConverter(typeof(AsText<Code>))] Code Code, Dictionary<Sku, int> BySku, Tier Tier) : ISample;

internal sealed record Label(string Name, [property: JsonConverter(typeof(AsText<Code>))] Code Code) : ISample;

internal interface IText<out T>
{
    static abstract T Parse(string text);
}

[JsonConverter(typeof(AsText<Sku>))]
internal readonly struct Sku(string text) : IText<Sku>
{
    public static Sku Parse(string text) => new(text);

    public override string ToString() => text;
}

internal sealed class Code(string text) : IText<Code>
{
    public static Code Parse(string text) => new(text);

    public override string ToString() => text;
}

[JsonConverter(typeof(AsText<Tier>))]
internal sealed class Tier : IText<Tier>
{
    public static readonly Tier Gold = new("gold");

    private Tier(string name) => Name = name;

    public string Name { get; }

    public static Tier Parse(string text) => text == Gold.Name ? Gold : throw new FormatException(text);

    public override string ToString() => Name;
}

internal sealed class AsText<T> : JsonConverter<T>
    where T : IText<T>
{
    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => T.Parse(reader.GetString()!);

    public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Read(ref reader, typeToConvert, options);

    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WriteStringValue(value.ToString());
}

internal sealed class Salted(string hash, int position) : ISample
{
    public string Hash { get; } = $"salt{hash}";

    public int Position { get; } = position - 1;

    public string? Pepper { get; set => field = $"pepper{value}"; }
}

[TypeConverter(typeof(FromRoute))]
internal sealed record RouteId(int Value) : ISample
{
    private sealed class FromRoute : TypeConverter
    {
        public override bool CanConvertFrom(ITypeDescriptorContext? context, Type sourceType) => sourceType == typeof(string);

        public override object ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value) =>
            new RouteId(int.Parse((string)value, culture));
    }
}

internal sealed class Guarded : ISample
{
    public string? Name { get; set => field = value ?? throw new ArgumentNullException(nameof(value)); }
}

internal sealed record Optional(int Count = 5, string? Note = "none") : ISample;

internal sealed record Tree(List<Tree>? Children) : ISample;

internal sealed record TwoConstructors(string Article, int Count) : ISample
{
    public TwoConstructors(string article)
        : this(article, 1)
    {
    }
}

internal sealed class Made : ISample
{
    private Made(long seed) => Id = (int)seed;

    public int Id { get; }

    public static Made From(int id) => new(id);
}

internal sealed class Projected(Circle source) : ISample
{
    public int Radius { get; } = source.Radius;
}

internal sealed class Basket : ISample
{
    private readonly List<Circle> _circles = [];
    private int _changes;

    public IReadOnlyList<Circle> Circles => _circles.AsReadOnly();

    public int Revision => _changes;

    public Basket Add(Circle circle)
    {
        _circles.Add(circle);
        _changes++;
        return this;
    }
}

/// <summary>Its objects first occur in a property that readers skip.</summary>
internal sealed class Views : ISample
{
    public IEnumerable<Circle> Large => Circles.Where(circle => circle.Radius > 1);

    public List<Circle> Circles { get; init; } = [];
}

internal sealed record Aliased(List<int> Numbers) : ISample
{
    public IList<int> Alias => Numbers;
}

internal abstract class Entity
{
    public int Id { get; private set; }

    public virtual int Rank { get; set; }

    protected void Assign(int id) => Id = Rank = id;
}

internal sealed class Derived : Entity, ISample
{
    public Derived(int number) => Assign(number);

    private Derived()
    {
    }

    public override int Rank { get; set; } = 9;
}

[Newtonsoft.Json.JsonObject(MissingMemberHandling = Newtonsoft.Json.MissingMemberHandling.Error)]
internal sealed record Strict : ISample
{
    public bool IsOn { get; init; } = true;

    public string? Note { get; init; } = "none";

    public int Count { get; init; } = 1;
}

internal readonly record struct Page() : ISample
{
    public int Size { get; init; } = 20;
}
