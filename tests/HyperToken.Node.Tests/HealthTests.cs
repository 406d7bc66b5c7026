using System.Net;
using System.Net.NetworkInformation;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HyperToken.Listeners.Overlay;

namespace HyperToken.Node.Tests;

/// <summary>
/// Containers rely on the verb <c>health</c>, the variable that says where to listen, and an address that others can reach.
/// </summary>
[Trait("Category", "Slow")]
public sealed class HealthTests
{
    [Fact]
    public async Task Health_should_find_a_peer_by_the_variable_that_says_where_it_listens()
    {
        var anyPort = new Dictionary<string, string> { ["HYPERTOKEN_LISTEN"] = "127.0.0.1:0" };
        using var peer = NodeProcess.StartWith(anyPort, "peer", "--json");
        await peer.ShowsAsync("\"event\":\"ready\"");
        var port = new Uri(peer.Events[0].GetProperty("address").GetString()!).Port;

        using var health = NodeProcess.StartWith(new Dictionary<string, string> { ["HYPERTOKEN_LISTEN"] = $"0.0.0.0:{port}" }, "health");
        Assert.Equal(0, await health.ExitAsync());
        Assert.Contains("healthy", health.Output);

        peer.Kill();
        await peer.ExitAsync();
        var (exitCode, error) = await AskAsync($"127.0.0.1:{port}");
        Assert.Equal(1, exitCode);
        Assert.StartsWith($"hypertoken: no peer or relay answers at 127.0.0.1:{port}: ", error);
    }

    [Fact]
    public async Task Health_should_ask_a_relay_with_a_certificate_for_another_name()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=relay.example", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var certificateFile = new TemporaryFile(certificate.ExportCertificatePem());
        using var keyFile = new TemporaryFile(key.ExportPkcs8PrivateKeyPem());
        using var relay = NodeProcess.Start(
            "relay", "--listen", "127.0.0.1:0", "--certificate", certificateFile.Path, "--certificate-key", keyFile.Path, "--json");
        await relay.ShowsAsync("\"event\":\"ready\"");

        // On a busy machine, the first TLS request of a process takes longer than the verb waits.
        var address = new Uri(relay.Events[0].GetProperty("clients").GetString()!).Authority;
        using var http = new HttpClient(
            new HttpClientHandler { ServerCertificateCustomValidationCallback = (_, shown, _, _) => certificate.Equals(shown) });
        await http.GetStringAsync($"https://{address}/health");

        Assert.Equal((0, ""), await AskAsync(address));
    }

    [Fact]
    public async Task A_wrong_place_to_listen_should_be_refused_by_the_variable_that_named_it()
    {
        using var peer = NodeProcess.StartWith(new Dictionary<string, string> { ["HYPERTOKEN_LISTEN"] = "nowhere" }, "peer");

        Assert.Equal(2, await peer.ExitAsync());
        Assert.StartsWith("hypertoken: HYPERTOKEN_LISTEN is 'nowhere'; allowed: ", peer.Error);
    }

    [Theory]
    [InlineData("127.0.0.1 172.18.0.3 ::1 fe80::1 169.254.3.4", "172.18.0.3")]
    [InlineData("127.0.0.1 172.18.0.3 10.0.0.4", null)]
    [InlineData("127.0.0.1 ::1", null)]
    public void A_machine_should_advertise_its_own_address_only_if_it_has_just_one(string addresses, string? own) =>
        Assert.Equal(own, ListenerAddress.FindSingleIn(addresses.Split(' ').Select(IPAddress.Parse))?.ToString());

    [Fact]
    public void A_sandbox_that_hides_the_addresses_should_not_crash_the_program() =>
        Assert.Null(ListenerAddress.FindSingleIn(
            Enumerable.Range(0, 1).Select<int, IPAddress>(_ => throw new NetworkInformationException())));

    [Fact]
    public void The_unit_for_systemd_should_let_the_relay_find_its_address() =>
        Assert.Matches("RestrictAddressFamilies=.*AF_NETLINK", File.ReadAllText(Repository.PathOf("docs/recipes/deploy.md")));

    private static async Task<(int ExitCode, string Error)> AskAsync(string address)
    {
        using var error = new CapturedText();
        return (await HyperTokenCommandLine.RunAsync(["health", address], TextWriter.Null, error), error.ToString());
    }
}
