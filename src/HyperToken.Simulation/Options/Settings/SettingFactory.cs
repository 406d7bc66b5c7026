using System.Globalization;
using HyperToken.Simulation.Options.Settings.Forms;

namespace HyperToken.Simulation.Options.Settings;

/// <summary>Creates settings of the common kinds.</summary>
internal sealed class SettingFactory(SettingGroup group)
{
    private const string None = "none";
    private const string ByDefault = "default";
    private static readonly SimulationOptions Defaults = new();

    private static string InvalidValueProblem(string text) => $"is '{text}'";

    /// <summary>Creates a setting for a whole number.</summary>
    public SimulationSetting Whole(
        string name,
        string description,
        NumberRange range,
        Func<SimulationOptions, long> get,
        Func<SimulationOptions, long, SimulationOptions> set)
        => new(
            name,
            (options, text) => range.ReadWhole(text) is { } value ? set(options, value) : null,
            options => NumberText.Write(get(options)),
            (options, text) => range.Contains(get(options)) ? null : InvalidValueProblem(text))
        {
            Group = group,
            Kind = SettingKind.Number,
            ValueName = "N",
            Description = description,
            Allowed = $"a whole number from {range}",
            Limits = $"{range}",
            Default = NumberText.Write(get(Defaults)),
        };

    /// <summary>Creates a setting for a whole number or none.</summary>
    public SimulationSetting WholeOrNone(
        string name,
        string valueName,
        string description,
        NumberRange range,
        Func<SimulationOptions, long?> get,
        Func<SimulationOptions, long?, SimulationOptions> set)
        => OptionalWhole(name, valueName, description, range, (Word: None, Meaning: None), get, set);

    /// <summary>Creates a setting for a whole number or the default.</summary>
    public SimulationSetting WholeOrDefault(
        string name,
        string description,
        NumberRange range,
        string defaultDescription,
        Func<SimulationOptions, long?> get,
        Func<SimulationOptions, long?, SimulationOptions> set)
        => OptionalWhole(name, "N", description, range, (ByDefault, defaultDescription), get, set);

