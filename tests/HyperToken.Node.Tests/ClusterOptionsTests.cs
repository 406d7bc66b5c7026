using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace HyperToken.Node.Tests;

[Trait("Category", "Slow")]
public sealed class ClusterOptionsTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Nodes_with_TLS_should_form_a_cluster_and_one_that_knows_no_other_should_warn_of_its_restart()
    {
        var config = await WriteTlsSettingsAsync();
        var (first, second) = ($"shop@127.0.0.1:{Ports.Free()}", $"127.0.0.1:{Ports.Free()}");
        using var one = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--config", config, "--cluster", first);
        await one.ShowsAsync("listens at");
        using var other = NodeProcess.Start(
            "peer", "--listen", "127.0.0.1:0", "--config", config, "--cluster", second, "--cluster-seed", first);
        await other.ShowsAsync($"joined through akka.ssl.tcp://{first}");
        await one.LogsAsync("after a restart it begins a second cluster");
        await one.LogsAsync("every authority that this machine trusts");
        Assert.DoesNotContain("second cluster", other.Error, StringComparison.Ordinal);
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

    private async Task<string> WriteTlsSettingsAsync()
    {
        var (pfx, config) = (Path.Combine(_folder.FullName, "node.pfx"), Path.Combine(_folder.FullName, "cluster.conf"));
        using var key = RSA.Create(2048);
        using var certificate = new CertificateRequest("CN=node", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await File.WriteAllBytesAsync(pfx, certificate.Export(X509ContentType.Pfx));

        // This machine does not trust a certificate that the test has made.
        await File.WriteAllTextAsync(config, $$"""
            akka.remote.dot-netty.tcp { enable-ssl = on, ssl { certificate.path = {{JsonSerializer.Serialize(pfx)}}, suppress-validation = on } }
            """);
        return config;
    }
}
