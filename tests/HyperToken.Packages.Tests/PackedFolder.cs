using System.Reflection;

namespace HyperToken.Packages.Tests;

/// <summary>
/// The packages as <c>dotnet pack</c> makes them, in a folder outside the repository that is a package source beside the machine's own.
/// Applications in that folder use them as a user's would.
/// </summary>
[CollectionDefinition(nameof(PackedFolder))]
public sealed class PackedFolder : IAsyncLifetime, ICollectionFixture<PackedFolder>
{
    private const string Source = "packages";
    private readonly string _root = Directory.CreateTempSubdirectory("hypertoken-packages-").FullName;

    /// <summary>A version of which no cache has an old copy.</summary>
    public string Version { get; } = $"0.2.0-test.{Guid.NewGuid():N}";

    /// <summary>The names of the packages that applications are built with: all but the tool.</summary>
    public IEnumerable<string> Libraries => Directory.EnumerateFiles(PathOf(Source), $"HyperToken.*.{Version}.nupkg")
        .Select(file => Path.GetFileName(file)[..^$".{Version}.nupkg".Length]);

    public string PackageOf(string name) => PathOf($"{Source}/{name}.{Version}.nupkg");

    public string PathOf(string name) => Path.Combine(_root, name);

    public void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(file))!);
        File.WriteAllText(PathOf(file), text);
    }

    /// <summary>Writes a project as <c>dotnet new console</c> and <c>dotnet add package</c> do, in a folder of its name.</summary>
    public void WriteProject(string name, IEnumerable<string> libraries, IEnumerable<(string Name, string Version)> otherPackages)
    {
        var references = otherPackages.Concat(libraries.Select(library => (Name: library, Version)))
            .Select(package => $"""<PackageReference Include="{package.Name}" Version="{package.Version}" />""");
        Write($"{name}/{name}.csproj", $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
              </PropertyGroup>
              <ItemGroup>{string.Concat(references)}</ItemGroup>
            </Project>
            """);
    }

    public string ProgramOf(string project) => PathOf($"{project}/bin/Debug/net11.0/{project}.dll");

    /// <summary>Builds a program with all our libraries, and returns its path.</summary>
    public async Task<string> BuildAsync(string name, string code, IEnumerable<(string Name, string Version)> otherPackages)
    {
        WriteProject(name, Libraries, otherPackages);
        Write($"{name}/Program.cs", code);
        (await RunAsync(name, "dotnet", ["build"])).ShouldSucceed();
        return ProgramOf(name);
    }

    /// <summary>Runs a command in a folder of this one.</summary>
    internal Task<ProcessResult> RunAsync(string folder, string program, IEnumerable<string> arguments, string input = "")
    {
        Directory.CreateDirectory(PathOf(folder));
        return ProcessResult.RunAsync(
            new(program, arguments)
            {
                WorkingDirectory = PathOf(folder),
                Environment =
                {
                    // Ours are unpacked into this folder; those of others are on the machine, since the tests were built with them.
                    ["NUGET_PACKAGES"] = PathOf("cache"),
                    ["NUGET_FALLBACK_PACKAGES"] = Metadata("PackageCache"),
                    ["MSBUILDDISABLENODEREUSE"] = "1",
                },
            },
            input);
    }

    public async Task InitializeAsync()
    {
        Write(
            "nuget.config",
            $"""<configuration><packageSources><add key="hypertoken" value="{Source}" /></packageSources></configuration>""");
        var configuration = typeof(PackedFolder).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
        var packed = await RunAsync(".", "dotnet",
        [
            "pack", Path.Combine(Repository.Root, Repository.Solution), "--no-build", "--configuration", configuration, "--output",
            PathOf(Source),
            $"-p:MinVerVersionOverride={Version}", $"-p:NuspecOutputPath={PathOf("nuspec")}/", $"-p:PublishDir={PathOf("publish")}/",
        ]);
        packed.ShouldSucceed();
    }

    public Task DisposeAsync()
    {
        Directory.Delete(_root, recursive: true);
        return Task.CompletedTask;
    }

    /// <summary>Reads what the project file has written into this assembly.</summary>
    internal static string Metadata(string key) =>
        typeof(PackedFolder).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(data => data.Key == key).Value!;
}
