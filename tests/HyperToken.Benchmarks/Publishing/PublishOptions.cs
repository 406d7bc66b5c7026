using System.Globalization;

namespace HyperToken.Benchmarks.Publishing;

/// <summary>The options of the verb <c>publish</c>.</summary>
internal sealed record PublishOptions
{
    public static readonly string Usage = $"""
        publish [--systems {string.Join(',', Contender.Usual.Select(contender => contender.Name))}] [--cases {CaseNames}]
                [--nodes 4] [--rounds 5] [--seconds 2] [--warm-up SECONDS] [--hocon TEXT] [--nats-server nats-server] [--verbose]
                further systems: {string.Join(", ", Contender.All.Except(Contender.Usual).Select(contender => contender.Name))}
        """;

    public IReadOnlyList<Contender> Systems { get; private init; } = Contender.Usual;

    public IReadOnlyList<Case> Cases { get; private init; } = Case.All;

    public int Nodes { get; private init; } = 4;

    public int Rounds { get; private init; } = 5;

    /// <summary>How long one system publishes for one case in one round.</summary>
    public TimeSpan Time { get; private init; } = TimeSpan.FromSeconds(2);

    /// <summary>Further settings of all Akka nodes.</summary>
    public string Hocon { get; private init; } = "";

    /// <summary>The path of the server, or its name on the PATH.</summary>
    public string NatsServer { get; private init; } = "nats-server";

    /// <summary>Whether process ids and single measurements go to the error output.</summary>
    public bool IsVerbose { get; private init; }

    /// <summary>How long the warm-up of a system lasts, or null for until the JIT compiler is quiet.</summary>
    public TimeSpan? WarmUp { get; private init; }

    private static string CaseNames => string.Join(',', Case.All.Select(load => load.Name));

    /// <summary>Parses the command line. Returns null if it is invalid.</summary>
    public static PublishOptions? Read(ReadOnlySpan<string> args)
    {
        if (args is [])
            return new PublishOptions();
        if (args is ["--verbose", .. var others])
            return Read(others) is { } quiet ? quiet with { IsVerbose = true } : null;
        if (args is not [var name, var value, .. var rest] || Read(rest) is not { } options)
            return null;

        var number = double.TryParse(value, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var parsed) ? parsed : -1;
        return (name, number) switch
        {
            ("--systems", _) when ListOf(value, Contender.Named) is { } systems => options with { Systems = systems },
            ("--cases", _) when ListOf(value, Case.Named) is { } cases => options with { Cases = cases },
            ("--nodes", >= 2 and <= 32) when double.IsInteger(number) => options with { Nodes = (int)number },
            ("--rounds", >= 1 and <= 100) when double.IsInteger(number) => options with { Rounds = (int)number },
            ("--seconds", >= 0.1 and <= 120) => options with { Time = TimeSpan.FromSeconds(number) },
            ("--warm-up", >= 0 and <= 120) => options with { WarmUp = TimeSpan.FromSeconds(number) },
            ("--hocon", _) => options with { Hocon = $"{value}\n{options.Hocon}".Trim() },
            ("--nats-server", _) => options with { NatsServer = value },
            _ => null,
        };
    }

    public static List<T>? ListOf<T>(string names, Func<string, T?> find)
        where T : class
    {
        var found = names.Split(',').Distinct().Select(find).ToList();
        return found.Contains(null) ? null : [.. found.OfType<T>()];
    }
}
