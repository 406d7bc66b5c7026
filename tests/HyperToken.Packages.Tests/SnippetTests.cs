using System.Text.RegularExpressions;

namespace HyperToken.Packages.Tests;

/// <summary>
/// The C# in README.md, docs and src/*/PACKAGE.md works for those who copy it. The rule for its writers:
/// <para>
/// Every <c>```csharp</c> block is a whole program: it compiles as printed, as the Program.cs of a new console application with our
/// packages.
/// </para>
/// <para>
/// Comments directly above a block, which no reader sees, say more: <c>&lt;!-- continues --&gt;</c> puts the block before it in front of
/// it. <c>&lt;!-- prints: TEXT --&gt;</c>, as often as there are texts, has it run, without arguments and input: it ends by itself, well,
/// and prints each text. It listens on loopback, on port 0.
/// </para>
/// </summary>
[Collection(nameof(PackedFolder))]
[Trait("Category", "Slow")]
public sealed partial class SnippetTests(PackedFolder folder)
{
    [Fact]
    public async Task Programs_in_the_documents_should_compile_and_run_as_printed()
    {
        Snippet[] snippets = [.. Snippet.ReadAll()];
        foreach (var snippet in snippets)
        {
            var packages = Installation.PackagesIn(Installation.Recipe).Union(Installation.PackagesIn(snippet.Document));
            folder.WriteProject(snippet.Name, folder.Libraries, packages);
            folder.Write($"{snippet.Name}/Program.cs", snippet.Program);
        }

        var projects = snippets.Select(snippet => $"<Project Path=\"{snippet.Name}/{snippet.Name}.csproj\" />");
        folder.Write("all.slnx", $"<Solution>{string.Concat(projects)}</Solution>");
        var build = await folder.RunAsync(".", "dotnet", ["build", "all.slnx"]);
        Assert.True(build.ExitCode == 0, string.Join('\n', Errors(build.Output).DefaultIfEmpty(build.Output)));

        // One for each core: the programs have time limits of a few seconds, which they could miss if all started at once.
        await Parallel.ForEachAsync(snippets.Where(snippet => snippet.Prints.Length > 0), async (snippet, _) => await RunAsync(snippet));
    }

    private async Task RunAsync(Snippet snippet)
    {
        var run = await folder.RunAsync($"runs/{snippet.Name}", "dotnet", [folder.ProgramOf(snippet.Name)]);
        Assert.True(run.ExitCode == 0, $"{snippet.Place} ended with {run.ExitCode}:\n{run.Output}{run.Errors}");
        foreach (var text in snippet.Prints)
            Assert.True(
                run.Output.Contains(text, StringComparison.Ordinal),
                $"{snippet.Place} should print '{text}', and printed:\n{run.Output}{run.Errors}");
    }

    /// <summary>Each error once, with the document's path in the repository and without the project's.</summary>
    private static IEnumerable<string> Errors(string output) =>
        Error().Matches(output).Select(match => Path.GetRelativePath(Repository.Root, match.Groups[1].Value)).Distinct();

    [GeneratedRegex(@"^\s*(.+: error .+?)( \[[^\]]+\])?\r?$", RegexOptions.Multiline)]
    private static partial Regex Error();
}
