using System.Globalization;

namespace HyperToken.Benchmarks.CutOff;

/// <summary>The options of the verb <c>cut-off</c>.</summary>
internal sealed record CutOffOptions
{
    public const string Usage = "cut-off [--seconds 60] [--nodes 5] [--rate 10] [--cluster] [--json]";

    /// <summary>How long the node is cut off.</summary>
    public int Seconds { get; private init; } = 60;

    /// <summary>Nodes of each network, the cut one included.</summary>
    public int Nodes { get; private init; } = 5;

    /// <summary>The total number of messages per second from all nodes.</summary>
    public int Rate { get; private init; } = 10;

    /// <summary>Whether HyperToken's nodes form a cluster instead of being linked by WebSocket.</summary>
    public bool IsCluster { get; private init; }

    /// <summary>Whether the result is one line of JSON.</summary>
    public bool Json { get; private init; }

    /// <summary>Parses the command line. Returns null if it is invalid.</summary>
    public static CutOffOptions? Read(ReadOnlySpan<string> args)
    {
        if (args is [])
            return new CutOffOptions();
        if (args is ["--json", .. var others])
            return Read(others) is { } silent ? silent with { Json = true } : null;
        if (args is ["--cluster", .. var more])
            return Read(more) is { } linked ? linked with { IsCluster = true } : null;
        if (args is not [var name, var value, .. var rest]
            || !int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            || Read(rest) is not { } options)
        {
            return null;
        }

        return (name, number) switch
        {
            ("--seconds", >= 1 and <= 3600) => options with { Seconds = number },
            ("--nodes", >= 3 and <= 50) => options with { Nodes = number },
            ("--rate", >= 1 and <= 1000) => options with { Rate = number },
            _ => null,
        };
    }
}
