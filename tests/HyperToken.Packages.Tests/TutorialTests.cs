using System.Text.RegularExpressions;

namespace HyperToken.Packages.Tests;

/// <summary>Follows the tutorial for an Akka service.</summary>
[Collection(nameof(PackedFolder))]
[Trait("Category", "Slow")]
public sealed partial class TutorialTests(PackedFolder folder)
{
    private const string Tutorial = "docs/tutorials/akka-service.md";
    private const string Listening = "Now listening on: ";

    private readonly int[] _ports = [Ports.Free(), Ports.Free()];

    [Fact]
    [Trait("Run", "Nightly")]
    public async Task The_service_should_pass_its_test_and_when_published_form_a_cluster_without_our_warnings()
    {
        WriteProjects();
        var tested = await folder.RunAsync("Orders.Tests", "dotnet", ["test"]);
        tested.ShouldSucceed();
        Assert.Matches(@"Passed: +1,", tested.Output);
        (await folder.RunAsync("Orders", "dotnet", ["publish", "--no-build", "-c", "Debug", "-o", "../published"])).ShouldSucceed();

        using var second = Start(_ports[1]);
        using var first = Start(_ports[0]);
        await OrderAsync(first, "tea");
        await OrderAsync(second, "cup");

        await Poll.UntilAsync(() => Task.FromResult(Output().Contains("billed tea") && Output().Contains("billed cup")), Output);
        Assert.DoesNotContain("single process", Output());
        Assert.All(Warning().Matches(Output()), warning => Assert.Matches("endpoint|remoting|Cluster \\(|/system/cluster", warning.Value));

        string Output() => $"{first.Output}\n{second.Output}";
    }

    [Fact]
    [Trait("Run", "Nightly")]
    public async Task Under_Aspire_three_replicas_should_form_one_cluster()
    {
        WriteProjects();
        int[] httpPorts = [Ports.Free(), Ports.Free(), Ports.Free()];
        var ports = new Queue<int>([_ports[0], httpPorts[0], _ports[1], httpPorts[1], Ports.Free(), httpPorts[2]]);
        var blocks = BlocksOf("docs/recipes/aspire.md");
        folder.Write("AppHost/AppHost.csproj", blocks[0]);
        folder.Write("AppHost/AppHost.cs", Port().Replace(blocks[1], _ => $"{ports.Dequeue()}"));
        (await folder.RunAsync("AppHost", "dotnet", ["build"])).ShouldSucceed();
        using var aspire = new RunningProgram(new("dotnet", [folder.ProgramOf("AppHost")])
        {
            WorkingDirectory = folder.PathOf("AppHost"),
            Environment =
            {
                ["ASPIRE_ALLOW_UNSECURED_TRANSPORT"] = "true",
                ["ASPIRE_DASHBOARD_TELEMETRY_OPTOUT"] = "true",
                ["ASPIRE_VERSION_CHECK_DISABLED"] = "true",
            },
        });
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        await UntilAnswersAsync(HttpMethod.Post, $"{httpPorts[2]}/orders/unicorn", "");

        foreach (var port in httpPorts)
            await UntilAnswersAsync(HttpMethod.Get, $"{port}/failed", "Unicorns have no price");

        Task UntilAnswersAsync(HttpMethod method, string target, string text) => Poll.UntilAsync(
            async () =>
            {
                try
                {
                    using var response = await client.SendAsync(new HttpRequestMessage(method, $"http://localhost:{target}"));
                    return response.IsSuccessStatusCode && (await response.Content.ReadAsStringAsync()).Contains(text);
                }
                catch (HttpRequestException)
                {
                    return false;
                }
            },
            () => aspire.Output);
    }

    private static string[] BlocksOf(string document) =>
        [.. CodeBlock().Matches(File.ReadAllText(Repository.PathOf(document))).Select(match => match.Groups[1].Value)];

    [GeneratedRegex(@"\b[45]0\d\d\b")]
    private static partial Regex Port();

    /// <summary>Retries, because a node refuses orders until it has joined.</summary>
    private static async Task OrderAsync(RunningProgram node, string item)
    {
        var address = (await node.PrintsAsync(Listening)).Split(Listening)[1];
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await Poll.UntilAsync(
            async () => (await client.PostAsync($"{address}/orders/{item}", content: null)).IsSuccessStatusCode, () => node.Output);
    }

    [GeneratedRegex(@"^```(?:cs|csharp|xml)\r?\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"\[WARNING\].*")]
    private static partial Regex Warning();

    private void WriteProjects()
    {
        var blocks = BlocksOf(Tutorial);
        var packages = Installation.PackagesIn(Tutorial).ToLookup(package => package.Name.StartsWith("Akka", StringComparison.Ordinal));
        var cluster = blocks[1].Replace(":4053\"", $":{_ports[0]}\"").Replace(":4054\"", $":{_ports[1]}\"");
        folder.WriteProject("Orders", ["HyperToken.Akka.Cluster", "HyperToken.Akka.Sqlite"], packages[true]);
        Edit("Orders", "Microsoft.NET.Sdk", "Microsoft.NET.Sdk.Web");
        folder.Write("Orders/Program.cs", blocks[0].Replace(".WithTopicHandler", $"{cluster}.WithTopicHandler"));

        (string, string)[] xunit = [("Microsoft.NET.Test.Sdk", "18.0.1"), ("xunit", "2.9.3"), ("xunit.runner.visualstudio", "3.1.5")];
        folder.WriteProject("Orders.Tests", [], [.. packages[false], .. xunit]);
        Edit("Orders.Tests", "<ItemGroup>", """<ItemGroup><ProjectReference Include="../Orders/Orders.csproj" />""");
        folder.Write("Orders.Tests/UnitTest1.cs", blocks[2]);

        void Edit(string name, string old, string replacement) =>
            folder.Write($"{name}/{name}.csproj", File.ReadAllText(folder.PathOf($"{name}/{name}.csproj")).Replace(old, replacement));
    }

    private RunningProgram Start(int port) => new(
        new("dotnet", ["Orders.dll", "--cluster-port", $"{port}", "--log", $"{port}.db", "--urls", "http://127.0.0.1:0"])
        {
            WorkingDirectory = folder.PathOf("published"),
        });
}
