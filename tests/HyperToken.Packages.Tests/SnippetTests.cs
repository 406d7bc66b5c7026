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
/// and prints each text. It listens on loopback, on port 0. <c>&lt;!-- starts --&gt;</c> starts a web application as a cluster of one
/// node, and waits until it listens.
/// </para>
/// <para>The programs of the latest release's manual, in tests/released-manual, are checked in the same way.</para>
/// </summary>
[Collection(nameof(PackedFolder))]
[Trait("Category", "Slow")]
public sealed partial class SnippetTests(PackedFolder folder)
{
    [Fact]
    public async Task Programs_in_the_documents_should_compile_and_run_as_printed()
    {
        Assert.NotEmpty(Snippet.ReadReleased());
        Snippet[] snippets =
        [
            .. Snippet.ReadReleased().Concat(Snippet.ReadAll())
                .OrderByDescending(snippet => snippet.Starts)
                .DistinctBy(snippet => snippet.Identity),
        ];
        foreach (var snippet in snippets)
        {
            folder.WriteProject(snippet.Name, folder.Libraries, snippet.Packages);
            folder.Write($"{snippet.Name}/Program.cs", snippet.Program);
        }

        var projects = snippets.Select(snippet => $"<Project Path=\"{snippet.Name}/{snippet.Name}.csproj\" />");
        folder.Write("all.slnx", $"<Solution>{string.Concat(projects)}</Solution>");

        // Most of the time would go into analyzers, and into copies of the same libraries.
        var build = await folder.RunAsync(".", "dotnet",
        [
            "build", "all.slnx", "-p:RunAnalyzers=false", "-p:UseAppHost=false", "-p:CreateSymbolicLinksForCopyLocalIfPossible=true",
        ]);
        Assert.True(build.ExitCode == 0, string.Join('\n', Errors(build.Output).DefaultIfEmpty(build.Output)));

        // One for each core: the programs have time limits of a few seconds, which they could miss if all started at once.
        await Parallel.ForEachAsync(snippets.Where(snippet => snippet.Prints.Length > 0), async (snippet, _) => await RunAsync(snippet));
        await Parallel.ForEachAsync(snippets.Where(snippet => snippet.Starts), async (snippet, _) => await StartAsync(snippet));
    }

    private async Task StartAsync(Snippet snippet)
    {
        var port = Ports.Free();
        var system = SystemName().Match(snippet.Program).Groups[1].Value;
        folder.Write($"runs/{snippet.Name}/cluster.conf", $$"""
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = {{port}} }
            akka.cluster.seed-nodes = ["akka.tcp://{{system}}@127.0.0.1:{{port}}"]
            """);

        using var program = new RunningProgram(new("dotnet", [folder.ProgramOf(snippet.Name), "--urls", "http://127.0.0.1:0"])
        {
            WorkingDirectory = folder.PathOf($"runs/{snippet.Name}"),
        });
        await Poll.UntilAsync(
            () => Task.FromResult(program.LineWith("Application started") is not null), () => $"{program.Output}\n{snippet.Place} starts");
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

    [GeneratedRegex("""AddAkka\("(\w+)""")]
    private static partial Regex SystemName();
}
