using System.Net;
using Akka.Configuration;
using HyperToken.Configuration;

namespace HyperToken.Commands;

/// <summary>Reads the settings that guard the commands. They are all the protection there is, because pbm has no authentication.</summary>
internal static class CommandSettings
{
    private const string Root = "hypertoken.cmd";
    private const string Host = "petabridge.cmd.host";
    private static readonly Config DefaultConfig = ConfigurationFactory.FromResource<HyperTokenCommands>(
        "HyperToken.Commands.reference.conf");

    /// <exception cref="HyperTokenConfigurationException">A value is invalid, or there is no such setting.</exception>
    public static bool AllowsChanges(Config config)
    {
        UnknownSettings.ThrowIfAny(config, DefaultConfig, Root);
        return new SettingsReader(config.WithFallback(DefaultConfig), Root).Flag("allow-changes");
    }

    /// <exception cref="HyperTokenConfigurationException">Other machines can reach pbm's host.</exception>
    public static void RequireLoopback(Config config)
    {
        var host = config.GetString(Host, "0.0.0.0");
        var isLoopback = host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));
        if (!isLoopback)
            throw new HyperTokenConfigurationException(Host, $"'{host}', but pbm has no authentication", $"{Host} = 127.0.0.1");
    }
}
