using System.Globalization;

namespace HyperToken.Benchmarks.Overload;

/// <summary>The options of the verb <c>overload</c>.</summary>
internal sealed record OverloadOptions
{
    public const string Usage = "overload [--nodes 20] [--messages 2000] [--rounds 3] [--calls 1,4,256] [--json]";

    /// <summary>Nodes of each network.</summary>
    public int Nodes { get; private init; } = 20;

    /// <summary>Messages that each node publishes in one round.</summary>
    public int Messages { get; private init; } = 2000;

    /// <summary>The number of rounds. Each round measures every load once.</summary>
    public int Rounds { get; private init; } = 3;

    /// <summary>The loads, each as the number of concurrent publish calls per node.</summary>
    public IReadOnlyList<int> Calls { get; private init; } = [1, 4, 256];

    /// <summary>Whether the result is one line of JSON.</summary>
    public bool Json { get; private init; }

    /// <summary>Parses the command line. Returns null if it is invalid.</summary>
    public static OverloadOptions? Read(ReadOnlySpan<string> args)
    {
        if (args is [])
            return new OverloadOptions();
        if (args is ["--json", .. var others])
            return Read(others) is { } silent ? silent with { Json = true } : null;
        if (args is not [var name, var value, .. var rest] || Read(rest) is not { } options)
            return null;

        var numbers = value.Split(',')
            .Select(text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1)
            .ToList();
        return (name, numbers) switch
        {
            ("--nodes", [>= 2 and <= 200]) => options with { Nodes = numbers[0] },
            ("--messages", [>= 1 and <= 1_000_000]) => options with { Messages = numbers[0] },
            ("--rounds", [>= 1 and <= 100]) => options with { Rounds = numbers[0] },
            ("--calls", _) when numbers.TrueForAll(number => number is >= 1 and <= 1024) => options with { Calls = numbers },
            _ => null,
        };
    }
}
