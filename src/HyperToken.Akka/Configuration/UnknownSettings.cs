using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace HyperToken.Configuration;

/// <summary>Finds settings that do not exist: most of them are misspelt, and would do nothing.</summary>
internal static class UnknownSettings
{
    /// <summary>Looks through a section and those in it.</summary>
    /// <param name="config">What the user has configured, with the defaults below it or not.</param>
    /// <param name="reference">The defaults, with everything there is.</param>
    /// <param name="path">The section, which the defaults have.</param>
    /// <param name="others">What in it is not ours to check.</param>
    /// <exception cref="HyperTokenConfigurationException">There is one.</exception>
    public static void Refuse(Config config, Config reference, string path, params string[] others)
    {
        var known = SectionOf(reference, path)!;
        for (var layer = config; layer is not null; layer = layer.Fallback)
        {
            if (SectionOf(layer, path) is { } section)
                Refuse(section, known, path, others);
        }
    }

    private static void Refuse(HoconObject section, HoconObject known, string path, string[] others)
    {
        foreach (var (name, value) in section.Items)
        {
            if (others.Contains(name))
                continue;

            if (!known.Items.TryGetValue(name, out var setting))
                throw new HyperTokenConfigurationException($"{path}.{name}", "no setting", string.Join(", ", known.Items.Keys.Union(others).Order(StringComparer.Ordinal)));

            if (value.GetObject() is not { } inner)
                continue;

            if (setting.GetObject() is not { } knownInner)
                throw new HyperTokenConfigurationException($"{path}.{name}", "a section", $"one value{SectionMeant(inner, known, path)}");

            Refuse(inner, knownInner, $"{path}.{name}", []);
        }
    }

    /// <summary>Names the section that has such a setting, as <c>link</c> has for <c>links.encryption</c>.</summary>
    private static string SectionMeant(HoconObject written, HoconObject known, string path) =>
        written.Items.Keys.FirstOrDefault() is { } setting && known.Items.FirstOrDefault(each => each.Value.GetObject()?.Items.ContainsKey(setting) == true).Key is { } section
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
