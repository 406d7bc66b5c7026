using System.Globalization;
using System.Text;
using Akka.Configuration;
using HyperToken.Configuration;

namespace HyperToken.Facade;

/// <summary>
/// Merges the options of a <see cref="RoutedPeerManager"/> into a configuration, so that they are validated like all other settings.
/// </summary>
internal sealed class FacadeSettings
{
    /// <summary>Maps the path of each setting to the option that it comes from.</summary>
    private readonly Dictionary<string, string> _options = [];

    private readonly StringBuilder _hocon = new();

    private FacadeSettings(RoutedPeerManagerOptions options)
    {
        Apply("strategy", nameof(options.RoutingStrategy), options.RoutingStrategy.ToString());
        if (options.KademliaConfig is { } kademlia)
            Apply(kademlia);
        if (options.SupernodeConfig is { } supernode)
            Apply(supernode);
        if (options.AutoThresholds is { } thresholds)
            Apply(thresholds);
    }

    /// <summary>Returns the settings of a manager's peer.</summary>
    /// <param name="options">The options, which override the configuration.</param>
    /// <param name="config">A configuration with or without a section <c>hypertoken</c>.</param>
    /// <exception cref="HyperTokenConfigurationException">
    /// A value is invalid. The message names the option, if the value comes from one.
    /// </exception>
    public static HyperTokenSettings Of(RoutedPeerManagerOptions options, Config config)
    {
        var overrides = new FacadeSettings(options);
        try
        {
            return HyperTokenSettings.Create(ConfigurationFactory.ParseString(overrides._hocon.ToString()).WithFallback(config));
        }
        catch (HyperTokenConfigurationException invalid) when (overrides._options.TryGetValue(invalid.Path, out var option))
        {
            throw new HyperTokenConfigurationException(option, invalid.Found, invalid.Allowed);
        }
    }

    private void Apply(KademliaConfig options)
    {
        const string group = nameof(RoutedPeerManagerOptions.KademliaConfig);
        Apply("kademlia.k", $"{group}.{nameof(options.K)}", Text(options.ExplicitK));
        Apply("kademlia.alpha", $"{group}.{nameof(options.Alpha)}", Text(options.ExplicitAlpha));
        Apply("kademlia.bucket-refresh", $"{group}.{nameof(options.BucketRefreshInterval)}", Text(options.BucketRefreshInterval));
        Apply("kademlia.replacement-cache", $"{group}.{nameof(options.ReplacementCacheSize)}", Text(options.ReplacementCacheSize));
    }

    private void Apply(SupernodeConfig options)
    {
        const string group = nameof(RoutedPeerManagerOptions.SupernodeConfig);
        Apply("supernode.min-uptime", $"{group}.{nameof(options.MinUptime)}", Text(options.MinUptime));
        Apply("supernode.min-bandwidth", $"{group}.{nameof(options.MinBandwidth)}", Text(options.MinBandwidth));
        Apply("supernode.min-connections", $"{group}.{nameof(options.MinConnections)}", Text(options.MinConnections));
        Apply("supernode.max-leaves", $"{group}.{nameof(options.MaxLeavesPerSupernode)}", Text(options.MaxLeavesPerSupernode));
        Apply("supernode.supernodes-per-leaf", $"{group}.{nameof(options.TargetSupernodeCount)}", Text(options.ExplicitSupernodeCount));
        Apply("supernode.mesh-fan-out", $"{group}.{nameof(options.SupernodeGossipFanout)}", Text(options.SupernodeGossipFanout));
        Apply("supernode.evaluation-interval", $"{group}.{nameof(options.EvaluationInterval)}", Text(options.EvaluationInterval));
        Apply("supernode.min-score", $"{group}.{nameof(options.MinSupernodeScore)}", Text(options.MinSupernodeScore));
        Apply("supernode.grace-period", $"{group}.{nameof(options.DemotionGracePeriod)}", Text(options.DemotionGracePeriod));
    }

    private void Apply(AutoRoutingThresholds options)
    {
        const string group = nameof(RoutedPeerManagerOptions.AutoThresholds);
        Apply("auto.supernode-threshold", $"{group}.{nameof(options.SupernodeThreshold)}", Text(options.SupernodeThreshold));
        Apply("auto.kademlia-threshold", $"{group}.{nameof(options.KademliaThreshold)}", Text(options.KademliaThreshold));
    }

    private void Apply(string setting, string option, string value)
    {
        var path = $"hypertoken.{setting}";
        _options.Add(path, option);

        // Quote the value, so that a malformed number or duration is reported as an invalid value, not as a syntax error.
        _hocon.AppendLine(CultureInfo.InvariantCulture, $"{path} = \"{value}\"");
    }

    private static string Text(IFormattable? number) => number?.ToString(null, CultureInfo.InvariantCulture) ?? "default";

    /// <summary>Writes a duration as a decimal number, because HOCON durations have no exponents.</summary>
    private static string Text(TimeSpan span) => $"{Text((decimal)span.Ticks / TimeSpan.TicksPerMillisecond)} ms";
}
