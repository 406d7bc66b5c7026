using System.Globalization;
using System.Text;
using Akka.Configuration;
using HyperToken.Configuration;
using HyperToken.Node.Configuration;
using HyperToken.Relay.Admin;

namespace HyperToken.Node.Up;

/// <summary>The validated options of <c>hypertoken up</c>.</summary>
internal sealed record UpSettings
{
    /// <summary>Peers to start, 1 to <see cref="MaxPeers"/>.</summary>
    public required int Peers { get; init; }

    /// <summary>Peers to start per second, at most.</summary>
    public required double JoinRate { get; init; }

    /// <summary>The random seed for all random choices and the peers' ids.</summary>
    public required ulong Seed { get; init; }

    /// <summary>The file to read lines from; null for standard input.</summary>
    public string? InputPath { get; init; }

    /// <summary>Whether to write JSON to standard output.</summary>
    public required bool Json { get; init; }

    /// <summary>The admin endpoint; null for none.</summary>
    public AdminSettings? Admin { get; init; }

    /// <summary>The actor system's configuration.</summary>
    public required Config Config { get; init; }

    /// <summary>The part of <see cref="Config"/> that peers read.</summary>
    public required HyperTokenSettings HyperToken { get; init; }

    /// <summary>The maximum number of peers. More do not fit into one process.</summary>
    public const int MaxPeers = 100_000;

    /// <summary>Puts the command line before <see cref="ActorSystemConfig.Read"/>, and the timing of a demonstration after it.</summary>
    /// <exception cref="UsageException">The file or an environment variable cannot be used.</exception>
    public static Config MergeConfig(
        string? path, string? strategy, string? links, int? k, int? alpha, int? ttl, string? supernodePreset = null)
    {
        var commandLine = new StringBuilder();
        Set(commandLine, "hypertoken.strategy", strategy);
        Set(commandLine, "hypertoken.links", links);
        Set(commandLine, "hypertoken.supernode.preset", supernodePreset);
        Set(commandLine, "hypertoken.kademlia.k", k);
        Set(commandLine, "hypertoken.kademlia.alpha", alpha);

        // --k also sets the fan-out, because the epidemic plan was designed with one k for both bucket size and fan-out.
        Set(commandLine, "hypertoken.broadcast.fan-out", k);
        Set(commandLine, "hypertoken.broadcast.time-to-live", ttl);
        return ConfigurationFactory.ParseString(commandLine.ToString())
            .WithFallback(ActorSystemConfig.Read(path))
            .WithFallback(ActorSystemConfig.Demonstration);
    }

    private static void Set<TValue>(StringBuilder hocon, string path, TValue? value)
    {
        if (value is not null)
            hocon.AppendLine(CultureInfo.InvariantCulture, $"{path} = {value}");
    }
}
