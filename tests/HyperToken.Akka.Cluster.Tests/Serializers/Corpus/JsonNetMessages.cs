using System.Collections;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.Serialization;
using Akka.Actor;
using HyperToken.RenamedMessages;
using Microsoft.FSharp.Collections;
using Microsoft.FSharp.Core;
using Newtonsoft.Json;
using Newtonsoft.Json.Converters;
using Newtonsoft.Json.Linq;
using Web = System.Text.Json.Serialization;

namespace HyperToken.Clustering.Tests.Serializers.Corpus;

/// <summary>
/// Messages that Json.NET has carried in its own way, and not always unchanged. <see cref="ReleasedBytes"/> holds them with the values that
/// arrived, so change no type here.
/// </summary>
internal static class JsonNetMessages
{
    public static Dictionary<string, object> All { get; } = new()
    {
        ["text"] = "2026-01-02T03:04:05+05:30",
        ["int"] = 1,
        ["long"] = 2L,
        ["decimal"] = 2.50m,
        ["bool"] = true,
        ["guid"] = new Guid("c00d34fd-f518-41ac-aa11-b7d3bee7b48a"),
        ["enum"] = DayOfWeek.Monday,
        ["date"] = DateTime.UnixEpoch,
        ["offset"] = DateTimeOffset.UnixEpoch.ToOffset(TimeSpan.FromHours(5.5)),
        ["list"] = new List<Shape> { new Circle(0) },
        ["query"] = Enumerable.Range(0, 3).Where(number => number > 0),
        ["tuple"] = (1, new Circle(2)),
        ["frozen"] = new Positional<IReadOnlySet<int>>(FrozenSet.Create(1)),
        ["default array"] = new Positional<object>(ImmutableArray.Create(1)),
        ["comparer"] = new Positional<Dictionary<string, int>>(new(StringComparer.OrdinalIgnoreCase) { ["a"] = 1 }),
        ["day as an object"] = new Positional<object>(DateOnly.MaxValue),
        ["address"] = new Address("akka", "shop"),
        ["path"] = new Positional<ActorPath>(ActorPath.Parse("akka://shop/user/a")),
        ["success"] = new Status.Success(0),
        ["failure"] = new Status.Failure(new TimeoutException("late")),
        ["exception"] = new Positional<Exception>(new InvalidOperationException("closed", new FormatException("inner"))),
        ["declared types of .NET"] = new Localized(CultureInfo.InvariantCulture, typeof(Circle), new(1, 2), new("a")),
        ["JObject"] = JObject.Parse("""{"a":[1,{"b":"c"}]}"""),
        ["JObject in a member"] = new Positional<JObject>(JObject.Parse("""{"a":1,"$type":"coin"}""")),
        ["F# union"] = FSharpChoice<string, int>.NewChoice1Of2("tea"),
        ["F# union in a member"] = new Positional<FSharpChoice<string, int>>(FSharpChoice<string, int>.NewChoice2Of2(0)),
        ["F# option"] = new Positional<FSharpOption<Circle>>(new Circle(1)),
        ["F# list"] = new Positional<FSharpList<int>>([1, 2]),
        ["F# record"] = new FSharpRef<int>(3),
        ["renamed"] = new After.Purchase(new After.Present("cup", After.Format.Small, "Ada"), new After.Parcel<int>(1)),
        ["shared"] = Twice(new Circle(1)),
        ["computed"] = new Balance(3),
        ["throwing"] = new Share(3, people: 0),
        ["catalog"] = new Catalog { Prices = { ["tea"] = 3 } },
        ["scores"] = new Scores([1, -1]),
        ["tagged"] = new Tagged("a"),
        ["filtered"] = new Filtered().Add(-1).Add(1),
        ["audited"] = new Audited(["ordered"]),
        ["hiding"] = new Hiding { Id = "a" },
        ["paged"] = new Paged { Total = 1 },
        ["flags"] = new Flags { Id = 7 },
        ["login"] = new Login("secret", "1234"),
        ["job"] = new Job { Name = "tea", Note = "urgent", OnDone = () => { } },
        ["required"] = new Required(0, null),
        ["counted"] = new Counted(),
        ["attributes"] = new Attributed(5, "a") { Day = DayOfWeek.Friday, Hidden = "h", Rest = new() { ["more"] = 1 } },
        ["opt-in"] = new OptIn(7) { Other = 8 },
        ["contract"] = new Contracted(7) { Other = 8 },
        ["serializable"] = new Serializable(7),
    };

