using HyperToken.Simulation.Options.Settings.Groups;

namespace HyperToken.Simulation.Options.Settings;

/// <summary>The settings of a simulation.</summary>
internal static class SimulationSettings
{
    /// <summary>All settings, by group.</summary>
    public static IReadOnlyList<SimulationSetting> All { get; } =
    [
        .. NetworkSettings.Make(new SettingFactory(SettingGroup.Network)),
        .. BroadcastSettings.Make(new SettingFactory(SettingGroup.Broadcasts)),
        .. LinkSettings.Make(new SettingFactory(SettingGroup.Links)),
        .. FaultSettings.Make(new SettingFactory(SettingGroup.Faults)),
        .. LookupSettings.Make(new SettingFactory(SettingGroup.Lookups)),
        .. ClaimSettings.Make(new SettingFactory(SettingGroup.Claims)),
        .. RunSettings.Make(new SettingFactory(SettingGroup.Run)),
    ];

    /// <summary>Returns the setting with this name in scenario files, or null.</summary>
    public static SimulationSetting? Find(string name) => All.FirstOrDefault(setting => setting.Name == name);

    /// <summary>
    /// Returns the arguments of <c>hypertoken simulate</c> that set these options. It leaves out default values, and the number
    /// of threads, which does not affect the result.
    /// </summary>
    public static IReadOnlyList<string> ToArguments(SimulationOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        var defaults = new SimulationOptions { Threads = options.Threads };
        var arguments = new List<string>();
        foreach (var setting in All.Where(setting => setting.Get(options) != setting.Get(defaults)))
        {
            arguments.Add(setting.OptionName);
            if (setting.Kind != SettingKind.Flag)
                arguments.Add(setting.Get(options));
        }

        return arguments;
    }
}
