using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Dynamic;
using System.Globalization;
using System.Net;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using static HyperToken.Clustering.Tests.Serializers.Corpus.MessageCorpus;

namespace HyperToken.Clustering.Tests.Serializers.Corpus;

/// <summary>Generated values of .NET's common types.</summary>
internal static class CommonValues
{
    public const string LocalTime = "local DateTime";

    public static IEnumerable<Sample> All => [.. Numbers, .. Times, .. Others, .. Collections];

    private static Sample[] Numbers =>
    [
        .. OfBits<byte>(), .. OfBits<sbyte>(), .. OfBits<short>(), .. OfBits<ushort>(), .. OfBits<int>(), .. OfBits<uint>(),
        .. OfBits<long>(), .. OfBits<ulong>(), .. OfBits<Int128>(), .. OfBits<UInt128>(), .. OfBits<Half>(), .. OfBits<BFloat16>(),
        .. OfDecimal<Decimal32>(), .. OfDecimal<Decimal64>(), .. OfDecimal<Decimal128>(),
        .. OfKey("float", random => random.Pick(Bits<float>(random), float.NaN, float.MaxValue, float.Epsilon, -0f)),
        .. OfKey("double", random => random.Pick(Bits<double>(random), double.NaN, double.NegativeInfinity, double.MaxValue, -0d)),
        .. OfKey("decimal", random => random.Pick(
            new(random.Next(), random.Next(), random.Next(), true, (byte)random.Next(29)), 19.90m, 0.00m, 5m, decimal.MaxValue)),
        .. OfStruct("BigInteger", random => BigInteger.Pow(-7, random.Next(90))),
    ];

    private static Sample[] Times =>
    [
        .. OfKey("DateTime", random => new DateTime(
            random.Pick(Ticks(random), 0, DateTime.MaxValue.Ticks), random.Pick(DateTimeKind.Utc, DateTimeKind.Unspecified))),
        .. OfKey(LocalTime, random => new DateTime(Ticks(random), DateTimeKind.Utc).ToLocalTime()),
        .. OfKey("DateTimeOffset", random => new DateTimeOffset(Ticks(random), TimeSpan.FromMinutes(random.Next(-840, 841)))),
        .. OfKey("DateOnly", random => DateOnly.FromDayNumber(random.Pick(random.Next(3_000_000), 0))),
        .. OfKey("TimeOnly", random => random.Pick(new TimeOnly(random.NextInt64(TimeSpan.TicksPerDay)), new(4, 5, 6), default)),
        .. OfBits<TimeSpan>(),
    ];

    private static Sample[] Others =>
    [
        .. OfBits<Guid>(), .. OfBits<Rights>(),
        .. OfKey("bool", random => random.Pick(true, false)),
        .. OfKey("char", random => random.Pick((char)random.Next(0xD800), '\0', '"')),
        .. Of("string", Text),
        .. Of("Uri", random => new Uri(random.Pick("https://shop.example/a%20b?c#d", "../a"), UriKind.RelativeOrAbsolute)),
        .. Of("Version", random => random.Pick(new Version(1, random.Next()), new(1, 2, 0, 4))),
        .. Of("IPAddress", random => new IPAddress(Bytes(random, random.Pick(4, 16)))),
        .. Of("IPEndPoint", random => new IPEndPoint(IPAddress.IPv6Loopback, random.Next(9))),
        .. OfKey("ValueTuple", random => (random.Next(2), Text(random))),
        .. Of("Tuple", random => Tuple.Create(random.Next(2), Text(random))),
        .. OfStruct("KeyValuePair", random => KeyValuePair.Create(Text(random), random.Next(2))),
        .. Of("plain KeyValuePair", random => KeyValuePair.Create(random.NextInt64(2), random.Pick("a", null))),
        .. Of("loose KeyValuePair", random => KeyValuePair.Create<int?, object>(random.Next(), Bits<Guid>(random))),
        .. Of("object", random => random.Pick<object>(
            Bits<Guid>(random), 1, 2L, 1.50m, 2.0, double.NaN, BigInteger.One, Rights.Read, false, "", JsonElement.Parse(Json(random)))),
        .. OfStruct("JsonElement", random => JsonElement.Parse(Json(random))),
        .. Of("JsonDocument", random => JsonDocument.Parse(Json(random))),
        .. Of("JsonNode", random => JsonNode.Parse(Json(random))),
        .. Of("JsonObject", random => new JsonObject { [Text(random)] = random.Next() }),
        .. Of("JsonArray", random => new JsonArray(random.Next(), null)),
        .. Of("JsonValue", random => JsonValue.Create(random.Next())),
    ];

