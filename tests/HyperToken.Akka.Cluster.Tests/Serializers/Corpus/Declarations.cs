using System.Text.Json;
using static HyperToken.Clustering.Tests.Serializers.Corpus.MessageCorpus;

namespace HyperToken.Clustering.Tests.Serializers.Corpus;

/// <summary>The ways to declare a type and its members.</summary>
internal static class Declarations
{
    public static IEnumerable<Sample> All =>
    [
        .. OfRequest<Initialized>("""{"chargeCard":false,"count":0,"note":null,"limit":null,"tags":["#"],"retries":3}"""),
        .. OfRequest<Money>("""{"amount":#.90,"currency":"EUR"}"""),
        .. OfRequest<Celsius>("""{"degrees":#}"""),
        .. OfRequest<Annotated>("""{"order_id":#,"Secret":"s#","_count":#,"day":"Friday","number":"#","hint":"h"}"""),
        .. OfRequest<Extensible>("""{"id":#,"$ref":"a","more":{"a":[#]}}"""),
        .. OfRequest<Populated>("""{"numbers":[#],"counts":{"a":#},"inner":{"count":#}}"""),
        .. OfRequest<Shape>("""{"$type":"circle","radius":#}"""),
        .. OfRequest<Converted>("""{"sku":"s#","code":"c#","bySku":{"k#":1},"tier":"gold"}"""),
        .. OfRequest<Sku>("\"s#\""),
        .. OfRequest<Label>("""{"name":"#","code":"c#"}"""),
        .. OfRequest<Salted>("""{"hash":"#","pepper":"#","position":1}"""),
        .. OfRequest<RouteId>("""{"value":#}"""),
        .. OfRequest<Guarded>("{}"),
        .. OfRequest<Optional>("""{"count":0,"note":null}"""),
        .. OfRequest<Tree>(Enumerable.Range(0, 30).Aggregate("{}", (inner, _) => $$"""{"children":[{{inner}}]}""")),
        .. Of("TwoConstructors", random => new TwoConstructors(CommonValues.Text(random), random.Next(2))),
        .. Of("Made", random => Made.From(random.Next())),
        .. Of("Projected", random => new Projected(new Circle(random.Next()))),
        .. Of("Basket", random => new Basket().Add(new(random.Next()))),
        .. Of("Views", random => new Views { Circles = [new(random.Next())] }),
        .. Of("Aliased", random => new Aliased([random.Next()])),
        .. Of("Derived", random => new Derived(random.Next())),
        .. Of("Strict", _ => new Strict { IsOn = false, Note = null }),
        .. OfStruct("Page", random => random.Pick(new Page(), default, new() { Size = random.Next() })),
        .. OfStruct("Tender", random => random.Pick<Tender>(new Voucher("a", IsUsed: false), new Coins(random.Next(2)), default)),
        .. OfStruct("Remark", random => new Remark(CommonValues.Text(random))),
        .. Dues.SelectMany((due, index) => OfStruct($"Due {index}", _ => due)),
    ];

    private static Due[] Dues =>
    [
        "soon", "2026-01-02T03:04:05+05:30", new DateOnly(2026, 1, 2), default(DateOnly), new TimeOnly(4, 5, 6), DateTime.UnixEpoch,
        new Version(1, 2), Guid.Empty, 0, false,
    ];

    /// <summary>Reads a request body as an ASP.NET Core endpoint does.</summary>
    public static T Bind<T>(string body) => JsonSerializer.Deserialize<T>(body, JsonSerializerOptions.Web)!;

    /// <summary>Each <c>#</c> in the body stands for a generated number.</summary>
    private static Sample[] OfRequest<T>(string body) =>
        Of(typeof(T).Name, random => Bind<T>(body.Replace("#", $"{random.Pick(random.Next(1000), 0)}", StringComparison.Ordinal)));
}
