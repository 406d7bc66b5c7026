using System.Globalization;
using System.Reflection;
using System.Text.Json;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using HyperToken.Common.UserInput;
using HyperToken.Configuration;
using Microsoft.Extensions.Configuration;

namespace HyperToken.Clustering.Hosting;

/// <summary>
/// Translates a host's section <c>HyperToken</c> and its typed options into HOCON. The defaults in <c>reference.conf</c> say which settings
/// exist, so a new setting needs no line here.
/// </summary>
internal sealed class HostSettings
{
    private const string Root = "hypertoken";

    /// <summary>Each value by its HOCON path, with the name under which the user has given it.</summary>
    private readonly Dictionary<string, (string Source, object Value)> _settings = [];

    /// <exception cref="HyperTokenConfigurationException">The section contains an unknown setting.</exception>
    public HostSettings(IConfiguration? configuration, HyperTokenOptions options)
    {
        var section = configuration?.GetSection("HyperToken");
        Role = options.Role ?? TextOf(section?.GetSection(nameof(Role)));
        Address = options.Address ?? TextOf(section?.GetSection(nameof(Address)));
        if (section is not null)
            ReadSection(section, KnownSettings(), Root, keysReadElsewhere: [nameof(Role), nameof(Address)]);

        SetOption("network", nameof(options.Network), options.Network);
        SetOption("network-secret", nameof(options.NetworkSecret), options.NetworkSecret);
        SetOption("link.cluster-port", nameof(options.ClusterPort), options.ClusterPort);
        SetOption("topics.selective", nameof(options.SelectiveTopics), options.SelectiveTopics);
        SetOption("topics.durable", nameof(options.DurableTopics), options.DurableTopics?.Select(DurableEntryOf).ToArray());
        SetOption("log.path", nameof(options.LogPath), options.LogPath);
        SetOption("log.keep-for", nameof(options.KeepFor), HoconOf(options.KeepFor));
        SetOption("log.max-unconfirmed", nameof(options.MaxUnconfirmed), options.MaxUnconfirmed);
        SetOption("log.confirm-timeout", nameof(options.ConfirmTimeout), HoconOf(options.ConfirmTimeout));
    }

    public string? Role { get; }

    public string? Address { get; }

    /// <summary>Returns the settings as HOCON.</summary>
    /// <param name="fallback">The service's HOCON, because the range of a setting may depend on another.</param>
    /// <exception cref="HyperTokenConfigurationException">A value is invalid. The message spells the setting as the user did.</exception>
    public Config ToHocon(Config fallback)
    {
        // HOCON accepts JSON strings and arrays.
        var config = ConfigurationFactory.ParseString(
            string.Join('\n', _settings.Select(setting => $"{setting.Key} = {JsonSerializer.Serialize(setting.Value.Value)}")));
        try
        {
            // Called only to validate the values.
            HyperTokenSettings.Create(config.WithFallback(fallback));
            return config;
        }
        catch (HyperTokenConfigurationException invalid) when (_settings.TryGetValue(invalid.Path, out var setting))
        {
            throw new HyperTokenConfigurationException(setting.Source, invalid.Found, invalid.Allowed);
        }
    }

    private static Dictionary<string, HoconValue> KnownSettings()
    {
        Config[] defaults =
        [
            HyperTokenSettings.DefaultConfig,
            DefaultsOf("HyperToken.Listeners", "HyperToken.Listeners.reference.conf"),
            DefaultsOf("HyperToken.Relay", "HyperToken.Relay.reference.conf"),
            DefaultsOf("HyperToken.Akka.Cmd", "HyperToken.Commands.reference.conf"),
        ];
        return defaults.Where(config => !config.IsEmpty).SelectMany(config => config.GetValue(Root).GetObject().Items).ToDictionary();
    }

    /// <summary>Returns the default settings of an optional package; empty if the package is not installed.</summary>
    private static Config DefaultsOf(string assembly, string resource)
    {
        try
        {
            return ConfigurationFactory.FromResource(resource, Assembly.Load(assembly));
        }
        catch (FileNotFoundException)
        {
            return Config.Empty;
        }
    }

    /// <summary>
    /// Compares two setting names. Ignores case and word separators, because environment variables are often in upper case.
    /// </summary>
    private static bool IsSame(string written, string name) =>
        string.Equals(PascalCase(written), PascalCase(name), StringComparison.OrdinalIgnoreCase);

    private static string PascalCase(string name) => string.Concat(
        name.Split(['-', '_'], StringSplitOptions.RemoveEmptyEntries).Select(word => char.ToUpperInvariant(word[0]) + word[1..]));

    private static string? HoconOf(TimeSpan? time) => time?.TotalMilliseconds.ToString("0.#### 'ms'", CultureInfo.InvariantCulture);

    private static string? TextOf(IConfigurationSection? setting) => setting?.GetChildren().Any() == true
        ? throw new HyperTokenConfigurationException(setting.Path, "a list or a section", "one value")
        : setting?.Value is { Length: > 0 } text ? text : null;

    private static object? ValueOf(IConfigurationSection setting, string name, HoconValue defaultValue)
    {
        // These default to a string, but list both the new and the old value while they are changed.
        var mayBeList = !defaultValue.IsString() || name is "network" or "network-secret" or "client-token";
        if (mayBeList && setting.GetChildren().ToArray() is [_, ..] entries)
        {
            return entries.All(entry => entry.Key.All(char.IsAsciiDigit)) && string.IsNullOrEmpty(setting.Value)
                ? entries.Select(entry => EntryOf(entry, name)).OfType<object>().ToArray()
                : throw new HyperTokenConfigurationException(setting.Path, "a section, or both a value and a list", "a list, or one value");
        }

