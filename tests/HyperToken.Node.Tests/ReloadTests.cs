using System.Net.WebSockets;
using System.Security.Cryptography;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace HyperToken.Node.Tests;

/// <summary>The verb <c>reload</c>, with processes that reach each other over sockets.</summary>
[Trait("Category", "Slow")]
public sealed class ReloadTests
{
    private const string Old = "the-old-secret-0123456789", New = "the-new-secret-0123456789";

    [UnixFact]
    public async Task A_secret_should_change_in_three_steps_and_shut_out_a_linked_peer_that_has_only_the_old_one()
    {
        using var secret = new TemporaryFile(Old);
        using var first = await RunningNode.StartAsync("peer", "--secret-file", secret.Path, "--name", "first");
        using var second = await RunningNode.StartAsync("peer", "--secret-file", secret.Path, "--name", "second", "--join", first.Address);
        using var leaked = await RunningNode.StartAsync("peer", "--secret-file", secret.Path, "--name", "leaked", "--join", first.Address);
        await first.StatusShowsAsync("3 peers, in one piece");

        await StepAsync($"{Old}\r\n{New}\r\n");
        Assert.Matches(@"secrets (\w{8}), \w{8}: first, second\s+secrets \1: leaked", await first.StatusShowsAsync(": first, second"));
        await StepAsync($"{New}\n{Old}");
        await StepAsync(New);
        await leaked.Process.ShowsAsync("do not have the same secret");
        await first.StatusShowsAsync("2 peers, ");
        await first.StatusShowsAsync("which uses another network secret");
        await second.Process.Input.WriteLineAsync("only for members");
        await first.Process.ShowsAsync("only for members");
        Assert.DoesNotContain("only for members", leaked.Process.Output);

        await second.Process.SignalAsync("TERM");
        Assert.DoesNotContain("missing: second", await first.StatusShowsAsync("left: second"));

        async Task StepAsync(string lines)
        {
            await File.WriteAllTextAsync(secret.Path, lines);
            foreach (var peer in (RunningNode[])[first, second])
                Assert.Equal("reloaded: hypertoken.network-secret", await peer.AskAsync("reload"));
        }
    }

    [Fact]
    public async Task A_relay_should_take_new_tokens_limits_and_log_levels_and_keep_its_clients()
    {
        using var token = new TemporaryFile(Old);
        using var config = new TemporaryFile("akka.loglevel = warning");
        using var relay = await RunningNode.StartAsync("relay", "--client-token-file", token.Path, "--config", config.Path);
        using var early = await ConnectAsync(Old);
        await Assert.ThrowsAsync<WebSocketException>(() => ConnectAsync(New));

        await File.WriteAllTextAsync(token.Path, $"{New}\n{Old}");
        await File.WriteAllTextAsync(config.Path, "hypertoken.relay.max-clients = many");
        Assert.Contains("nothing has changed, because hypertoken.relay.max-clients", await relay.AskAsync("reload"));
        await Assert.ThrowsAsync<WebSocketException>(() => ConnectAsync(New));
        await relay.Process.ShowsAsync("A client is refused with 401");
        Assert.DoesNotMatch("\"level\":\"(debug|info|error)", relay.Process.Output);

        await File.WriteAllTextAsync(config.Path, "akka.loglevel = debug, hypertoken { relay.max-clients = 3, kademlia.k = 8 }");
        Assert.Equal(
            [
                "reloaded: akka.loglevel, hypertoken.relay.client-token, hypertoken.relay.max-clients",
                "needs a restart: hypertoken.kademlia.k",
            ],
            (await relay.AskAsync("reload")).Split('\n'));
        using var withNew = await ConnectAsync(New);
        using var withOld = await ConnectAsync(Old);
        Assert.Contains("503", (await Assert.ThrowsAsync<WebSocketException>(() => ConnectAsync(New))).Message);

        await early.SendAsync("""{"type":"hello"}"""u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, default);
        await relay.StatusShowsAsync(" 16 B ", "--clients");
        Assert.StartsWith("3 clients, the busiest first", await relay.AskAsync("status", "--clients"));
        withOld.Abort();
        await relay.Process.ShowsAsync("\"level\":\"debug\",");
        Assert.Equal("", relay.Process.Error);

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.Equal(405, (int)(await http.GetAsync(new Uri($"{relay.Admin}admin/reload"))).StatusCode);

        async Task<ClientWebSocket> ConnectAsync(string brought)
        {
            var client = new ClientWebSocket { Options = { Proxy = null } };
            await client.ConnectAsync(new Uri($"{relay.Ready.GetProperty("clients")}?token={brought}"), default);
            await client.ReceiveAsync(new byte[4096], default);
            return client;
        }
    }

