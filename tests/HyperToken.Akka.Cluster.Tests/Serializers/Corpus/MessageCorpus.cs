namespace HyperToken.Clustering.Tests.Serializers.Corpus;

/// <summary>
/// Messages that arrive equal, unless their serializer refuses them. <see cref="ReleasedBytes"/> holds many of them, so add samples and
/// types rather than changing or renaming one.
/// </summary>
internal static class MessageCorpus
{
    public static IReadOnlyList<Sample> All { get; } = [.. CommonValues.All, .. Declarations.All];

    /// <summary>Puts a generated value, and the default of its type, into each place where a message can hold it.</summary>
    public static Sample[] Of<T>(string name, Func<Random, T> next) =>
    [
        new($"{name}/parameter", random => new Positional<T>(next(random))),
        new($"{name}/members", random => new Members<T>(next(random))),
        new($"{name}/items", random => new Items<T>([next(random), next(random)], new() { ["key"] = next(random) })),
        new($"{name}/default", random => new Preset<T>(next(random)) { Value = default }),
    ];

    public static Sample[] OfStruct<T>(string name, Func<Random, T> next)
        where T : struct => [.. Of(name, next), .. Of<T?>($"{name}?", random => next(random))];

    public static Sample[] OfKey<T>(string name, Func<Random, T> next)
        where T : struct =>
        [.. OfStruct(name, next), new($"{name}/key", random => new Positional<Dictionary<T, int>>(new() { [next(random)] = 1 }))];
}

internal sealed record Sample(string Name, Func<Random, ISample> Generate)
{
    public ISample Create(int seed) => Generate(new Random(seed));

    public override string ToString() => Name;
}

internal interface ISample;

internal sealed record Positional<T>(T Value) : ISample;

internal sealed record Items<T>(List<T> List, Dictionary<string, T> ByName) : ISample;

internal sealed record Preset<T>(T Initial) : ISample
{
    public T? Value { get; init; } = Initial;
}

internal sealed class Members<T> : ISample
{
    public readonly T? ReadOnlyField;
    public T? Field;

    public Members()
    {
    }

    public Members(T value) => ReadOnlyField = Field = GetOnly = Settable = Init = PrivateSet = value;

    public T? GetOnly { get; }

    public T? Settable { get; set; }

    public T? Init { get; init; }

    public T? PrivateSet { get; private set; }
}
