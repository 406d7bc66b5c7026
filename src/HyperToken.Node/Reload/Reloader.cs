using Akka.Configuration;
using Akka.Configuration.Hocon;
using HyperToken.Configuration;
using HyperToken.Inspection;
using HyperToken.Listeners.Admin;
using HyperToken.Node.Configuration;
using HyperToken.Node.Logs;
using HyperToken.Node.Peer;
using HyperToken.Node.Relay;
using HyperToken.Node.Reporting;
using HyperToken.Relay.Admin;
using HyperToken.Relay.Clients;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Node.Reload;

/// <summary>
/// Reloads the settings of a running peer or relay. Validates all settings first, then applies those that can change at run time.
/// </summary>
/// <param name="startupSettings">The settings with which the process has started.</param>
/// <param name="peer">Its peer.</param>
/// <param name="applyLimits">Applies the limits in a configuration to the server, or throws and changes nothing.</param>
/// <param name="output">Standard output.</param>
internal sealed class Reloader(PeerSettings startupSettings, HyperTokenPeer peer, Action<Config> applyLimits, EventWriter output)
    : IAdminCommand
{
    private const string Network = "hypertoken.network";
    private const string Secret = "hypertoken.network-secret", AllowedPeers = "hypertoken.allowed-peers", AdminToken = "--admin-token-file";

    private static readonly string[] Reloadable =
    [
        Network, Secret, AllowedPeers, AdminToken, LogLevelOption.Setting, "hypertoken.listener",
        .. "client-token allowed-origins max-clients max-clients-per-address rate-limit queue stall-limit keep-alive ice".Split(' ')
        .Select(name => $"hypertoken.relay.{name}"),
    ];

    private readonly Lock _lock = new();
    private readonly Dictionary<string, string> _inEffect = ValuesOf(startupSettings);

    public string Name => "reload";

    public string Does => "reads the settings again";

    /// <summary>The admin endpoint that serves this command.</summary>
    public AdminServer? Admin { get; set; }

    /// <summary>A relay's JWT keys, which are reloaded together with its limits.</summary>
    public JwtAccess? Jwt { get; init; }

    /// <remarks>Runs on another thread, so that the endpoint can time out if reading a file blocks.</remarks>
    public Task<object> RunAsync(IQueryCollection parameters, CancellationToken stop) => Task.Run<object>(Reload, stop);

    private ReloadedEvent Reload()
    {
        try
        {
            lock (_lock)
            {
                ConfigFile.CheckForReload(startupSettings.ConfigPath);
                return Apply(startupSettings.ReadAgain());
            }
        }
        catch (Exception wrong) when (wrong is UsageException or HyperTokenConfigurationException or AdminSettingsException)
        {
            output.Report(new ErrorEvent($"the settings were not reloaded: {wrong.Message}"));
            throw new InspectionException($"nothing has changed, because {wrong.Message}");
        }
    }

    private ReloadedEvent Apply(PeerSettings newSettings)
    {
        var network = HyperTokenSettings.Create(newSettings.Config);
        var values = ValuesOf(newSettings);
        var changed = values.Keys.Union(_inEffect.Keys)
            .Where(name => values.GetValueOrDefault(name) != _inEffect.GetValueOrDefault(name))
            .Order(StringComparer.Ordinal)
            .ToArray();

        // Switching between an open and a private network needs a restart: the peer decides at startup who may read its log.
        var keepsPrivacy = network.ChecksPeers == peer.Settings.ChecksPeers;
        var applied = changed.Where(name => IsReloadable(name) && (keepsPrivacy || name is not (Network or Secret or AllowedPeers)))
            .ToArray();
        var oldThumbprints = Jwt?.Thumbprints;

        // In a relay, this also rereads the JWT keys and so updates Jwt.Thumbprints.
        applyLimits(newSettings.Config);
        if (keepsPrivacy)
            peer.Connections.ReloadAdmission(network);

        Admin?.Reload(newSettings.Admin!);
        LogLevelOption.Change(peer.Extension.System, newSettings.LogLevel);
        foreach (var name in applied)
            _inEffect[name] = values[name];

        var reloaded = oldThumbprints == Jwt?.Thumbprints ? applied : [JwtKeyFile.Option, .. applied];
        var result = new ReloadedEvent(reloaded, [.. changed.Except(applied)]);
        output.Report(result);
        return result;
    }

    private static bool IsReloadable(string name) =>
        Reloadable.Any(known => name == known || name.StartsWith($"{known}.", StringComparison.Ordinal));

    /// <summary>Lists all settings, so that one which returns to its default counts as changed too.</summary>
    private static Dictionary<string, string> ValuesOf(PeerSettings settings)
    {
        var values = new Dictionary<string, string>
        {
            [LogLevelOption.Setting] = settings.LogLevel,
            [AdminToken] = string.Join(' ', [settings.Admin?.Token, .. settings.Admin?.OtherTokens ?? []]),
        };
        foreach (var config in (Config[])[settings.Config, HyperTokenSettings.DefaultConfig, ClientSettings.DefaultConfig])
        {
            for (var layer = config; layer is not null; layer = layer.Fallback)
                Add(layer.Root?.GetObject()?.Items ?? [], prefix: "");
        }

        // This setting only duplicates the log level.
        values.Remove("akka.stdout-loglevel");
        return values;

        void Add(Dictionary<string, HoconValue> section, string prefix)
        {
            foreach (var (name, value) in section)
            {
                if (value.GetObject() is { } inner)
                    Add(inner.Items, $"{prefix}{name}.");
                else
                    values.TryAdd(prefix + name, value.ToString());
            }
        }
    }
}

/// <summary>The process has reloaded its settings. The event lists the names of changed settings, never their values.</summary>
internal sealed record ReloadedEvent(IReadOnlyList<string> Applied, IReadOnlyList<string> NeedRestart) : ProgramEvent("reloaded")
{
    public override IEnumerable<string> ToLines()
    {
        yield return Applied.Count > 0 ? $"reloaded: {string.Join(", ", Applied)}" : "reloaded: no setting in effect has changed";
        if (NeedRestart.Count > 0)
            yield return $"needs a restart: {string.Join(", ", NeedRestart)}";
    }
}
