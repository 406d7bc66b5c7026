using System.Net;
using System.Text.Json;
using Akka.Configuration;
using HyperToken.Common.UserInput;
using HyperToken.Configuration;
using HyperToken.Seeds;
using HyperToken.Storage;

namespace HyperToken.Online;

/// <summary>The checked form of <see cref="ConnectOptions"/>. Making it opens no file and no port.</summary>
internal sealed class ConnectPlan
{
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    /// <exception cref="HyperTokenConfigurationException">The secret or the network's name is invalid.</exception>
    public ConnectPlan(ConnectOptions options, Config config)
    {
        if (options.Listen is { } listen)
        {
            Listen = Endpoints.TryParse(listen) ?? throw new ArgumentException(
                $"Listen is '{listen}'; allowed: an IP address and a port, as in 0.0.0.0:4100 or [::1]:4100.", nameof(options));
        }
        else if (options.Advertise is not null)
        {
            throw new ArgumentException("Advertise needs Listen: a peer that does not listen has no address.", nameof(options));
        }
        else if (options is { Join.Count: 0, Folder: null })
        {
            throw new ArgumentException("The peer needs Join, or Listen if it is the first of its network.", nameof(options));
        }

        Folder = options.Folder is { } path ? new PeerFolder(path) : null;
        Sources = [.. options.Join.Select(text => SeedSource.TryParse(text, out var source)
            ? source
            : throw new ArgumentException($"Join has '{text}'; allowed: {SeedSource.Forms}.", nameof(options)))];
        Settings = HyperTokenSettings.Create(ConfigurationFactory.ParseString(ToHocon(options)).WithFallback(config));
    }

    /// <summary>Null for a leaf.</summary>
    public IPEndPoint? Listen { get; }

    public PeerFolder? Folder { get; }

    public IReadOnlyList<ISeedSource> Sources { get; }

    public HyperTokenSettings Settings { get; }

    private string ToHocon(ConnectOptions options)
    {
        // An empty secret is a variable or a file that was not filled, and must not switch off one that the configuration has.
        if (options.Secret is { } secret && string.IsNullOrWhiteSpace(secret))
            throw new ArgumentException("Secret is empty. Leave it out for a network without a secret.", nameof(options));

        (string Setting, string? Value)[] settings =
        [
            ("network", options.Network),
            ("network-secret", options.Secret?.Trim()),
            ("open", options.IsOpen ? "on" : null),
            ("claims.file", Folder?.Claims),
        ];
        var lines = settings
            .Where(each => each.Value is not null)
            .Select(each => $"{each.Setting} = {JsonSerializer.Serialize(each.Value)}");
        return $"hypertoken {{\n{string.Join('\n', lines)}\n}}";
    }
}
