using System.Globalization;
using HyperToken.Benchmarks.Publishing;

namespace HyperToken.Benchmarks.Orders;

/// <summary>The options of the verb <c>orders</c>.</summary>
internal sealed record OrdersOptions
{
    public static readonly string Usage = $"""
        orders [--systems {string.Join(',', OrderSystem.All.Select(system => system.Column.Name))}]
               [--nodes 3] [--idle-topics 0] [--rounds 5] [--seconds 3] [--warm-up SECONDS] [--hocon TEXT] [--nats-server nats-server]
        """;

    public IReadOnlyList<OrderSystem> Systems { get; init; } = OrderSystem.All;

    public int Nodes { get; init; } = 3;

    /// <summary>The number of further durable topics. Each has a group, and one message from each node.</summary>
    public int IdleTopics { get; init; }

    public int Rounds { get; init; } = 5;

    /// <summary>How long each of the two loads of a round lasts.</summary>
    public TimeSpan Time { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How long the warm-up of a system lasts, or null for until the JIT compiler is quiet.</summary>
    public TimeSpan? WarmUp { get; init; }

    /// <summary>Further settings of all Akka nodes.</summary>
    public string Hocon { get; init; } = "";

    /// <summary>The path of the server, or its name on the PATH.</summary>
    public string NatsServer { get; init; } = "nats-server";

    /// <summary>Parses the command line. Returns null if it is invalid.</summary>
    public static OrdersOptions? Read(ReadOnlySpan<string> args)
    {
        if (args is [])
            return new OrdersOptions();
        if (args is not [var name, var value, .. var rest] || Read(rest) is not { } options)
            return null;

        var number = double.TryParse(value, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var parsed) ? parsed : -1;
        return (name, number) switch
        {
            ("--systems", _) when PublishOptions.ListOf(value, OrderSystem.Named) is { } systems => options with { Systems = systems },
            ("--nodes", >= 2 and <= 32) when double.IsInteger(number) => options with { Nodes = (int)number },
            ("--idle-topics", >= 0 and <= 1000) when double.IsInteger(number) => options with { IdleTopics = (int)number },
            ("--rounds", >= 1 and <= 100) when double.IsInteger(number) => options with { Rounds = (int)number },
            ("--seconds", >= 0.1 and <= 120) => options with { Time = TimeSpan.FromSeconds(number) },
            ("--warm-up", >= 0 and <= 120) => options with { WarmUp = TimeSpan.FromSeconds(number) },
            ("--hocon", _) => options with { Hocon = $"{value}\n{options.Hocon}".Trim() },
            ("--nats-server", _) => options with { NatsServer = value },
            _ => null,
        };
    }
}
