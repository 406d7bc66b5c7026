using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Akka.Configuration;

namespace HyperToken.Node.CommandLine;

/// <summary>The options that make a peer a node of an Akka cluster.</summary>
internal sealed class ClusterOptions
{
    private const string DefaultSystem = "hypertoken";

    private readonly Option<string?> _node = new("--cluster")
    {
        Description = "Run as an Akka cluster node at this address, which the other nodes must be able to reach. "
            + "The peer discovers the peers of the other nodes automatically. Without --cluster-seed, the node forms a new cluster",
        HelpName = "HOST:PORT",
    };

    private readonly Option<string[]> _seeds = new("--cluster-seed")
    {
        Description = "A seed node of the Akka cluster. Give every node the same two or three, in the same order: the first one forms the "
            + "cluster if none exists. To join the cluster of your own service, give its actor system name as SYSTEM",
        HelpName = "[SYSTEM@]HOST:PORT",
        CustomParser = JoinOptions.SplitAddresses,
    };

    public ClusterTlsOption Tls { get; } = new();

    /// <summary>Adds the options to a verb.</summary>
    public void AddTo(Command command)
    {
        command.Options.Add(_node);
        command.Options.Add(_seeds);
        command.Options.Add(Tls);
        command.Validators.Add(result =>
        {
            var node = result.GetValue(_node);
            var seeds = result.GetValue(_seeds) ?? [];
            if (node is null && seeds.Length > 0)
                result.AddError("--cluster-seed makes no sense without --cluster HOST:PORT");
            if (node is null && result.GetValue(Tls) is not null)
                result.AddError("--cluster-tls makes no sense without --cluster HOST:PORT");
            if ((node is null ? seeds : seeds.Prepend(node)).FirstOrDefault(text => Parse(Split(text).Node) is null) is { } wrong)
                result.AddError($"'{wrong}' is not the address of a node; give one as in 10.0.0.5:4053");
        });
    }

    /// <summary>Whether the peer is a node of a cluster.</summary>
    public bool IsGiven(ParseResult parsed) => parsed.GetValue(_node) is not null;

    /// <inheritdoc cref="IsGiven(ParseResult)"/>
    public bool IsGiven(CommandResult parsed) => parsed.GetValue(_node) is not null;

    /// <summary>The name of the actor system, which must be the same on all nodes of a cluster.</summary>
    public string SystemName(ParseResult parsed) =>
        (parsed.GetValue(_seeds) ?? []).Append(parsed.GetValue(_node) ?? "")
            .Select(node => Split(node).System)
            .FirstOrDefault(system => system is not null) ?? DefaultSystem;

    /// <summary>Converts the options to Akka.NET settings in HOCON; empty without <c>--cluster</c>.</summary>
    /// <param name="parsed">The options.</param>
    /// <param name="config">The other settings.</param>
    public string ToHocon(ParseResult parsed, Config config)
    {
        if (parsed.GetValue(_node) is not { } node)
            return "";

        var (host, port) = Parse(Split(node).Node)!.Value;
        var hasTls = parsed.GetValue(Tls) is not null;
        var protocol = hasTls ? "akka.ssl.tcp" : "akka.tcp";
        var seeds = parsed.GetValue(_seeds) is { Length: > 0 } given ? given : [node];
        return $$"""
            akka {
              actor.provider = cluster
              {{(config.HasPath("akka.remote.use-passive-connections") ? "" : "remote.use-passive-connections = off")}}
              remote.dot-netty.tcp { hostname = "{{host}}", port = {{port}}{{(hasTls ? ", enable-ssl = on" : "")}} }
              cluster.seed-nodes = [{{string.Join(
                  ", ", seeds.Select(seed => $"\"{protocol}://{SystemName(parsed)}@{Split(seed).Node}\""))}}]
            }

            """;
    }

    private static (string? System, string Node) Split(string address) =>
        address.Split('@', 2) is [var system, var node] ? (system, node) : (null, address);

    private static (string Host, int Port)? Parse(string text) =>
        text.LastIndexOf(':') is var colon and > 0 && !text.Contains('/', StringComparison.Ordinal)
        && ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0
            ? (text[..colon], port)
            : null;
}
