using System.Globalization;
using Akka.Configuration;
using HyperToken.Common.UserInput;
using HyperToken.Messaging.Payloads;
using HyperToken.Overlay.Handshake;

namespace HyperToken.Configuration;

/// <summary>Reads and validates the settings under one path. An error names the invalid setting.</summary>
internal sealed class SettingsReader
{
    /// <summary>The maximum number of accepted secrets. Each adds work to every handshake.</summary>
    public const int MaxSecrets = 8;

    private readonly Config _config;
    private readonly string _root;

    public SettingsReader(Config config, string root)
    {
        _config = config;
        _root = root;
    }

    public SettingsReader Section(string name) => new(_config, $"{_root}.{name}");

    public int Int(string name, int min, int max) => TryInt(name, min, max) ?? throw Invalid(name, $"a whole number from {min} to {max}");

    /// <summary>A number, or null for the word <c>off</c>.</summary>
    public int? IntOrOff(string name, int min, int max) =>
        Text(name) == "off" ? null : TryInt(name, min, max) ?? throw Invalid(name, $"off, or a whole number from {min} to {max}");

    public TimeSpan Duration(string name, TimeSpan min, TimeSpan max) =>
        Quantity(name, Units.ParseDuration, path => _config.GetTimeSpan(path, null, allowInfinite: false)) is { } value
        && value >= min
        && value <= max
            ? value
            : throw Invalid(name, $"a duration from {Describe(min)} to {Describe(max)}");

    /// <summary>A duration after which data is deleted. It needs a unit: HOCON would read milliseconds, which nobody means.</summary>
    public TimeSpan Retention(string name, TimeSpan min, TimeSpan max) =>
        double.TryParse(Text(name), CultureInfo.InvariantCulture, out var number) && number != 0
            ? throw new HyperTokenConfigurationException(PathOf(name), $"'{Text(name)}', without a unit", "a duration such as 30 s or 7 d")
            : Duration(name, min, max);

    /// <summary>A number, or the given fallback for the word <c>default</c>.</summary>
    public int Int(string name, int min, int max, int defaultValue) => IsDefault(name) ? defaultValue : Int(name, min, max);

    /// <summary>A number, or null for the word <c>default</c>.</summary>
    public int? IntOrDefault(string name, int min, int max) => IsDefault(name) ? null : Int(name, min, max);

    /// <summary>A number that the user has set; null for the word <c>default</c> or a value inherited from <c>reference.conf</c>.</summary>
    public int? IntIfSet(string name, int min, int max) =>
        IsSet(_config, HyperTokenSettings.DefaultConfig, PathOf(name)) ? IntOrDefault(name, min, max) : null;

    /// <summary>A duration that the user has set; null for a value inherited from <c>reference.conf</c>.</summary>
    public TimeSpan? DurationIfSet(string name, TimeSpan min, TimeSpan max) => IsSet(name) ? Duration(name, min, max) : null;

    public bool IsSet(string name) => IsSet(_config, HyperTokenSettings.DefaultConfig, PathOf(name));

    /// <summary>
    /// Whether the user has set a setting. Merged configurations share value instances, so comparing references detects even a user's value
    /// that equals the default.
    /// </summary>
    public static bool IsSet(Config config, Config defaults, string path) =>
        config.HasPath(path) && !ReferenceEquals(config.GetValue(path), defaults.GetValue(path));

    /// <summary>A duration, or the given fallback for the word <c>default</c>.</summary>
    public TimeSpan Duration(string name, TimeSpan min, TimeSpan max, TimeSpan defaultValue) =>
        DurationOrDefault(name, min, max) ?? defaultValue;

    /// <summary>A duration, or null for the word <c>default</c>.</summary>
    public TimeSpan? DurationOrDefault(string name, TimeSpan min, TimeSpan max) => IsDefault(name) ? null : Duration(name, min, max);

    /// <summary>A number, or the given fallback for the word <c>default</c>.</summary>
    public double Number(string name, double min, double max, double defaultValue) => NumberOrDefault(name, min, max) ?? defaultValue;

