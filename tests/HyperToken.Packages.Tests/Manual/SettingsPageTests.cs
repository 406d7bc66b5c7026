using System.Text;
using System.Text.RegularExpressions;

namespace HyperToken.Packages.Tests.Manual;

public sealed partial class SettingsPageTests
{
    private const string Prefix = "hypertoken.";

    private static readonly string[] Projects = ["Akka", "Listeners", "Relay", "Akka.Discovery", "Akka.Cmd"];

    [Fact]
    public void The_page_of_settings_should_be_generated_from_the_reference_configuration()
    {
        var page = new StringBuilder($"""
            <!-- Generated from the reference.conf files by {nameof(SettingsPageTests)}. -->
            # Settings

            A setting's full name is `hypertoken.SECTION.NAME`, as in `hypertoken.log.keep-for`; sections that begin with `akka` have no
            prefix. Each description ends with the allowed values. [Configuration](configuration.md) says where to set them.

            """);
        foreach (var section in Projects.SelectMany(Read).Where(section => section.Path.Contains("hypertoken", StringComparison.Ordinal)))
        {
            page.Append($"\n## {section.Path.AsSpan(section.Path.StartsWith(Prefix, StringComparison.Ordinal) ? Prefix.Length : 0)}\n\n");
            page.Append(section.Comment == "" ? "" : $"{section.Comment}\n\n").Append("| setting and default | description |\n|---|---|\n");
            foreach (var (settings, comment) in section.Rows)
                page.Append($"| {string.Join("<br>", settings)} | {comment} |\n");
        }

        GeneratedFile.Check("docs/reference/settings.md", page.ToString());
    }

    /// <summary>Reads the file line by line, because Akka.NET's parser discards comments. Settings below one comment share a row.</summary>
    private static List<Section> Read(string project)
    {
        var (sections, open, comment) = (new List<Section>(), new Stack<Section>(), "");
        foreach (var line in File.ReadLines(Repository.PathOf($"src/HyperToken.{project}/reference.conf")).Select(line => line.Trim()))
        {
            if (line.StartsWith('#'))
            {
                comment = $"{comment} {ListedValue().Replace(line, "#<br>`$1`: ")[1..].Trim().Replace("*", @"\*")}".Trim();
                continue;
            }

            if (line.EndsWith('{'))
            {
                var name = line[..^1].Trim();
                open.Push(new Section(open.TryPeek(out var parent) ? $"{parent.Path}.{name}" : name, comment, []));
                sections.Add(open.Peek());
            }
            else if (line == "}")
            {
                open.Pop();
            }
            else if (line != "")
            {
                var rows = open.Peek().Rows;
                if (comment != "" || rows.Count == 0)
                    rows.Add(([], comment));

                rows[^1].Settings.Add($"`{line}`");
            }

            comment = "";
        }

        return sections;
    }

    /// <summary>An indented comment line that explains one allowed value.</summary>
    [GeneratedRegex(@"^#   (\S+)  +")]
    private static partial Regex ListedValue();

    private sealed record Section(string Path, string Comment, List<(List<string> Settings, string Comment)> Rows);
}
