using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace HyperToken.Configuration;

/// <summary>Rejects unknown settings. Most are misspellings, which would otherwise be ignored silently.</summary>
internal static class UnknownSettings
{
    /// <summary>Checks a section and its subsections.</summary>
    /// <param name="config">The user's configuration, with or without the defaults as a fallback.</param>
    /// <param name="reference">The defaults, which list every known setting.</param>
    /// <param name="path">The section's path. It must exist in the defaults.</param>
    /// <param name="externalKeys">The keys in the section that other components validate.</param>
    /// <exception cref="HyperTokenConfigurationException">The section contains an unknown setting.</exception>
    public static void ThrowIfAny(Config config, Config reference, string path, params string[] externalKeys)
    {
        var known = SectionOf(reference, path)!;
        for (var layer = config; layer is not null; layer = layer.Fallback)
        {
            if (SectionOf(layer, path) is { } section)
                ThrowIfAny(section, known, path, externalKeys);
        }
    }

    private static void ThrowIfAny(HoconObject section, HoconObject known, string path, string[] externalKeys)
    {
        foreach (var (name, value) in section.Items)
        {
            if (externalKeys.Contains(name))
                continue;

            if (!known.Items.TryGetValue(name, out var setting))
                throw new HyperTokenConfigurationException(
                    $"{path}.{name}",
                    "not a setting",
                    string.Join(", ", known.Items.Keys.Union(externalKeys).Order(StringComparer.Ordinal)));

            if (value.GetObject() is not { } inner)
                continue;

            if (setting.GetObject() is not { } knownInner)
                throw new HyperTokenConfigurationException($"{path}.{name}", "a section", $"one value{SuggestSection(inner, known, path)}");

            ThrowIfAny(inner, knownInner, $"{path}.{name}", []);
        }
    }

    /// <summary>Suggests the section that has the setting, such as <c>link</c> for <c>links.encryption</c>.</summary>
    private static string SuggestSection(HoconObject written, HoconObject known, string path) =>
        written.Items.Keys.FirstOrDefault() is { } setting
        && known.Items.FirstOrDefault(each => each.Value.GetObject()?.Items.ContainsKey(setting) == true).Key is { } section
            ? $", or write {path}.{section}.{setting}"
            : "";

    private static HoconObject? SectionOf(Config layer, string path)
    {
        var section = layer.Root?.GetObject();
        foreach (var name in path.Split('.'))
            section = section?.Items.GetValueOrDefault(name)?.GetObject();

        return section;
    }
}