    /// <summary>Returns null for <c>default</c>.</summary>
    public double? NumberOrDefault(string name, double min, double max) => IsDefault(name) ? null : Number(name, min, max);

    /// <summary>One of the allowed words.</summary>
    public string OneOf(string name, params string[] allowed) =>
        allowed.FirstOrDefault(known => known == Text(name)) ?? throw Invalid(name, string.Join(", ", allowed));

    public int Size(string name, int min, int max) => (int)LongSize(name, min, max);

    public long LongSize(string name, long min, long max) =>
        Quantity(name, Units.ParseBytes, path => _config.GetByteSize(path)) is { } value && value >= min && value <= max
            ? value
            : throw Invalid(name, $"a size from {min} B to {max} B");

    public double Number(string name, double min, double max)
    {
        var text = Text(name);
        return double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value) && value >= min && value <= max
            ? value
            : throw Invalid(name, string.Create(CultureInfo.InvariantCulture, $"a number from {min} to {max}"));
    }

    /// <summary>A list. An entry that is invalid as a whole is split at its commas.</summary>
    /// <param name="name">The setting.</param>
    /// <param name="allowed">Describes the valid entries, for the error message.</param>
    /// <param name="read">Returns the normalized entry, or null if it is invalid.</param>
    public IReadOnlyList<string> List(string name, string allowed, Func<string, string?> read) =>
    [
        // An empty list often means "allow all", so a text of only commas must stay an error.
        .. Entries(name).SelectMany(entry => read(entry) is null ? ListText.Split(entry).DefaultIfEmpty(entry) : [entry])
            .Select(entry => read(entry) ?? throw InvalidEntry(name, entry, allowed)),
    ];

    /// <summary>The entries of a list as they are written. A single string counts as a list with one entry.</summary>
    public IEnumerable<string> Entries(string name)
    {
        var value = _config.GetValue(PathOf(name));
        var entries = value is null ? [] : value.IsArray() ? value.GetStringList() : [value.GetString()];
        return entries.Where(entry => !string.IsNullOrEmpty(entry));
    }

    /// <summary>A list of topics and patterns, or one text with commas between them.</summary>
    public string[] Topics(string name)
    {
        var entries = _config.GetValue(PathOf(name))?.IsArray() == true ? Entries(name) : Entries(name).SelectMany(ListText.SplitTopics);
        return [.. entries.Select(text =>
            TopicPattern.IsValid(text) ? text : throw InvalidEntry(name, text, TopicPattern.SyntaxDescription))];
    }

    public HyperTokenConfigurationException InvalidEntry(string name, string entry, string allowed) =>
        new(PathOf(name), $"'{entry}'", allowed);

    /// <summary>The names of a network, as a list or as one text. Unlike in other lists, an empty entry counts.</summary>
    public NetworkNames Names(string name)
    {
        var value = _config.GetValue(PathOf(name));
        if (value.IsObject())
            throw new HyperTokenConfigurationException(PathOf(name), "a section", NetworkNames.Rule);
        if (!value.IsArray())
            return NetworkNames.Parse(Text(name) ?? "") ?? throw Invalid(name, NetworkNames.Rule);

        // An entry that is no text, such as a section, must not count as the empty name.
        string[] names = [.. value.GetStringList().Select(entry => entry ?? "?")];
        return NetworkNames.Of(names) ?? throw InvalidEntry(name, string.Join("', '", names), NetworkNames.Rule);
    }

    /// <summary>A secret, or null if the setting is empty. Error messages never include the value.</summary>
    public string? Secret(string name, int minLength) => Text(name) is { Length: > 0 } text ? CheckSecret(name, text, minLength) : null;

    /// <summary>
    /// One or more secrets, as a list or separated by spaces. An environment variable must use the second form: its text is not parsed as
    /// a list, because a secret may itself contain brackets and commas.
    /// </summary>
    public IReadOnlyList<string> Secrets(string name, int minLength)
    {
        string[] secrets = [.. Entries(name).SelectMany(text => text.Split(' ')).Select(text => CheckSecret(name, text, minLength))];
        if (secrets.SkipLast(1).Any(secret => secret.EndsWith(',')))
            throw new HyperTokenConfigurationException(
                PathOf(name), "a text with commas between its secrets", "a list, or a text with only spaces between them");

        return secrets.Length <= MaxSecrets
            ? secrets
            : throw new HyperTokenConfigurationException(PathOf(name), $"{secrets.Length} secrets", $"at most {MaxSecrets}");
    }

    public bool Flag(string name) => Text(name)?.ToLowerInvariant() switch
    {
        "on" or "true" or "yes" => true,
        "off" or "false" or "no" => false,
        _ => throw Invalid(name, "on, off"),
    };

    public TChoice Choice<TChoice>(string name, params TChoice[] allowed)
        where TChoice : struct, Enum =>
        TryChoose(Text(name), allowed) ?? throw Invalid(name, string.Join(", ", allowed).ToLowerInvariant());

    /// <summary>One of the values, or null for the word <c>default</c>.</summary>
    public TChoice? ChoiceOrDefault<TChoice>(string name, params TChoice[] allowed)
        where TChoice : struct, Enum =>
        Text(name) == "default"
            ? null
            : TryChoose(Text(name), allowed) ?? throw Invalid(name, $"default, {string.Join(", ", allowed).ToLowerInvariant()}");

    private static TChoice? TryChoose<TChoice>(string? text, TChoice[] allowed)
        where TChoice : struct, Enum
    {
        foreach (var choice in allowed)
        {
            if (string.Equals(choice.ToString(), text, StringComparison.OrdinalIgnoreCase))
                return choice;
        }

        return null;
    }

    /// <summary>Parses a number with a common unit, or in any form that HOCON allows. Returns null if it is missing or invalid.</summary>
    private TValue? Quantity<TValue>(string name, Func<string, TValue?> readText, Func<string, TValue?> readPath)
        where TValue : struct
    {
        try
        {
            return Text(name) is { } text ? readText(text) ?? readPath(PathOf(name)) : null;
        }
        catch (Exception failure) when (failure is FormatException or ConfigurationException or OverflowException or ArgumentException)
        {
            return null;
        }
    }

    private string CheckSecret(string name, string text, int minLength) =>
        text.Length >= minLength && text.All(character => character is > ' ' and <= '~')
            ? text
            : throw new HyperTokenConfigurationException(
                PathOf(name), "not a good secret", $"at least {minLength} printable ASCII characters without spaces");

    private int? TryInt(string name, int min, int max) =>
        int.TryParse(Text(name), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) && value >= min && value <= max
            ? value
            : null;

    private bool IsDefault(string name) => Text(name) == "default";

    private string PathOf(string name) => $"{_root}.{name}";

    public string? Text(string name) => _config.GetString(PathOf(name), null);

    public string Text(string name, int maxLength) =>
        (Text(name) ?? "") is var text && text.Length <= maxLength ? text : throw Invalid(name, $"at most {maxLength} characters");

    private HyperTokenConfigurationException Invalid(string name, string allowed)
    {
        if (Text(name) is { } text)
            return new(PathOf(name), $"'{text}'", allowed);

        // A value in the place of a section hides the defaults of all its settings.
        var names = _root.Split('.');
        var sections = names.Select((_, last) => string.Join('.', names[..(last + 1)]));
        return sections.FirstOrDefault(path => _config.GetValue(path)?.IsObject() == false) is { } section
            ? new(section, "no section", $"{section} {{ NAME = VALUE }}")
            : new(PathOf(name), "missing", allowed);
    }

    public static string Describe(TimeSpan span)
    {
        var (number, unit) = span switch
        {
            { TotalDays: >= 1 } => (span.TotalDays, "d"),
            { TotalHours: >= 1 } => (span.TotalHours, "h"),
            { TotalMinutes: >= 1 } => (span.TotalMinutes, "m"),
            { TotalSeconds: >= 1 } => (span.TotalSeconds, "s"),
            _ => (span.TotalMilliseconds, "ms"),
        };
        return string.Create(CultureInfo.InvariantCulture, $"{number:0.#####} {unit}");
    }
}
