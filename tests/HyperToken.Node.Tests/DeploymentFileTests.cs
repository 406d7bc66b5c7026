using System.Diagnostics;
using System.Runtime.Versioning;
using System.Text.RegularExpressions;

namespace HyperToken.Node.Tests;

/// <summary>Mistakes in the files of <c>docker/</c> that the nightly runs on Swarm and Kubernetes would not show.</summary>
public sealed partial class DeploymentFileTests
{
    [Theory]
    [InlineData("docker/stack.yml")]
    [InlineData("docker/shop/stack.yml")]
    public void A_stack_should_name_its_version_because_older_clients_refuse_it_otherwise(string path) =>
        Assert.Contains("version: \"3.9\"", LinesOf(path));

    /// <summary>A key with an indent of two belongs to a block that all services share.</summary>
    [Theory]
    [InlineData("docker/compose.yml")]
    [InlineData("docker/shop/compose.yml")]
    public void One_service_should_build_the_image_because_parallel_builds_of_it_fail(string path) =>
        Assert.StartsWith("    build:", Assert.Single(LinesOf(path), line => line.Contains("build:", StringComparison.Ordinal)));

    /// <summary>A hand-over would save the rooms in each trial, but a restart of all relays needs the folder.</summary>
    [Theory]
    [InlineData("docker/compose.yml", "--room-folder /data/rooms", 2)]
    [InlineData("docker/stack.yml", "--room-folder /data/rooms", 1)]
    [InlineData("docker/kubernetes/relays.yaml", "--room-folder, /data/rooms", 1)]
    [InlineData("docker/shop/compose.yml", "Room:Folder=/data/rooms", 1)]
    [InlineData("docker/shop/stack.yml", "Room:Folder=/data/rooms", 1)]
    [InlineData("docker/shop/kubernetes.yaml", "Room:Folder=/data/rooms", 1)]
    public void Each_relay_should_keep_its_rooms_on_its_volume(string path, string option, int commands) =>
        Assert.Equal(commands, LinesOf(path).Count(line => line.Contains(option, StringComparison.Ordinal)));

    /// <summary>Without a file at some keeper, claiming is refused.</summary>
    [Theory]
    [InlineData("docker/compose.yml", "--key /data/relay.key --claims /data/claims.db", 2)]
    [InlineData("docker/stack.yml", "--key /data/relay.key --claims /data/claims.db", 1)]
    [InlineData("docker/kubernetes/relays.yaml", "--claims, /data/claims.db", 1)]
    [InlineData("docker/kubernetes/peers.yaml", "--claims, /data/claims.db", 1)]
    public void Each_node_with_a_volume_should_keep_its_claims_there(string path, string option, int commands) =>
        Assert.Equal(commands, LinesOf(path).Count(line => line.Contains(option, StringComparison.Ordinal)));

    [Fact]
    public void The_advice_for_ipv6_should_move_every_listener()
    {
        var files = string.Join('\n', LinesOf("docker/Dockerfile").Concat(LinesOf("docker/kubernetes/settings.yaml")));
        var listeners = Ipv4Listener().Matches(files);

        Assert.Equal(2, listeners.Count);
        Assert.All(listeners, listener => Assert.Contains(
            $"{listener.Groups["name"]}: \"[::]:{listener.Groups["port"]}\"", string.Join('\n', LinesOf("docker/kubernetes/README.md"))));
    }

    [Fact]
    public void No_secret_should_be_committed()
    {
        Assert.Equal("", Run("git", "ls-files", "docker/secrets"));
        Assert.Equal("docker/secrets/network-secret", Run("git", "check-ignore", "docker/secrets/network-secret"));
    }

    [LinuxFact]
    [SupportedOSPlatform("linux")]
    public void The_script_should_make_random_secrets_once_in_a_private_folder()
    {
        var parent = Directory.CreateTempSubdirectory("hypertoken-");
        var folder = Path.Combine(parent.FullName, "secrets");
        try
        {
            Run(Repository.PathOf("docker/make-secrets.sh"), folder);
            var first = ReadSecrets();
            Run(Repository.PathOf("docker/make-secrets.sh"), folder);

            Assert.Equal(first, ReadSecrets());
            Assert.Equal(2, first.Distinct().Count());
            Assert.All(first, secret => Assert.Matches("^[0-9a-f]{64}\n$", secret));
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(folder));
        }
        finally
        {
            parent.Delete(recursive: true);
        }

        string[] ReadSecrets() =>
            [File.ReadAllText(Path.Combine(folder, "network-secret")), File.ReadAllText(Path.Combine(folder, "admin-token"))];
    }

    private static string Run(string program, params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments) { WorkingDirectory = Repository.Root, RedirectStandardOutput = true })!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
        return output.Trim();
    }

    private static string[] LinesOf(string path) => File.ReadAllLines(Repository.PathOf(path));

    [GeneratedRegex(@"(?<name>HYPERTOKEN_\w+)(=|: )0\.0\.0\.0:(?<port>\d+)")]
    private static partial Regex Ipv4Listener();
}