    /// <summary>Creates the setting for the random seed, which is any 64-bit number.</summary>
    public SimulationSetting Seed(string name, string description) => new(
        name,
        (options, text) =>
            ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seed) ? options with { Seed = seed } : null,
        options => options.Seed.ToString(CultureInfo.InvariantCulture),
        (_, _) => null) // Every value is valid.
    {
        Group = group,
        Kind = SettingKind.Number,
        ValueName = "N",
        Description = description,
        Allowed = $"a whole number from 0 to {ulong.MaxValue}",
        Default = Defaults.Seed.ToString(CultureInfo.InvariantCulture),
    };

    /// <summary>Creates a setting for a number, which may have a fraction.</summary>
    public SimulationSetting Number(
        string name,
        string valueName,
        string description,
        NumberRange range,
        Func<SimulationOptions, double> get,
        Func<SimulationOptions, double, SimulationOptions> set)
        => new(
            name,
            (options, text) => range.Read(text) is { } value ? set(options, value) : null,
            options => NumberText.Write(get(options)),
            (options, text) => range.Contains(get(options)) ? null : InvalidValueProblem(text))
        {
            Group = group,
            Kind = SettingKind.Number,
            ValueName = valueName,
            Description = description,
            Allowed = $"a number from {range}",
            Limits = $"{range}",
            Default = NumberText.Write(get(Defaults)),
        };

    /// <summary>Creates a setting for a time in seconds or the default.</summary>
    public SimulationSetting Seconds(
        string name,
        string description,
        NumberRange range,
        string defaultDescription,
        Func<SimulationOptions, TimeSpan?> get,
        Func<SimulationOptions, TimeSpan?, SimulationOptions> set)
        => new(
            name,
            (options, text) =>
                text == ByDefault ? set(options, null)
                : NumberText.ReadSeconds(text) is { } value ? set(options, value)
                : null,
            options => get(options) is { } value ? NumberText.Write(value.TotalSeconds) : ByDefault,
            (options, text) => get(options) is not { } value || range.ContainsSeconds(value) ? null : InvalidValueProblem(text))
        {
            Group = group,
            Kind = SettingKind.Number,
            ValueName = "SECONDS",
            Description = description,
            Allowed = $"a number from {range}, or {ByDefault}",
            Limits = $"{range}",
            Default = defaultDescription,
            Unset = ByDefault,
        };

    /// <summary>Creates a setting for true or false.</summary>
    public SimulationSetting Flag(
        string name, string description, Func<SimulationOptions, bool> get, Func<SimulationOptions, bool, SimulationOptions> set)
        => new(
            name,
            (options, text) => text switch { "true" => set(options, true), "false" => set(options, false), _ => null },
            options => get(options) ? "true" : "false",
            (_, _) => null) // Every value is valid.
        {
            Group = group,
            Kind = SettingKind.Flag,
            ValueName = "",
            Description = description,
            Allowed = "true or false",
        };

    /// <summary>Creates a setting for one of several names.</summary>
    public SimulationSetting Choice<TEnum>(
        string name,
        string description,
        Func<SimulationOptions, TEnum> get,
        Func<SimulationOptions, TEnum, SimulationOptions> set,
        Func<TEnum, bool>? isSupported = null)
        where TEnum : struct, Enum
        => new(
            name,
            (options, text) => EnumText.Read<TEnum>(text) is { } value ? set(options, value) : null,
            options => EnumText.Write(get(options)),
            (options, text) => EnumText.ProblemOf(get(options), text, isSupported))
        {
            Group = group,
            Kind = SettingKind.Text,
            ValueName = string.Join('|', EnumText.Names(isSupported)),
            Description = description,
            Allowed = string.Join(", ", EnumText.Names(isSupported)),
            Default = EnumText.Write(get(Defaults)),
        };

    /// <summary>Creates a setting for one of several names or the default.</summary>
    public SimulationSetting ChoiceOrDefault<TEnum>(
        string name,
        string description,
        string defaultDescription,
        Func<SimulationOptions, TEnum?> get,
        Func<SimulationOptions, TEnum?, SimulationOptions> set,
        Func<TEnum, bool>? isSupported = null)
        where TEnum : struct, Enum
        => new(
            name,
            (options, text) =>
                text == ByDefault ? set(options, null)
                : EnumText.Read<TEnum>(text) is { } value ? set(options, value)
                : null,
            options => get(options) is { } value ? EnumText.Write(value) : ByDefault,
            (options, text) => get(options) is { } value ? EnumText.ProblemOf(value, text, isSupported) : null)
        {
            Group = group,
            Kind = SettingKind.Text,
            ValueName = string.Join('|', EnumText.Names(isSupported)),
            Description = description,
            Allowed = string.Join(", ", [.. EnumText.Names(isSupported), ByDefault]),
            Default = defaultDescription,
            Unset = ByDefault,
        };

    /// <summary>Creates a setting with a custom text format.</summary>
    public SimulationSetting Custom<TValue>(
        string name,
        string valueName,
        string description,
        string allowed,
        Func<SimulationOptions, TValue> get,
        Func<SimulationOptions, TValue, SimulationOptions> set,
        Func<string, TValue?> read,
        Func<TValue, string> write,
        Func<TValue, bool> isAllowed)
        where TValue : class
        => new(
            name,
            (options, text) => read(text) is { } value ? set(options, value) : null,
            options => write(get(options)),
            (options, text) => isAllowed(get(options)) ? null : InvalidValueProblem(text))
        {
            Group = group,
            Kind = SettingKind.Text,
            ValueName = valueName,
            Description = description,
            Allowed = allowed,
            Limits = allowed,
            Default = write(get(Defaults)),
        };

    /// <summary>Creates a setting with a custom text format, or none.</summary>
    public SimulationSetting CustomOrNone<TValue>(
        string name,
        string valueName,
        string description,
        string allowed,
        Func<SimulationOptions, TValue?> get,
        Func<SimulationOptions, TValue?, SimulationOptions> set,
        Func<string, TValue?> read,
        Func<TValue, string> write,
        Func<TValue, bool> isAllowed)
        where TValue : class
        => new(
            name,
            (options, text) => text == None ? set(options, null) : read(text) is { } value ? set(options, value) : null,
            options => get(options) is { } value ? write(value) : None,
            (options, text) => get(options) is not { } value || isAllowed(value) ? null : InvalidValueProblem(text))
        {
            Group = group,
            Kind = SettingKind.Text,
            ValueName = valueName,
            Description = description,
            Allowed = allowed,
            Limits = allowed,
            Default = None,
            Unset = None,
        };

    private SimulationSetting OptionalWhole(
        string name,
        string valueName,
        string description,
        NumberRange range,
        (string Word, string Meaning) unset,
        Func<SimulationOptions, long?> get,
        Func<SimulationOptions, long?, SimulationOptions> set)
        => new(
            name,
            (options, text) =>
                text == unset.Word ? set(options, null)
                : range.ReadWhole(text) is { } value ? set(options, value)
                : null,
            options => get(options) is { } value ? NumberText.Write(value) : unset.Word,
            (options, text) => get(options) is not { } value || range.Contains(value) ? null : InvalidValueProblem(text))
        {
            Group = group,
            Kind = SettingKind.Number,
            ValueName = valueName,
            Description = description,
            Allowed = $"a whole number from {range}, or {unset.Word}",
            Limits = $"{range}",
            Default = unset.Meaning,
            Unset = unset.Word,
        };
}
