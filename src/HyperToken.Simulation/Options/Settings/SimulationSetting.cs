using System.Text.RegularExpressions;

namespace HyperToken.Simulation.Options.Settings;

/// <summary>
/// A setting of a simulation: its name, and how its value is read, written and checked. The command line and scenario files
/// share these definitions, so they accept the same names and values.
/// </summary>
internal sealed partial class SimulationSetting
{
    private readonly Func<SimulationOptions, string, SimulationOptions?> _set;
    private readonly Func<SimulationOptions, string> _get;
    private readonly Func<SimulationOptions, string, string?> _problem;

    /// <param name="name">The name in scenario files.</param>
    /// <param name="set">Sets the value from a text. Returns null if the text is invalid.</param>
    /// <param name="get">Returns the value as the text that would set it.</param>
    /// <param name="problem">Returns what is wrong with the value, or null. The second argument is the value as text.</param>
    internal SimulationSetting(
        string name,
        Func<SimulationOptions, string, SimulationOptions?> set,
        Func<SimulationOptions, string> get,
        Func<SimulationOptions, string, string?> problem)
    {
        Name = name;
        _set = set;
        _get = get;
        _problem = problem;
    }

    /// <summary>The name in scenario files, such as <c>crashWindow</c>.</summary>
    public string Name { get; }

    /// <summary>The name on the command line, such as <c>--crash-window</c>.</summary>
    public string OptionName => $"--{InnerCapital().Replace(Name, match => $"-{match.Value}").ToLowerInvariant()}";

    /// <summary>The group that the setting belongs to.</summary>
    public SettingGroup Group { get; internal init; }

    /// <summary>The type of the value in a scenario file.</summary>
    public SettingKind Kind { get; internal init; }

    /// <summary>The placeholder for the value in the help text, such as <c>MIN..MAX</c>. Empty for a flag.</summary>
    public required string ValueName { get; init; }

    /// <summary>A description with units.</summary>
    public required string Description { get; init; }

    /// <summary>The allowed values.</summary>
    public required string Allowed { get; init; }

    /// <summary>A short form of the allowed values for the help text. Empty if <see cref="ValueName"/> shows them.</summary>
    public string Limits { get; internal init; } = "";

    /// <summary>The value that applies if the setting is not given.</summary>
    public string Default { get; internal init; } = "";

    /// <summary>
    /// Whether commas on the command line separate several values, each of which makes a run. This is false for flags, and for values that
    /// contain commas themselves. Scenario files accept a list for every setting.
    /// </summary>
    public bool IsList => Kind != SettingKind.Flag && !ValueName.Contains(',', StringComparison.Ordinal);

    /// <summary>The text that leaves the value unset, <c>none</c> or <c>default</c>. Null if there is always a value.</summary>
    public string? Unset { get; internal init; }

    /// <summary>Returns the options with this setting changed.</summary>
    /// <param name="options">The options to start from.</param>
    /// <param name="text">The value as on the command line.</param>
    /// <exception cref="SimulationOptionsException">The text is not an allowed value.</exception>
    public SimulationOptions Set(SimulationOptions options, string text)
    {
        ArgumentNullException.ThrowIfNull(options);
        var changed = _set(options, text) ?? throw new SimulationOptionsException(Name, $"is '{text}'", Allowed);
        return _problem(changed, text) is { } problem ? throw new SimulationOptionsException(Name, problem, Allowed) : changed;
    }

    /// <summary>Returns the value as the text that would set it.</summary>
    public string Get(SimulationOptions options) => _get(options);

    /// <summary>Checks this setting's value, without regard to other settings.</summary>
    /// <exception cref="SimulationOptionsException">The value is out of range.</exception>
    public void Check(SimulationOptions options)
    {
        if (_problem(options, _get(options)) is { } problem)
            throw new SimulationOptionsException(Name, problem, Allowed);
    }

    [GeneratedRegex("[A-Z]")]
    private static partial Regex InnerCapital();
}

/// <summary>The type of a setting's value in a scenario file.</summary>
internal enum SettingKind
{
    /// <summary>A number.</summary>
    Number = 0,

    /// <summary>A text.</summary>
    Text = 1,

    /// <summary>True or false. On the command line, the option's name is enough.</summary>
    Flag = 2,
}

/// <summary>A group of settings. The help text shows the groups in the order of <c>SimulationSettings.All</c>.</summary>
internal enum SettingGroup
{
    /// <summary>The peers and their organisation.</summary>
    Network = 0,

    /// <summary>The broadcasts.</summary>
    Broadcasts = 1,

    /// <summary>The links between peers.</summary>
    Links = 2,

    /// <summary>Faults.</summary>
    Faults = 3,

    /// <summary>Lookups before the broadcasts.</summary>
    Lookups = 4,

    /// <summary>The run itself.</summary>
    Run = 5,

    /// <summary>Claims before the broadcasts.</summary>
    Claims = 6,
}
