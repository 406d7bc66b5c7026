using System.Text;
using System.Text.RegularExpressions;

namespace HyperToken.Node.Tests;

public sealed partial class CommandsPageTests
{
    [Fact]
    public async Task The_page_of_commands_should_be_generated_from_their_help()
    {
        var overview = await HelpAsync();
        var verbs = Verb().Matches(overview.Split("--version")[1].Split("Start here:")[0]).Select(match => match.Value).ToArray();
        var page = new StringBuilder($"""
            <!-- Generated from --help by {nameof(CommandsPageTests)}. -->
            # Commands

            {string.Join(" ·\n", verbs.Select(verb => $"[{verb}](#{verb})"))}

            See also [input and output](command-line.md), and [options as environment variables](configuration.md#in-the-environment).

            """);
        foreach (var verb in verbs)
            page.Append($"\n## {verb}\n\n```text\n{await HelpAsync(verb)}\n```\n");

        GeneratedFile.Check("docs/reference/commands.md", DefaultThreads().Replace(page.ToString(), "${1}all cores]"));
    }

    private static async Task<string> HelpAsync(params string[] verb)
    {
        using var output = new CapturedText();
        Assert.Equal(0, await HyperTokenCommandLine.RunAsync([.. verb, "--help"], output, output));
        return string.Join('\n', output.ToString().Trim().Split('\n').Select(line => line.TrimEnd()));
    }

    [GeneratedRegex(@"(?<=\n  )[\w-]+")]
    private static partial Regex Verb();

    /// <summary>The only part of the help that depends on the machine.</summary>
    [GeneratedRegex(@"(\n  --threads N[^\]]+default:\s+)\d+\]")]
    private static partial Regex DefaultThreads();
}
