using System.Reflection.PortableExecutable;

namespace HyperToken.Packages.Tests;

/// <summary>Follows the recipes for precompiled programs. They download the compiler, and take minutes.</summary>
[Collection(nameof(PackedFolder))]
[Trait("Category", "Slow")]
[Trait("Run", "Nightly")]
public sealed class PrecompilationTests(PackedFolder folder)
{
    private string PrecompiledVersion => $"{folder.Version}.precompiled";

    [Fact]
    public async Task The_installed_tool_should_be_precompiled_and_not_optimize_while_it_starts()
    {
        await PackPrecompiledAsync();
        await RunAsync("precompiled", "dotnet", "tool", "install", "HyperToken", "--version", PrecompiledVersion, "--tool-path", "tool");

        await RunAsync("precompiled", folder.PathOf("precompiled/tool/hypertoken"), "up", "--peers", "10", "--claims", "claims.db");
        AssertPrecompiled("precompiled/tool", "Akka.dll", "HyperToken.Overlay.dll");

        // For any other runner, the SDK installs a batch file on Windows.
        var manifests = Directory.GetFiles(folder.PathOf("precompiled/tool"), "DotnetToolSettings.xml", SearchOption.AllDirectories);
        Assert.Contains(manifests, manifest => File.ReadAllText(manifest).Contains("Runner=\"dotnet\"", StringComparison.Ordinal));
        Assert.DoesNotContain("CallCountingDelayMs", File.ReadAllText(Find("precompiled/tool", "hypertoken.runtimeconfig.json")));
    }

    [Fact]
    public async Task The_program_in_the_readme_should_run_precompiled_libraries_without_any_setting()
    {
        await WriteServiceAsync("plain");
        await RunAsync("plain", "dotnet", "build");
        File.Delete(folder.PathOf("plain/bin/Debug/net11.0/HyperToken.Overlay.dll"));

        using var node = new RunningProgram(new("dotnet", [folder.ProgramOf("plain"), "--urls", "http://127.0.0.1:0"]));
        await ReadmeTests.OrderAsync(node, new { item = "tea" });
        await node.PrintsAsync("billed tea");
        AssertPrecompiled("plain/bin", "HyperToken.Overlay.dll");
    }

    [Fact]
    public async Task The_program_in_the_readme_should_bill_an_order_when_it_is_published_by_the_recipe()
    {
        await WriteServiceAsync("service");
        await RunAsync("service", LineOf("docs/recipes/start-fast.md", "dotnet publish ").Split(' '));

        using var node = new RunningProgram(new("dotnet", [folder.PathOf("service/app/service.dll"), "--urls", "http://127.0.0.1:0"]));
        await ReadmeTests.OrderAsync(node, new { item = "tea" });
        await node.PrintsAsync("billed tea");
        AssertPrecompiled("service/app", "Akka.dll", "HyperToken.Overlay.dll");
        Assert.Contains("\"System.Runtime.TieredPGO\": false", File.ReadAllText(Find("service/app", "service.runtimeconfig.json")));
    }

    [Fact]
    public async Task The_program_in_the_readme_should_bill_an_order_when_it_is_published_as_a_single_file()
    {
        await WriteServiceAsync("single");
        await RunAsync("single", LineOf("docs/reference/platforms.md", "dotnet publish ").Split(' '));
        var alone = Directory.CreateDirectory(folder.PathOf("single/alone")).FullName;
        var name = OperatingSystem.IsWindows() ? "single.exe" : "single";
        File.Move(folder.PathOf($"single/app/{name}"), Path.Combine(alone, name));

        using var node = new RunningProgram(new(Path.Combine(alone, name), ["--urls", "http://127.0.0.1:0"]) { WorkingDirectory = alone });
        await ReadmeTests.OrderAsync(node, new { item = "tea" });

        await node.PrintsAsync("billed tea");
    }

    private static string LineOf(string document, string start) =>
        File.ReadLines(Repository.PathOf(document)).Single(line => line.StartsWith(start, StringComparison.Ordinal));

    /// <summary>The tests run one after the other, and only the first packs.</summary>
    private async Task PackPrecompiledAsync()
    {
        if (Directory.Exists(folder.PathOf("precompiled/build")))
            return;

        var option = LineOf(Installation.Recipe, "dotnet pack ").Split(' ')[^1];
        await RunAsync("precompiled", "dotnet", "pack", Repository.PathOf(Repository.Solution), option, "--output", "../packages",
            "--artifacts-path", folder.PathOf("precompiled/build"), $"-p:MinVerVersionOverride={PrecompiledVersion}",
            "-p:RunAnalyzers=false");
    }

    private async Task WriteServiceAsync(string name)
    {
        await PackPrecompiledAsync();
        (string, string)[] ours = [("HyperToken.Akka.Cluster", PrecompiledVersion), ("HyperToken.Akka.Sqlite", PrecompiledVersion)];
        folder.WriteProject(name, libraries: [], [.. ours, .. Installation.PackagesIn(Installation.Recipe)]);
        folder.Write($"{name}/{name}.csproj", File.ReadAllText(folder.PathOf($"{name}/{name}.csproj")).Replace(".Sdk", ".Sdk.Web"));
        folder.Write($"{name}/Program.cs", Snippet.ReadmeService);
    }

    private async Task RunAsync(string directory, params string[] command) =>
        (await folder.RunAsync(directory, command[0], command[1..])).ShouldSucceed();

    private string Find(string directory, string name) =>
        Directory.GetFiles(folder.PathOf(directory), name, SearchOption.AllDirectories).Single();

    private void AssertPrecompiled(string directory, params string[] libraries) => Assert.All(libraries, name =>
    {
        using var library = new PEReader(File.OpenRead(Find(directory, name)));
        Assert.NotEqual(0, library.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size);
    });
}
