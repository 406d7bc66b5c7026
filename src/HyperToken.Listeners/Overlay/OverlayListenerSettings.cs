using System.Net;
using Akka.Configuration;
using HyperToken.Configuration;

namespace HyperToken.Relay.Overlay;

/// <summary>Limits the connections that other peers may open to a peer (<c>hypertoken.listener</c>).</summary>
public sealed record OverlayListenerSettings
{
    private const string Root = "hypertoken.listener";

    /// <summary>How many connections may be open at once, 1 or more. Further peers are refused with 503.</summary>
    public int MaxConnections { get; init; } = 1024;

    /// <summary>
    /// How many connections may be open at once from one IP address (IPv6: one /64), 1 or more. Further peers are refused with 429.
    /// </summary>
    public int MaxConnectionsPerAddress { get; init; } = 64;

    /// <summary>How many handshakes may be in progress at once, 1 or more. Further peers are refused with 503.</summary>
    public int MaxHandshakes { get; init; } = 128;

    /// <summary>
    /// The proxies in front of the peer. For connections through them, limits apply to the address in <c>X-Forwarded-For</c>.
    /// </summary>
    public IReadOnlyList<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>The defaults from <c>reference.conf</c>.</summary>
    internal static Config DefaultConfig { get; } =
        ConfigurationFactory.FromResource<OverlayListenerSettings>("HyperToken.Listeners.reference.conf");

    /// <summary>Reads the settings from a configuration. Settings that it leaves out have their defaults.</summary>
    /// <param name="config">A configuration with or without a section <c>hypertoken.listener</c>.</param>
    /// <exception cref="HyperTokenConfigurationException">A value is not allowed, or a setting does not exist.</exception>
    public static OverlayListenerSettings Create(Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        UnknownSettings.ThrowIfAny(config, DefaultConfig, Root);
        var reader = new SettingsReader(config.WithFallback(DefaultConfig), Root);
        return new OverlayListenerSettings
        {
            MaxConnections = reader.Int("max-connections", 1, 1_000_000),
            MaxConnectionsPerAddress = reader.Int("max-connections-per-address", 1, 1_000_000),
            MaxHandshakes = reader.Int("max-handshakes", 1, 100_000),
            TrustedProxies =
            [
                .. reader.List("trusted-proxies", "IP addresses and ranges, such as 10.0.0.0/8 or ::1", ReadRange).Select(IPNetwork.Parse),
            ],
        };
    }

    /// <summary>The settings in the configuration of a peer's actor system.</summary>
    internal static OverlayListenerSettings Of(HyperTokenPeer peer) => Create(peer.Extension.System.Settings.Config);

    private static string? ReadRange(string text) =>
        IPNetwork.TryParse(text, out _) ? text
        : IPAddress.TryParse(text, out var address) ? $"{address}/{8 * address.GetAddressBytes().Length}"
        : null;
}
