using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace HyperToken.Clustering.Tests.Serializers.Corpus;

/// <summary>Each method makes a value of a new type from the values of any type. Nesting them generates types.</summary>
internal static class Holders
{
    /// <summary>The holders that JSON carries unchanged.</summary>
    public static class Sound
    {
        public static Positional<T> Record<T>(Func<T> next, Random random) => new(next());

        public static Settable<T> Class<T>(Func<T> next, Random random) =>
            new() { Property = next(), Field = random.Pick(next(), default!) };

        public static (T, int)? Struct<T>(Func<T> next, Random random) => random.Pick<(T, int)?>((next(), random.Next(2)), null);

        public static T[] Array<T>(Func<T> next, Random random) => [.. Enumerable.Range(0, random.Next(3)).Select(_ => next())];

        public static IReadOnlyList<T> List<T>(Func<T> next, Random random) => Array(next, random).ToList();

        public static ImmutableList<T> Immutable<T>(Func<T> next, Random random) => [.. Array(next, random)];

        public static Dictionary<string, T> Map<T>(Func<T> next, Random random) => new() { [CommonValues.Text(random)] = next() };

        public static Base<T> Subclass<T>(Func<T> next, Random random) => random.Pick(new Base<T>(next()), new Sub<T>(next(), next()));

        public static ISample Interface<T>(Func<T> next, Random random) => Record(next, random);

        public static Either<T> Union<T>(Func<T> next, Random random) => random.Pick<Either<T>>(Record(next, random), "text", default);

        public static Wrapping<T> Accessors<T>(Func<T> next, Random random) => new() { Value = next() };
    }

    /// <summary>The holders of which JSON would change some values.</summary>
    public static class Doubtful
    {
        public static object? Object<T>(Func<T> next, Random random) => next();

        public static Members<T> HiddenSetters<T>(Func<T> next, Random random) => random.Pick(new Members<T>(next()), new());

        public static Hidden<T> PrivateField<T>(Func<T> next, Random random) => Hidden<T>.Of(random.Pick(next(), default!));

        public static Sparse<T> Condition<T>(Func<T> next, Random random) => new() { Value = next(), Count = random.Next(2) };

        public static Clamped<T> Constructor<T>(Func<T> next, Random random) =>
            new Clamped<T>(next(), 1) with { Count = random.Next(-1, 2) };

        public static Swapped<T> Parameters<T>(Func<T> next, Random random) => new(next(), next());

        public static Stack<T> Stack<T>(Func<T> next, Random random) => new(Sound.Array(next, random));

        public static IDictionary<string, T> Comparer<T>(Func<T> next, Random random) =>
            new Dictionary<string, T>(Sound.Map(next, random), random.Pick(StringComparer.OrdinalIgnoreCase, null));

        public static List<T> ListWithState<T>(Func<T> next, Random random) => random.Pick([next()], new Page<T> { Number = 1 });

        public static Listed Unlisted<T>(Func<T> next, Random random) =>
            random.Pick<Listed>(new(), new Listed.Known(), new Stranger<T>(next()));
    }

    public union Either<T>(Positional<T>, string);

    public record Base<T>(T Value);

    public sealed record Sub<T>(T Value, T More) : Base<T>(Value);

    public sealed record Clamped<T>(T Value, int Count)
    {
        public int Count { get; init; } = Math.Max(Count, 0);
    }

    public sealed record Sparse<T>
    {
        public T? Value { get; init; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Count { get; init; } = 1;
    }

    [JsonPolymorphic(UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FallBackToBaseType)]
    [JsonDerivedType(typeof(Known), "known")]
    public record Listed
    {
        public record Known : Listed;
    }

    public sealed record Stranger<T>(T Value) : Listed;

    public sealed class Settable<T>
    {
        public T? Field;

        public T? Property { get; set; }
    }

    public sealed class Wrapping<T>
    {
        private readonly List<T> _values = [];

        public T Value
        {
            get => _values[0];
            init => _values.Add(value);
        }
    }

    public sealed class Hidden<T>
    {
        private T? _value;

        public static Hidden<T> Of(T value) => new() { _value = value };

        public T? Reveal() => _value;
    }

    public sealed class Swapped<T>(T first, T second)
    {
        public T First { get; } = second;

        public T Second { get; } = first;
    }

    public sealed class Page<T> : List<T>
    {
        public int Number { get; init; }
    }
}
