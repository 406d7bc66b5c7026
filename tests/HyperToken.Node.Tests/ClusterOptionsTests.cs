namespace HyperToken.Node.Tests;

[Trait("Category", "Slow")]
public sealed class ClusterOptionsTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Nodes_should_form_a_cluster_and_one_that_knows_no_other_should_warn_of_its_restart()
    {
        var (first, second) = ($"shop@127.0.0.1:{Ports.Free()}", $"127.0.0.1:{Ports.Free()}");
        using var one = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--cluster", first);
        await one.ShowsAsync("listens at");
        using var other = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--cluster", second, "--cluster-seed", first);
        await other.ShowsAsync($"joined through akka.tcp://{first}");
        await one.LogsAsync("after a restart it begins a second cluster");
        Assert.DoesNotContain("second cluster", other.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("peer")]
    [InlineData("relay")]
    public async Task TLS_that_trusts_every_authority_of_the_machine_should_be_refused(string verb)
    {
        using var config = new TemporaryFile("akka.remote.dot-netty.tcp { enable-ssl = on, ssl.certificate.path = node.pfx }");

        var refusal = await Verb.RefusalOfAsync(
            verb, "--listen", "127.0.0.1:0", "--config", config.Path, "--cluster", $"127.0.0.1:{Ports.Free()}");

        Assert.Contains("--cluster-tls FOLDER", refusal);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("akka.remote.use-passive-connections = on", true)]
    public async Task Status_should_advise_without_failing_and_passive_connections_should_be_off_unless_set(string setting, bool isPassive)
    {
        var (config, admin) = (Path.Combine(_folder.FullName, "node.conf"), $"127.0.0.1:{Ports.Free()}");
        await File.WriteAllTextAsync(config, $"akka.cluster.roles = [shop]\n{setting}");
        using var node = NodeProcess.Start(
            "peer", "--listen", "127.0.0.1:0", "--config", config, "--cluster", $"127.0.0.1:{Ports.Free()}", "--admin", admin,
            "--name", "north", "--json");
        await node.ShowsAsync("\"event\":\"ready\"");
        var output = new CapturedText();

        Assert.Equal(0, await HyperTokenCommandLine.RunAsync(["status", admin], output, output));

        Assert.Contains("advice for north: There is only one seed node", output.ToString());
        Assert.Equal(isPassive, output.ToString().Contains("use-passive-connections", StringComparison.Ordinal));
    }
}
