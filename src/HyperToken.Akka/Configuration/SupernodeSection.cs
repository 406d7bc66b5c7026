using HyperToken.Overlay.Supernode;

namespace HyperToken.Configuration;

/// <summary>Reads <c>hypertoken.supernode</c>: a preset and its overrides. A key set to <c>default</c> takes the preset's value.</summary>
internal static class SupernodeSection
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(100);
    private static readonly SupernodeSettings Defaults = new();

    /// <summary>
    /// Returns the standard value of a duration that <c>reference.conf</c> leaves to the preset, or null for any other setting.
    /// </summary>
    public static TimeSpan? DefaultDurationOf(string path) => path switch
    {
        "hypertoken.supernode.min-uptime" => Defaults.Minima.MinUptime,
        "hypertoken.supernode.evaluation-interval" => Defaults.EvaluationInterval,
        "hypertoken.supernode.grace-period" => Defaults.GracePeriod,
        "hypertoken.supernode.heartbeat-interval" => Defaults.HeartbeatInterval,
        "hypertoken.supernode.election-delay" => Defaults.ElectionDelay,
        "hypertoken.supernode.announcement-wait" => Defaults.AnnouncementWait,
        _ => null,
    };

    public static (string Preset, SupernodeSettings Settings) Read(SettingsReader reader)
    {
        var preset = SupernodePreset.Named(reader.OneOf("preset", [.. SupernodePreset.All.Select(known => known.Name)]));
        var presetSettings = preset.Settings;
        return (preset.Name, new SupernodeSettings
        {
            IsPermanent = reader.Flag("permanent"),
            Minima = new SupernodeMinima
            {
                MinUptime = reader.Duration("min-uptime", TimeSpan.Zero, TimeSpan.FromDays(365), presetSettings.Minima.MinUptime),
                MinBandwidth = reader.Number("min-bandwidth", 0, 1e12, presetSettings.Minima.MinBandwidth),
                MinConnections = reader.Int("min-connections", 0, 10_000, presetSettings.Minima.MinConnections),
            },
            MinScore = reader.Number("min-score", 0, 1, presetSettings.MinScore),
            EvaluationInterval = reader.Duration(
                "evaluation-interval", MinInterval, TimeSpan.FromHours(1), presetSettings.EvaluationInterval),
            GracePeriod = reader.Duration("grace-period", TimeSpan.Zero, TimeSpan.FromDays(1), presetSettings.GracePeriod),
            ConfiguredHeartbeatInterval =
                reader.DurationOrDefault("heartbeat-interval", MinInterval, TimeSpan.FromMinutes(10))
                ?? presetSettings.ConfiguredHeartbeatInterval,
            ElectionDelay = reader.Duration("election-delay", MinInterval, TimeSpan.FromHours(1), presetSettings.ElectionDelay),
            MaxLeaves = reader.Int("max-leaves", 1, 10_000, presetSettings.MaxLeaves),
            MaxStandbyLeaves = reader.Int("max-standby-leaves", 0, 20_000, presetSettings.MaxStandbyLeaves),
            ConfiguredSupernodesPerLeaf = reader.IntOrDefault("supernodes-per-leaf", 1, 16),
            MeshFanOut = reader.Int("mesh-fan-out", 1, 255, presetSettings.MeshFanOut),
            MinSupernodes = reader.Int("min-supernodes", 1, 1_000_000, presetSettings.MinSupernodes),
            LeavesPerSupernode = reader.Int("leaves-per-supernode", 1, 1_000_000, presetSettings.LeavesPerSupernode),
            ConfiguredBandwidth = reader.NumberOrDefault("bandwidth", 0, 1e12),
            ConfiguredAnnouncementWait = reader.DurationOrDefault("announcement-wait", TimeSpan.Zero, TimeSpan.FromMinutes(1)),
        });
    }
}
