using System.Security.Cryptography.X509Certificates;

namespace HyperToken.Packages.Tests;

/// <summary>Runs the recipe for mutual TLS, on a machine that trusts a foreign authority and does not know ours.</summary>
[Collection(nameof(PackedFolder))]
[Trait("Category", "Slow")]
public sealed class MutualTlsTests(PackedFolder folder)
{
    private const string Refusal = "is not valid under the authority";
    private static readonly string Command = Path.Combine(AppContext.BaseDirectory, "hypertoken.dll");

    private readonly TestAuthority _own = new(), _foreign = new();

    [LinuxFact]
    public async Task A_service_and_the_command_should_admit_each_other_and_no_node_of_another_authority()
    {
        var (servicePort, memberPort) = (Ports.Free(), Ports.Free());
        folder.Write("tls/machine.crt", _foreign.Pem);
        WriteCertificates("service", _own, trusted: _own.Pem);
        WriteCertificates("member", _own, trusted: _own.Pem);

        // The stranger accepts our certificates, so only our nodes can refuse the connection.
        WriteCertificates("stranger", _foreign, trusted: _own.Pem + _foreign.Pem);

        using var service = await StartServiceAsync(servicePort);
        await service.PrintsAsync("to [Up]");
        using var member = StartCommand("relay", "member", memberPort, servicePort);
        await member.PrintsAsync($"joined through akka.ssl.tcp://shop@127.0.0.1:{servicePort}");

        foreach (var (node, port) in new[] { (service, servicePort), (member, memberPort) })
        {
            Assert.Null(node.LineWith(Refusal));
            Assert.Null(node.LineWith("every authority"));
            using var stranger = StartCommand("peer", "stranger", Ports.Free(), port);
            await node.PrintsAsync(Refusal);
            await node.PrintsAsync("Rejected incoming connection");
        }
    }

    [Theory]
    [InlineData("ca.crt")]
    [InlineData("tls.key")]
    public async Task The_command_should_refuse_a_folder_that_lacks_a_file(string file)
    {
        WriteCertificates("incomplete", _own, trusted: _own.Pem);
        File.Delete(folder.PathOf($"tls/incomplete/{file}"));

        var run = await folder.RunAsync("tls", "dotnet", ArgumentsOf("peer", "incomplete", Ports.Free()));

        Assert.Contains("hypertoken: --cluster-tls: ", run.Errors);
        Assert.Equal(2, run.ExitCode);
    }

    private static string[] ArgumentsOf(string verb, string certificates, int port) =>
    [
        Command, verb, "--listen", "127.0.0.1:0", "--config", Repository.PathOf("hocon/cluster.conf"),
        "--cluster", $"127.0.0.1:{port}", "--cluster-tls", certificates,
    ];

    private void WriteCertificates(string node, TestAuthority issuer, string trusted)
    {
        using var certificate = issuer.Issue();
        folder.Write($"tls/{node}/ca.crt", trusted);
        folder.Write($"tls/{node}/tls.crt", certificate.ExportCertificatePem());
        folder.Write($"tls/{node}/tls.key", certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
    }

    private async Task<RunningProgram> StartServiceAsync(int port)
    {
        var code = Snippet.ReadAll().Single(snippet => snippet.Program.Contains("ClusterTls.TrustOnly")).Program;
        var program = await folder.BuildAsync(
            "mutual-tls", code.Replace("/etc/hypertoken/tls", "service"), Installation.PackagesIn(Installation.Recipe));
        folder.Write("tls/cluster.conf", $$"""
            {{await File.ReadAllTextAsync(Repository.PathOf("hocon/cluster.conf"))}}
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = {{port}} }
            akka.cluster.seed-nodes = ["akka.ssl.tcp://shop@127.0.0.1:{{port}}"]
            """);
        return Start([program, "--urls", "http://127.0.0.1:0"]);
    }

    private RunningProgram StartCommand(string verb, string certificates, int port, int seedPort) =>
        Start([.. ArgumentsOf(verb, certificates, port), "--cluster-seed", $"shop@127.0.0.1:{seedPort}"]);

    private RunningProgram Start(string[] arguments) => new(new("dotnet", arguments)
    {
        WorkingDirectory = folder.PathOf("tls"),
        Environment = { ["SSL_CERT_FILE"] = folder.PathOf("tls/machine.crt") },
    });
}
