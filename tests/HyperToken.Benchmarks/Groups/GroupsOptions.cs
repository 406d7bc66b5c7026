using System.Globalization;

namespace HyperToken.Benchmarks.Groups;

/// <summary>The options of the verb <c>groups</c>.</summary>
internal sealed record GroupsOptions
{
    public const string Usage =
        "groups [--only rate|busy] [--messages 50000] [--calls 256] [--rounds 5] [--seconds 60] [--nats-server nats-server]";

    /// <summary>The one part to run, or null for both.</summary>
    public string? Only { get; private init; }

    /// <summary>Messages of one measurement with empty handlers. A node without a log file keeps 100,000 by default.</summary>
    public int Messages { get; private init; } = 50_000;

    /// <summary>The number of concurrent publish calls.</summary>
    public int Calls { get; private init; } = 256;

    /// <summary>Rounds with empty handlers, after the warm-up.</summary>
    public int Rounds { get; private init; } = 5;

    /// <summary>The length of the long job, and the work that each member gets in short jobs.</summary>
    public int Seconds { get; private init; } = 60;

    /// <summary>The path of the server, or its name on the PATH.</summary>
    public string NatsServer { get; private init; } = "nats-server";

    /// <summary>Parses the command line. Returns null if it is invalid.</summary>
    public static GroupsOptions? Read(ReadOnlySpan<string> args)
    {
        if (args is [])
            return new GroupsOptions();
        if (args is not [var name, var value, .. var rest] || Read(rest) is not { } options)
            return null;

        var number = int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var parsed) ? parsed : -1;
        return (name, number) switch
        {
            ("--only", _) when value is "rate" or "busy" => options with { Only = value },
            ("--messages", >= 1000 and <= 100_000) => options with { Messages = number },
            ("--calls", >= 1 and <= 10_000) => options with { Calls = number },
            ("--rounds", >= 1 and <= 20) => options with { Rounds = number },
            ("--seconds", >= 1 and <= 90) => options with { Seconds = number },
            ("--nats-server", _) => options with { NatsServer = value },
            _ => null,
        };
    }
}
