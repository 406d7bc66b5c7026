using System.Globalization;
using System.Reflection;
using HyperToken.Clustering.Tests.Serializers.Corpus;

namespace HyperToken.Clustering.Tests.Serializers;

/// <summary>Nests up to four <see cref="Holders"/> around a type. A finding names its seed.</summary>
public sealed class GeneratedTypeTests : IDisposable
{
    private const int ValuesOfType = 6;

    private static readonly int Seeds =
        int.Parse(Environment.GetEnvironmentVariable("HYPERTOKEN_TYPE_SEEDS") ?? "150", CultureInfo.InvariantCulture);

    private static readonly MethodInfo[] Sound = HoldersOf(typeof(Holders.Sound));
    private static readonly MethodInfo[] All = [.. Sound, .. HoldersOf(typeof(Holders.Doubtful))];

    private readonly TopicCodec _json = new();

    [Fact]
    public void Each_value_should_arrive_equal_or_be_refused()
    {
        var samples = MessageCorpus.All.Where(sample => sample.Name.EndsWith("/parameter", StringComparison.Ordinal)).ToArray();
        var arrived = 0;

        Assert.All(Enumerable.Range(0, Seeds), seed =>
        {
            var random = new Random(seed);
            var sample = random.Pick(samples);
            var leaf = random.Pick<Delegate>(() => sample.Generate(random), () => random.Next(2), () => CommonValues.Text(random));
            arrived += Generate(leaf, All, random).Count(_json.AssertArrivesOrIsRefused);
        });

        Assert.InRange(arrived, 0.5 * Seeds * ValuesOfType, 0.9 * Seeds * ValuesOfType);
    }

    [Fact]
    public void No_value_of_a_sound_type_should_be_refused() => Assert.All(Enumerable.Range(0, Seeds), seed =>
    {
        var random = new Random(seed);
        var leaf = random.Pick<Delegate>(
            () => random.Next(2), () => CommonValues.Text(random), () => random.Pick<decimal?>(0.00m, null), () => (Rights)random.Next(4),
            () => random.Pick<object?>("2026-01-02T03:04:05+05:30", 1, Guid.Empty, new Circle(0), null));
        Assert.All(Generate(leaf, Sound, random), _json.AssertArrives);
    });

    public void Dispose() => _json.Dispose();

    private static MethodInfo[] HoldersOf(Type group) =>
        [.. group.GetMethods(BindingFlags.Static | BindingFlags.Public).OrderBy(method => method.Name, StringComparer.Ordinal)];

    private static object[] Generate(Delegate next, MethodInfo[] holders, Random random)
    {
        MethodInfo[] layers =
        [
            .. random.GetItems(holders, random.Next(1, 4)), typeof(Holders.Sound).GetMethod(nameof(Holders.Sound.Record))!,
        ];
        foreach (var holder in layers)
        {
            var closed = holder.MakeGenericMethod(next.Method.ReturnType);
            next = (Delegate)((Func<MethodInfo, Delegate, Random, Delegate>)Bind<object>).Method.GetGenericMethodDefinition()
                .MakeGenericMethod(closed.ReturnType).Invoke(null, [closed, next, random])!;
        }

        return [.. Enumerable.Range(0, ValuesOfType).Select(_ => next.DynamicInvoke()!)];
    }

    private static Func<T> Bind<T>(MethodInfo holder, Delegate next, Random random) => () => (T)holder.Invoke(null, [next, random])!;
}