    private static Tuple<Circle, Circle> Twice(Circle circle) => new(circle, circle);
}

internal sealed record Localized(CultureInfo Culture, Type Kind, System.Drawing.Point Place, System.Text.RegularExpressions.Regex Pattern);

internal sealed record Login([property: Web.JsonIgnore] string Password, [property: IgnoreDataMember][field: NonSerialized] string? Pin)
    : ISample;

internal sealed record Scores(int[] Points)
{
    public IEnumerable<int> Wins => Points.Where(point => point > 0);
}

internal sealed class Filtered
{
    private readonly List<int> _points = [];

    public IEnumerable<int> Points => _points.Where(point => point > 0);

    public Filtered Add(int point)
    {
        _points.Add(point);
        return this;
    }
}

/// <summary>Its instances share their empty collections.</summary>
internal sealed class Tagged()
{
    private static readonly List<string> NoTags = [];

    public Tagged(string tag)
        : this() => (Tags, Labels) = ([tag], new List<string> { tag });

    public List<string> Tags { get; } = NoTags;

    public IReadOnlyList<string> Labels { get; } = Catalog.NoLabels;
}

internal sealed class Balance(int amount)
{
    public int Amount => amount;

    public Balance Negated => new(-amount);
}

internal sealed class Share(in int total, int people)
{
    public int Total { get; } = total;

    public int People => people;

    public int Each => Total / people;
}

internal sealed class Audited(string[] steps)
{
    public string[] Steps { get; } = [.. steps, "created"];
}

internal sealed class Catalog
{
    public static readonly Circle Logo = new(1);
    public static readonly List<string> NoLabels = [];

    public Dictionary<string, int> Prices { get; } = new(StringComparer.OrdinalIgnoreCase);

    public Circle Icon { get; } = Logo;
}

internal sealed class Hiding : Entity
{
    public new string? Id { get; init; }
}

internal sealed class Paged : List<int>
{
    public int Total { get; init; }
}

internal sealed class Flags
{
    public int Id { get; init; }

    public BitArray Bits { get; } = new(1);
}

internal sealed class Job
{
    public string? Name { get; set; }

    public string? Note { private get; set; }

    public Action? OnDone { private get; set; }
}

internal sealed record Required(
    [property: JsonRequired] int Count, [JsonProperty(Required = Newtonsoft.Json.Required.AllowNull)] string? Note);

internal sealed class Counted : Web.IJsonOnDeserialized
{
    public int Reads { get; set; }

    public void OnDeserialized() => Reads++;
}

internal sealed class Attributed
{
    [JsonProperty("cents")]
    private readonly int _cents;

    [JsonConstructor]
    public Attributed(int cents, string code) => (_cents, Code) = (cents, code);

    public Attributed()
    {
    }

    [JsonProperty("code")]
    public string? Code { get; }

    [JsonConverter(typeof(StringEnumConverter))]
    public DayOfWeek Day { get; set; }

    [JsonIgnore]
    public string? Hidden { get; set; }

    [JsonExtensionData]
    public Dictionary<string, JToken>? Rest { get; set; }

    public int Cents() => _cents;
}

[JsonObject(MemberSerialization.OptIn)]
internal sealed record OptIn([property: JsonProperty] int Id)
{
    public int Other { get; init; }
}

[DataContract]
internal sealed record Contracted([property: DataMember(Name = "number")] int Id)
{
    public int Other { get; init; }
}

[Serializable]
internal sealed class Serializable(int number) : ISerializable
{
    private Serializable(SerializationInfo info, StreamingContext context)
        : this(int.Parse(info.GetString("n")!, CultureInfo.InvariantCulture))
    {
    }

    public void GetObjectData(SerializationInfo info, StreamingContext context) => info.AddValue("n", $"{number}");
}
