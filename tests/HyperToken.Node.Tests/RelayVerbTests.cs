using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace HyperToken.Node.Tests;

/// <summary>The verb <c>relay</c>, as processes with clients.</summary>
[Trait("Category", "Slow")]
public sealed class RelayVerbTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(1);

    [UnixFact]
    public async Task Clients_of_two_relays_should_hear_each_other_and_be_told_when_their_relay_stops()
    {
        using var first = NodeProcess.Start("relay", "--open", "--listen", "127.0.0.1:0", "--json");
        await first.ShowsAsync("\"event\":\"ready\"");
        var ready = first.Events[0];
        using var second = NodeProcess.Start(
            "relay", "--open", "--listen", "127.0.0.1:0", "--join", ready.GetProperty("address").GetString()!);
        await second.ShowsAsync("other relays join with --join ws://127.0.0.1:");
        await first.ShowsAsync("\"relays\":1");
        await second.ShowsAsync("1 other relay");

        using var here = await ConnectAsync(ready.GetProperty("clients").GetString()!);
        using var there = await ConnectAsync(second.Output.Split("clients connect to ")[1].Split('\n')[0]);
        await ReadUntilAsync(here, "peer:joined");
        await here.SendAsync("{\"type\":\"hello\"}"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, default);
        await ReadUntilAsync(there, "hello");

        Signal(first, "TERM");
        await ReadUntilAsync(here, "");
        Assert.Equal(1012, (int?)here.CloseStatus);
        await here.CloseAsync(WebSocketCloseStatus.NormalClosure, null, default);
        await ReadUntilAsync(there, "peer:left");
        Assert.Equal(0, await first.ExitAsync());
        Signal(second, "INT");
        Assert.Equal(0, await second.ExitAsync());
        Assert.EndsWith("left the network\n", second.Output.ReplaceLineEndings("\n"));
    }

    [Fact]
    public async Task A_relay_with_little_memory_left_should_refuse_newcomers_and_serve_those_it_has()
    {
        // Plenty for the relay itself. Each client takes about 20 KB.
        var limits = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "0x1700000", ["DOTNET_gcServer"] = "0" };
        using var relay = NodeProcess.StartWith(limits, "relay", "--listen", "127.0.0.1:0", "--json");
        await relay.ShowsAsync("\"event\":\"ready\"");
        var address = relay.Events[0].GetProperty("clients").GetString()!;
        List<ClientWebSocket> clients = [await ConnectAsync(address), await ConnectAsync(address)];
        WebSocketException? refused = null;
        while (refused is null && clients.Count < 990)
        {
            try
            {
                clients.Add(await ConnectAsync(address));
            }
            catch (WebSocketException full)
            {
                refused = full;
            }
        }

        Assert.Contains("'503'", refused?.Message, StringComparison.Ordinal);
        await clients[0].SendAsync("{\"type\":\"hello\"}"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, default);
        await ReadUntilAsync(clients[1], "hello");
        clients.ForEach(client => client.Dispose());
    }

    [LinuxFact]
    public async Task A_relay_at_its_file_limit_should_refuse_newcomers_and_serve_those_it_has()
    {
        using var relay = NodeProcess.Start("relay", "--listen", "127.0.0.1:0", "--json");
        await relay.ShowsAsync("\"event\":\"ready\"");
        var address = relay.Events[0].GetProperty("clients").GetString()!;
        using (var limit = Process.Start("prlimit", ["--nofile=512", $"--pid={relay.Id}"]))
            await limit.WaitForExitAsync();

        var clients = new List<ClientWebSocket>();
        var refused = await Assert.ThrowsAsync<WebSocketException>(async () =>
        {
            while (clients.Count < 512)
                clients.Add(await ConnectAsync(address));
        });
        Assert.Contains("'503'", refused.Message, StringComparison.Ordinal);

        // Connections that send no request cannot be refused with a status.
        var silent = Enumerable.Range(0, 150).Select(_ => new TcpClient("127.0.0.1", new Uri(address).Port)).ToList();
        Assert.True(silent[^1].Client.Poll(WaitTimeout, SelectMode.SelectRead));

        await ReadUntilAsync(clients[^1], "welcome");
        await clients[0].SendAsync("{\"type\":\"hello\"}"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, default);
        await ReadUntilAsync(clients[^1], "hello");
        Assert.Equal(WebSocketState.Open, clients[^1].State);
        silent.ForEach(connection => connection.Dispose());
        clients.ForEach(client => client.Dispose());
        Signal(relay, "TERM");
        Assert.Equal(0, await relay.ExitAsync());
        Assert.Contains("ulimit -n", relay.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_relay_that_reaches_no_peer_should_never_be_ready_and_report_that_it_is_alone()
    {
        var (listen, admin) = ($"127.0.0.1:{Ports.Free()}", $"127.0.0.1:{Ports.Free()}");
        using var relay = NodeProcess.Start("relay", "--open", "--listen", listen, "--admin", admin, "--join", $"127.0.0.1:{Ports.Free()}");
        using var http = new HttpClient();
        var tried = relay.ShowsAsync("not joined yet: ");
        while (await Task.WhenAny(tried, Task.Delay(10)) != tried)
        {
            try
            {
                Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync($"http://{listen}/ready")).StatusCode);
            }
            catch (HttpRequestException)
            {
                // The port is not open yet.
            }
        }

        await tried;
        var status = new CapturedText();
        await HyperTokenCommandLine.RunAsync(["status", admin], status, status);
        Assert.StartsWith("1 peer, alone. It has ", status.ToString());
    }

    [Fact]
    public async Task A_relay_that_has_joined_should_not_say_otherwise_because_another_address_fails()
    {
        using var first = NodeProcess.Start("relay", "--open", "--listen", "127.0.0.1:0", "--json");
        await first.ShowsAsync("\"event\":\"ready\"");
        var gone = $"ws://127.0.0.1:{Ports.Free()}";
        using var second = NodeProcess.Start(
            "relay", "--open", "--listen", "127.0.0.1:0", "--join", first.Events[0].GetProperty("address").GetString()!, "--join", gone);

        await second.ShowsAsync($"joined, but: {gone}");
        Assert.DoesNotContain("not joined yet", second.Output.Split("joined through")[1]);
    }

    [Fact]
    public async Task A_relay_with_TLS_should_tell_others_the_name_of_its_certificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var file = new TemporaryFile($"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}");
        using var relay = NodeProcess.Start("relay", "--listen", "127.0.0.1:0", "--certificate", file.Path, "--json");
        await relay.ShowsAsync("\"event\":\"ready\"");

        Assert.StartsWith("wss://localhost:", relay.Events[0].GetProperty("address").GetString());
    }

    [Fact]
    public async Task Clients_that_send_long_messages_at_once_should_not_use_up_the_memory()
    {
        // Sixty half messages would take 480 MiB.
        var limits = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "0x8000000", ["DOTNET_gcServer"] = "0" };
        using var relay = NodeProcess.StartWith(limits, "relay", "--listen", "127.0.0.1:0", "--json");
        await relay.ShowsAsync("\"event\":\"ready\"");
        var address = relay.Events[0].GetProperty("clients").GetString()!;
        var half = new byte[8 << 20];
        var clients = new List<ClientWebSocket>();
        while (clients.Count < 60)
            clients.Add(await ConnectAsync(address));

        foreach (var client in clients)
        {
            try
            {
                await client.SendAsync(half, WebSocketMessageType.Text, endOfMessage: false, default).WaitAsync(WaitTimeout);
            }
            catch (WebSocketException)
            {
                // The relay has closed the connection meanwhile.
            }
        }

        await ReadUntilAsync(clients[^1], "");
        Assert.Equal(1013, (int?)clients[^1].CloseStatus);
        clients.ForEach(client => client.Dispose());
        await ServesAgainAsync(address);
    }

    [Fact]
    public async Task A_limit_of_the_command_line_should_hold_although_the_file_turns_limits_off()
    {
        using var file = new TemporaryFile("hypertoken.relay.rate-limit.on-exceeded = off");
        using var relay = NodeProcess.Start("relay", "--listen", "127.0.0.1:0", "--json", "--config", file.Path, "--rate-limit", "1");
        await relay.ShowsAsync("\"event\":\"ready\"");
        using var client = await ConnectAsync(relay.Events[0].GetProperty("clients").GetString()!);
        for (var i = 0; i < 3; i++)
            await client.SendAsync("{\"type\":\"hello\"}"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, default);

        await ReadUntilAsync(client, "");
        Assert.Equal(WebSocketCloseStatus.PolicyViolation, client.CloseStatus);
    }

    [Fact]
    public async Task An_unusable_certificate_should_be_reported_in_one_line()
    {
        using var relay = await NodeProcess.RunAsync([], "relay", "--listen", "127.0.0.1:0", "--certificate", "none.pem");
        Assert.Equal(2, relay.ExitCode);
        Assert.StartsWith(
            "hypertoken: --certificate none.pem cannot be used: ",
            Assert.Single(relay.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries)));
    }

    /// <summary>Waits until the relay lets in another client. While it has little memory left, it refuses newcomers.</summary>
    private static async Task ServesAgainAsync(string address)
    {
        for (var deadline = DateTime.UtcNow + WaitTimeout; ;)
        {
            try
            {
                using var next = await ConnectAsync(address);
                await ReadUntilAsync(next, "welcome");
                return;
            }
            catch (WebSocketException full) when (full.Message.Contains("'503'", StringComparison.Ordinal) && DateTime.UtcNow < deadline)
            {
                await Task.Delay(100);
            }
        }
    }

    private static async Task<ClientWebSocket> ConnectAsync(string address)
    {
        var client = new ClientWebSocket();
        await client.ConnectAsync(new Uri(address), default).WaitAsync(WaitTimeout);
        return client;
    }

    /// <summary>Reads messages until one contains a text, or the relay closes.</summary>
    private static async Task ReadUntilAsync(ClientWebSocket client, string text)
    {
        var buffer = new byte[4096];
        while (true)
        {
            var received = await client.ReceiveAsync(buffer, default).WaitAsync(WaitTimeout);
            if (received.MessageType == WebSocketMessageType.Close
                || (text != "" && Encoding.UTF8.GetString(buffer, 0, received.Count).Contains(text, StringComparison.Ordinal)))
                return;
        }
    }

    private static void Signal(NodeProcess node, string signal)
    {
        using var kill = Process.Start("kill", [$"-{signal}", $"{node.Id}"]);
        kill.WaitForExit();
    }
}
