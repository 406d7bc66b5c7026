using Akka.Configuration;
using Akka.Configuration.Hocon;
using HyperToken.Configuration;
using HyperToken.Node.CommandLine;
using HyperToken.Relay.Clients;

namespace HyperToken.Node.Configuration;

/// <summary>
/// Finds top-level settings that belong in <c>hypertoken { }</c>, and misspelt section names. Both would have no effect. Other names are
/// ignored: they may belong to Akka.NET or another program, or define values for substitutions.
/// </summary>
internal static class MisplacedSettings
{
    private const string Root = "hypertoken";
    private static readonly string[] Sections = [Root, "akka"];
    private static readonly HoconObject[] Known = [SectionOf(HyperTokenSettings.DefaultConfig), SectionOf(ClientSettings.DefaultConfig)];

    /// <summary>Returns the actual and the correct path of the first misplaced setting; null if there is none.</summary>
    public static (string Found, string Place)? Find(Config file)
    {
        var used = file.Substitutions?.Select(substitution => substitution.Path).ToArray() ?? [];
        foreach (var (name, value) in file.Root?.GetObject()?.Items ?? [])
        {
            if (Sections.Contains(name) || used.Any(path => path == name || path.StartsWith($"{name}.", StringComparison.Ordinal)))
                continue;

            var rest = FirstSettingIn(value);
            if (CorrectPathOf(name, value) is { } correctPath)
                return ($"{name}{rest}", $"{correctPath}{rest}");
        }

        return null;
    }

    private static string? CorrectPathOf(string name, HoconValue value)
    {
        if (Array.Find(Sections, section => Spelling.IsMisspellingOf(name, section)) is { } intended)
            return intended;

        // Another program may use the same section name. Treat the section as ours only if it contains one of our settings.
        if (value.GetObject() is { } section)
            return Known.Any(known =>
                known.Items.GetValueOrDefault(name)?.GetObject() is { } own && own.Items.Keys.Intersect(section.Items.Keys).Any())
                ? $"{Root}.{name}"
                : null;

        string[] paths = [.. Known.SelectMany(known => PathsOf(name, known, Root))];
        return paths.Contains($"{Root}.{name}") ? $"{Root}.{name}" : paths is [var only] ? only : null;
    }

    private static IEnumerable<string> PathsOf(string name, HoconObject section, string path) => section.Items.SelectMany(item =>
        item.Value.GetObject() is { } inner ? PathsOf(name, inner, $"{path}.{item.Key}")
        : item.Key == name ? [$"{path}.{name}"]
        : Enumerable.Empty<string>());

    private static string FirstSettingIn(HoconValue value) =>
        value.GetObject() is { Items.Count: > 0 } section && section.Items.First() is var (name, inner)
            ? $".{name}{FirstSettingIn(inner)}"
            : "";

    private static HoconObject SectionOf(Config defaults) => defaults.Root.GetObject().Items[Root].GetObject();
}
