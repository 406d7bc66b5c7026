using System.Net;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using HyperToken.Common.UserInput;
using HyperToken.Configuration;
using HyperToken.Overlay.Handshake;
using HyperToken.Seeds;
using HyperToken.Transport;

namespace HyperToken.Discovery;

/// <summary>The validated settings under <c>akka.discovery.hypertoken</c>.</summary>
internal sealed record DiscoverySettings
{
    private const string Root = "akka.discovery.hypertoken";

    /// <summary>The secret that a node needs to register and look up.</summary>
    public required string Secret { get; init; }

    /// <summary>Where the peer listens; null if nobody can connect to it.</summary>
    public required IPEndPoint? ListenEndpoint { get; init; }

    /// <summary>The advertised address; null to advertise the listening address.</summary>
    public required string? Address { get; init; }

    public required IReadOnlyList<string> Seeds { get; init; }

    public required string? ContactsPath { get; init; }

    public required BootstrapSettings Bootstrap { get; init; }

    /// <summary>Whether discovery starts a dedicated peer instead of using the application's.</summary>
    public bool HasOwnPeer => ListenEndpoint is not null || Seeds.Count > 0 || ContactsPath is not null;

    private static Config DefaultConfig { get; } = ConfigurationFactory.FromResource<DiscoverySettings>(
        "HyperToken.Discovery.reference.conf");

    /// <summary>Adds the defaults to an actor system, and reads its settings.</summary>
    /// <exception cref="HyperTokenConfigurationException">A value is invalid, or there is no such setting.</exception>
    public static DiscoverySettings Of(ActorSystem system)
    {
        UnknownSettings.ThrowIfAny(system.Settings.Config, DefaultConfig, Root);
        system.Settings.InjectTopLevelFallback(DefaultConfig);
        foreach (var time in new UnitlessDurations(DefaultConfig).FindIn(system.Settings.Config))
            system.Log.Warning("{Message}", time.Warning(time.Path));

        var reader = new SettingsReader(system.Settings.Config, Root);
        var peer = reader.Section("peer");
        return new DiscoverySettings
        {
            Secret = reader.Secret("secret", NetworkSecret.MinLength) ?? NetworkSecretOf(system),
            ListenEndpoint = Read(peer, "listen", "an IP address and a port, such as 10.0.0.5:4100", ReadEndpoint),
            Address = Read(peer, "address", "ws://host:port/overlay or wss://…", PeerAddress.Parse),
            Seeds = peer.List("seeds", SeedSource.Forms, text => SeedSource.TryParse(text, out _) ? text : null),
            ContactsPath = Read(peer, "contacts", "a path", text => text),
            Bootstrap = BootstrapSettings.Read(reader.Section("bootstrap"), system.Name),
        };
    }

    private static string NetworkSecretOf(ActorSystem system)
    {
        var secrets = new SettingsReader(system.Settings.Config, "hypertoken").Secrets("network-secret", NetworkSecret.MinLength);
        if (secrets.Count > 1)
            system.Log.Warning(
                "Discovery uses only the first network secret. "
                + "Set {Setting} to that one before you change their order, or instances will not find each other",
                $"{Root}.secret");

        return secrets.Count > 0
            ? secrets[0]
            : throw new HyperTokenConfigurationException(
                $"{Root}.secret",
                "empty, so any peer could read and forge registrations",
                "a secret that all services share, here, in DiscoveryOptions.Secret or in hypertoken.network-secret");
    }

    /// <summary>Parses an endpoint. Rejects an address without a port, which .NET would parse as port 0 (any port).</summary>
    /// <remarks>"]:" marks an IPv6 address with a port, which <c>IPAddress.TryParse</c> accepts like one without.</remarks>
    private static IPEndPoint? ReadEndpoint(string text) =>
        (text.Contains("]:", StringComparison.Ordinal) || !IPAddress.TryParse(text, out _))
        && IPEndPoint.TryParse(Localhost.Resolve(text), out var endpoint)
            ? endpoint
            : null;

    /// <summary>Reads an optional value. Returns null if the setting is empty.</summary>
    private static TValue? Read<TValue>(SettingsReader section, string name, string allowed, Func<string, TValue?> read)
        where TValue : class =>
        section.Entries(name).Select(text => read(text) ?? throw section.InvalidEntry(name, text, allowed)).LastOrDefault();
}

/// <summary>The conditions under which the nodes of a service form a cluster.</summary>
/// <param name="Service">The name under which they find each other.</param>
/// <param name="RequiredNodes">The minimum number of nodes.</param>
/// <param name="StableFor">How long the set of nodes must stay unchanged.</param>
internal sealed record BootstrapSettings(string Service, int RequiredNodes, TimeSpan StableFor)
{
    public static BootstrapSettings Read(SettingsReader section, string systemName) => new(
        section.Text("service") is { Length: > 0 } name ? name : systemName,
        section.Int("required-nodes", 1, ServiceKeys.SlotsPerPage),
        section.Duration("stable-for", TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(5)));
}