    [Fact]
    public async Task A_relay_should_refuse_files_that_would_let_strangers_in()
    {
        using var secret = new TemporaryFile(Old);
        using var config = new TemporaryFile($"hypertoken.relay.client-token = {Old}");
        using var relay = await RunningNode.StartAsync("relay", "--secret-file", secret.Path, "--config", config.Path);
        (TemporaryFile File, string Content, string Reason)[] changes =
        [
            (config, "", "is empty"),
            (config, "akka.loglevel = info", "no longer check tokens"),
            (config, $"hypertoken.relay.client-token = '{Old}'", "may be misread"),
            (config, $"hypertoken.relay.client-token = \"{Old}, {New}\"", "commas between its secrets"),
            (secret, $"{New}\n#{Old}", "looks like a comment"),
        ];

        foreach (var (file, content, reason) in changes)
        {
            var before = await File.ReadAllTextAsync(file.Path);
            await File.WriteAllTextAsync(file.Path, content);
            Assert.Matches($"nothing has changed, because .*{reason}", await relay.AskAsync("reload"));
            await File.WriteAllTextAsync(file.Path, before);
        }
    }

    [Fact]
    public async Task A_relay_should_keep_checking_a_token_that_a_reload_has_brought()
    {
        using var config = new TemporaryFile("akka.loglevel = info");
        using var relay = await RunningNode.StartAsync("relay", "--config", config.Path);
        await File.WriteAllTextAsync(config.Path, $"akka.loglevel = info, hypertoken.relay.client-token = {Old}");
        Assert.Equal("reloaded: hypertoken.relay.client-token", await relay.AskAsync("reload"));

        await File.WriteAllTextAsync(config.Path, "akka.loglevel = info");

        Assert.Contains("no longer check tokens", await relay.AskAsync("reload"));
    }

    [Fact]
    public async Task A_relay_should_take_a_new_key_for_jwts_and_check_their_issuer_and_audience()
    {
        using RSA first = RSA.Create(2048), second = RSA.Create(2048);
        using var keys = new TemporaryFile(first.ExportSubjectPublicKeyInfoPem());
        using var relay = await RunningNode.StartAsync(
            "relay", "--jwt-key-file", keys.Path, "--jwt-issuer", "app", "--jwt-audience", "rooms");
        Assert.Equal((true, false), (await AcceptsAsync(first), await AcceptsAsync(second)));
        Assert.Equal((false, false), (await AcceptsAsync(first, issuer: "other"), await AcceptsAsync(first, audience: "other")));

        await File.WriteAllTextAsync(keys.Path, second.ExportSubjectPublicKeyInfoPem()[..^30]);
        Assert.Contains("nothing has changed, because --jwt-key-file", await relay.AskAsync("reload"));
        Assert.True(await AcceptsAsync(first));

        await File.WriteAllTextAsync(keys.Path, second.ExportSubjectPublicKeyInfoPem());
        Assert.Equal("reloaded: --jwt-key-file", await relay.AskAsync("reload"));
        Assert.Equal("reloaded: no setting in effect has changed", await relay.AskAsync("reload"));
        Assert.Equal((false, true), (await AcceptsAsync(first), await AcceptsAsync(second)));

        async Task<bool> AcceptsAsync(RSA key, string issuer = "app", string audience = "rooms")
        {
            var signer = new SigningCredentials(new RsaSecurityKey(key), SecurityAlgorithms.RsaSha256);
            var token = new JsonWebTokenHandler().CreateToken(
                new SecurityTokenDescriptor { Issuer = issuer, Audience = audience, SigningCredentials = signer });
            using var client = new ClientWebSocket { Options = { Proxy = null } };
            var connecting = client.ConnectAsync(new Uri($"{relay.Ready.GetProperty("clients")}?token={token}"), default);
            return await Record.ExceptionAsync(() => connecting) is null;
        }
    }
}