    private static Sample[] Collections =>
    [
        .. Of("byte[]", random => Bytes(random, random.Next(9))),
        .. OfStruct("Memory", random => Bytes(random, 9).AsMemory(random.Next(10))),
        .. Of("ReadOnlyMemory", random => new ReadOnlyMemory<int>([1, random.Next()])),
        .. Of("matrix", random => new[,] { { 1, random.Next() }, { 0, 2 } }),
        .. OfList<int[]>(), .. OfList<List<int?>>(), .. OfList<IEnumerable<int>>(), .. OfList<IReadOnlyList<long>>(),
        .. OfList<ISet<int>>(), .. OfList<SortedSet<int>>(), .. OfList<Queue<int>>(), .. OfList<Stack<int>>(),
        .. OfList<LinkedList<int>>(), .. OfList<Collection<int>>(), .. OfList<ObservableCollection<int>>(),
        .. OfList<ConcurrentQueue<int>>(), .. OfList<ConcurrentStack<int>>(), .. OfList<ArrayList>(), .. OfList<IList>(),
        .. OfList<ImmutableArray<int>>(), .. OfList<IImmutableList<int>>(), .. OfList<ImmutableHashSet<int>>(),
        .. OfList<ImmutableSortedSet<int>>(), .. OfList<ImmutableQueue<int>>(), .. OfList<ImmutableStack<int>>(), .. OfList<Shelves>(),
        .. OfMap<Dictionary<string, object>>(), .. OfMap<IReadOnlyDictionary<string, int>>(), .. OfMap<SortedDictionary<string, int>>(),
        .. OfMap<SortedList<string, int>>(), .. OfMap<ConcurrentDictionary<string, int>>(), .. OfMap<OrderedDictionary<string, int>>(),
        .. OfMap<ImmutableDictionary<string, int>>(), .. OfMap<ImmutableSortedDictionary<string, int>>(),
        .. OfMap<Hashtable>(), .. OfMap<ExpandoObject>(), .. OfMap<Stock>(),
        .. Of("immutable keys", random => ImmutableDictionary<(int, int), int>.Empty.Add((1, random.Next()), 2)),
        .. Of("read-only keys", random => new Dictionary<(int, int), int> { [(1, random.Next())] = 2 }.AsReadOnly()),
        .. Of("no keys", _ => new Dictionary<(int, int), int>()),
        .. Of("reserved keys", random => new Dictionary<string, string> { [Text(random)] = "a", ["$ref"] = "b", ["$id"] = "c" }),
    ];

    public static T Pick<T>(this Random random, params T[] values) => values[random.Next(values.Length)];

    public static string Text(Random random) => random.Pick(
        $"text {random.Next()}", "", " süß 🍵\0\n\"\\", "2026-01-02T03:04:05+05:30", "/Date(0)/", "$type", "$ref", "$id", "$values", "$");

    private static Sample[] OfBits<T>()
        where T : struct => OfKey(typeof(T).Name, random => random.Pick(Bits<T>(random), Bits<T>(random), default));

    private static Sample[] OfDecimal<T>()
        where T : struct, IFloatingPointIeee754<T> => OfKey(typeof(T).Name, random => random.Pick(
            Bits<T>(random), Bits<T>(random), T.Parse("19.90", CultureInfo.InvariantCulture), T.NaN, T.NegativeInfinity, default));

    private static Sample[] OfList<T>() =>
        Of(typeof(T).Name, random => Declarations.Bind<T>(random.Pick($"[3,0,{random.Next()}]", "[1]", "[]")));

    private static Sample[] OfMap<T>() =>
        Of(typeof(T).Name, random => Declarations.Bind<T>($"{{{JsonSerializer.Serialize(Text(random))}:{random.Next(3)}}}"));

    private static string Json(Random random) => random.Pick(
        $$"""{"$type":"a","b":[{{random.Next()}},null,{"$ref":"1"}]}""", "[]", "1.10", "1e400", "null", "\"2026-01-02T03:04:05+05:30\"");

    private static long Ticks(Random random) => DateTime.UnixEpoch.Ticks + random.NextInt64(30_000 * TimeSpan.TicksPerDay);

    private static T Bits<T>(Random random)
        where T : struct => MemoryMarshal.Read<T>(Bytes(random, 16));

    private static byte[] Bytes(Random random, int count)
    {
        var bytes = new byte[count];
        random.NextBytes(bytes);
        return bytes;
    }
}
