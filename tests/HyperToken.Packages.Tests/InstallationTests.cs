using System.Text.Json.Nodes;
using Akka.Actor;

namespace HyperToken.Packages.Tests;

/// <summary>Checks the versions that NuGet gives an application.</summary>
[Collection(nameof(PackedFolder))]
[Trait("Category", "Slow")]
public sealed class InstallationTests(PackedFolder folder)
{
    private const string Cluster = "HyperToken.Akka.Cluster";

    [Theory]
    [InlineData("docs/tutorials/akka-service.md", Cluster, "HyperToken.Akka.Sqlite")]
    [InlineData(Installation.Recipe, Cluster, "HyperToken.Akka.Hyperion", "HyperToken.Akka.Discovery")]
    public async Task The_documented_installation_should_give_one_current_version_of_Akka(string document, params string[] libraries)
    {
        var versions = await RestoreAsync(libraries, Installation.PackagesIn(document));

        Assert.Equal([typeof(ActorSystem).Assembly.GetName().Version!.ToString(3)], VersionsOfAkka(versions));
    }

    [Fact]
    public async Task A_library_alone_should_bring_one_version_of_Akka_and_no_vulnerable_OpenTelemetry()
    {
        var versions = await RestoreAsync([Cluster], []);

        Assert.Equal([typeof(ActorSystem).Assembly.GetName().Version!.ToString(3)], VersionsOfAkka(versions));
        var api = Version.Parse(versions["OpenTelemetry.Api"]);
        Assert.True(api >= new Version(1, 15, 3), $"OpenTelemetry.Api {api} has the vulnerability GHSA-g94r-2vxg-569j.");
    }

    private static IEnumerable<string> VersionsOfAkka(Dictionary<string, string> versions) => versions
        .Where(package => package.Key.StartsWith("Akka", StringComparison.Ordinal) && package.Key != "Akka.Analyzers")
        .Select(package => package.Value)
        .Distinct();

    private async Task<Dictionary<string, string>> RestoreAsync(string[] libraries, IEnumerable<(string, string)> otherPackages)
    {
        var project = $"installation-{Guid.NewGuid():N}";
        folder.WriteProject(project, libraries, otherPackages);
        (await folder.RunAsync(project, "dotnet", ["restore"])).ShouldSucceed();
        var assets = JsonNode.Parse(await File.ReadAllTextAsync(folder.PathOf($"{project}/obj/project.assets.json")))!;
        return assets["libraries"]!.AsObject().Select(package => package.Key.Split('/')).ToDictionary(id => id[0], id => id[1]);
    }
}
