using System.Globalization;

namespace HyperToken.Benchmarks.Cluster;

/// <summary>The options of the verb <c>cluster</c>.</summary>
internal sealed record ClusterOptions
{
    public const string Usage = "cluster [--nodes 5,20,50] [--deliveries 100000] [--in-flight 64,1024] [--bytes 256] [--rounds 3] "
        + "[--messages bytes|records] [--links remote|direct] [--topics 1]";

    /// <summary>The sizes of the clusters.</summary>
    public IReadOnlyList<int> Nodes { get; private init; } = [5, 20, 50];

    /// <summary>Deliveries of one measurement.</summary>
    public int Deliveries { get; private init; } = 100_000;

    /// <summary>How many messages may be in flight.</summary>
    public IReadOnlyList<int> InFlight { get; private init; } = [64, 1024];

    /// <summary>The length of a message.</summary>
    public int Bytes { get; private init; } = 256;

    /// <summary>Whether the messages are typical records, with JSON and with Hyperion, instead of bytes.</summary>
    public bool Records { get; private init; }

    /// <summary>Whether HyperToken's links are connections of their own, instead of Akka.Remote.</summary>
    public bool IsDirect { get; private init; }

    /// <summary>The number of topics. If there are several, they are selective, and each has three subscribers.</summary>
    public int Topics { get; private init; } = 1;

    /// <summary>The number of rounds. Each round takes every measurement once.</summary>
    public int Rounds { get; private init; } = 3;

    /// <summary>Parses the command line. Returns null if it is invalid.</summary>
    public static ClusterOptions? Read(ReadOnlySpan<string> args)
    {
        if (args is [])
            return new ClusterOptions();
        if (args is not [var name, var value, .. var rest] || Read(rest) is not { } options)
            return null;

        var numbers = value.Split(',')
            .Select(text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1)
            .ToList();
        return (name, numbers) switch
        {
            ("--nodes", _) when numbers.TrueForAll(number => number is >= 2 and <= 200) => options with { Nodes = numbers },
            ("--in-flight", _) when numbers.TrueForAll(number => number is >= 1 and <= 100_000) => options with { InFlight = numbers },
            ("--deliveries", [>= 1 and <= 100_000_000]) => options with { Deliveries = numbers[0] },
            ("--bytes", [>= 4 and <= 1_000_000]) => options with { Bytes = numbers[0] },
            ("--topics", [>= 1 and <= 100_000]) => options with { Topics = numbers[0] },
            ("--rounds", [>= 1 and <= 100]) => options with { Rounds = numbers[0] },
            ("--messages", _) when value is "bytes" or "records" => options with { Records = value == "records" },
            ("--links", _) when value is "remote" or "direct" => options with { IsDirect = value == "direct" },
            _ => null,
        };
    }
}