        // Settings without a default are paths, names and secrets, so their text is not converted.
        return TextOf(setting) is { } text && defaultValue.IsString() && defaultValue.GetString() is { Length: > 0 } defaultText
            ? ToHoconValue(setting.Path, text, defaultText)
            : setting.Value;
    }

    private static object? EntryOf(IConfigurationSection entry, string name) => name switch
    {
        "durable" => DurableEntryOf(entry),

        // The empty name is a name.
        "network" => TextOf(entry) ?? entry.Value,
        _ => TextOf(entry),
    };

    private static Dictionary<string, object?> DurableEntryOf(DurableTopicOptions? topic) => new Dictionary<string, object?>
    {
        ["topic"] = topic?.Topic ?? "",
        ["replicas"] = topic?.Replicas,
        ["copies"] = topic?.Copies,
        ["min-copies"] = topic?.MinCopies,
        ["in-memory"] = topic?.InMemory,
        ["keep-for"] = HoconOf(topic?.KeepFor),
        ["keep-bytes"] = topic?.KeepBytes,
        ["ignored-types"] = topic?.IgnoredTypes,
    }.Where(option => option.Value is not null).ToDictionary();

    private static object? DurableEntryOf(IConfigurationSection entry)
    {
        // An environment variable may add an option to an entry that a file gives only by its name.
        Dictionary<string, object> options = entry.Value is { Length: > 0 } topic ? new() { ["topic"] = topic } : [];
        foreach (var option in entry.GetChildren())
        {
            var name = DurableTopicsSetting.Options.FirstOrDefault(name => IsSame(option.Key, name))
                ?? throw new HyperTokenConfigurationException(
                    option.Path, "not a setting", string.Join(", ", DurableTopicsSetting.Options.Select(PascalCase)));
            if (DurableOptionOf(option, name) is { } value && !options.TryAdd(name, value))
                throw new HyperTokenConfigurationException(option.Path, "given twice", "one spelling");
        }

        return options.Count > 0 ? options : null;
    }

    private static object? DurableOptionOf(IConfigurationSection option, string name) => name switch
    {
        "ignored-types" when option.GetChildren().Any() => option.GetChildren().Select(TextOf).OfType<string>().ToArray(),
        "keep-for" when TextOf(option) is { } text => ToHoconValue(option.Path, text, "1 d"),
        _ => TextOf(option),
    };

    private static string ToHoconValue(string source, string text, string defaultValue)
    {
        // Reject a duration without a unit: "30" is 30 days to .NET and 30 ms to HOCON.
        if (Units.ParseDuration(defaultValue) is not null && text != "0" && double.TryParse(text, CultureInfo.InvariantCulture, out _))
            throw new HyperTokenConfigurationException(source, $"'{text}', without a unit", "a duration such as 00:00:30 or 30 s");
        if (TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out var time) && text.Count(character => character == ':') == 2)
            return HoconOf(time)!;
        if (bool.TryParse(text, out var isOn))
            return isOn ? "on" : "off";

        // .NET configuration usually capitalizes enum values, whereas the settings spell them in lower case.
        return text.All(char.IsAsciiLetter) && !defaultValue.Any(char.IsAsciiLetterUpper) ? text.ToLowerInvariant() : text;
    }

    private void ReadSection(IConfigurationSection section, Dictionary<string, HoconValue> known, string path, string[] keysReadElsewhere)
    {
        // The root's own value comes from a variable HYPERTOKEN, which scripts use for other purposes, such as the path of the command.
        if (path != Root && !string.IsNullOrEmpty(section.Value))
            throw new HyperTokenConfigurationException(section.Path, "one value", $"a section with {Names()}");

        foreach (var child in section.GetChildren().Where(child =>
            !keysReadElsewhere.Contains(child.Key, StringComparer.OrdinalIgnoreCase)))
        {
            var name = known.Keys.FirstOrDefault(name => IsSame(child.Key, name))
                ?? throw new HyperTokenConfigurationException(
                    child.Path, "not a setting", string.Join(", ", SuggestionsFor(child.Key).DefaultIfEmpty(Names())));
            if (known[name].GetObject() is { } inner)
                ReadSection(child, inner.Items, $"{path}.{name}", keysReadElsewhere: []);
            else if (ValueOf(child, name, known[name]) is { } value && !_settings.TryAdd($"{path}.{name}", (child.Path, value)))
                throw new HyperTokenConfigurationException(child.Path, $"the same as {_settings[$"{path}.{name}"].Source}", "one spelling");
        }

        string Names() => string.Join(", ", known.Keys.Select(PascalCase).Concat(keysReadElsewhere).Order(StringComparer.Ordinal));

        // Suggests the right path for a setting that was written one level too high.
        IEnumerable<string> SuggestionsFor(string written) =>
            from inner in known
            from name in inner.Value.GetObject()?.Items.Keys.AsEnumerable() ?? []
            where IsSame(written, name)
            select $"{section.Path}:{PascalCase(inner.Key)}:{PascalCase(name)}";
    }

    private void SetOption(string path, string option, object? value)
    {
        if (value is not null)
            _settings[$"{Root}.{path}"] = ($"{nameof(HyperTokenOptions)}.{option}", value);
    }
}
