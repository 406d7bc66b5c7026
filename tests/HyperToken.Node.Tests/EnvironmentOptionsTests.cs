namespace HyperToken.Node.Tests;

public sealed class EnvironmentOptionsTests
{
    [Fact]
    public async Task Variables_should_give_the_options_that_the_command_line_leaves_out()
    {
        using var secret = new TemporaryFile("short");
        var environment = new Dictionary<string, string>
        {
            ["HYPERTOKEN_JOIN"] = $"127.0.0.1:{Ports.Free()}",
            ["HYPERTOKEN_SECRET_FILE"] = secret.Path,
            ["HYPERTOKEN_LISTEN"] = "127.0.0.1:0",
            ["HYPERTOKEN_LOG_LEVEL"] = "loud",
        };
        using var peer = NodeProcess.StartWith(environment, "peer", "--leaf", "--log-level", "off");

        Assert.Equal(2, await peer.ExitAsync());
        Assert.StartsWith($"hypertoken: --secret-file {secret.Path} is not a good secret", peer.Error);
        Assert.Contains("Variables in use: HYPERTOKEN_JOIN, HYPERTOKEN_SECRET_FILE.", peer.Error);
    }

    [Fact]
    public async Task A_peer_should_start_and_warn_of_variables_that_it_cannot_use()
    {
        var environment = new Dictionary<string, string>
        {
            ["HYPERTOKEN_ADMIN"] = "true",
            ["HYPERTOKEN_ADMIN_TOKEN_FILE"] = "token",
            ["HYPERTOKEN_CLAIMS"] = "claims.db",
            ["HYPERTOKEN_SAVE_LIMIT"] = "1GB",
        };
        using var peer = NodeProcess.StartWith(environment, "peer", "--listen", "127.0.0.1:0", "--json");

        await peer.ShowsAsync("ready");
        foreach (var name in environment.Keys)
            await peer.LogsAsync($"{name} has no effect: ");
    }

    [Fact]
    public async Task Variables_that_need_each_other_should_both_be_used()
    {
        using var token = new TemporaryFile("short");
        var environment =
            new Dictionary<string, string> { ["HYPERTOKEN_ADMIN"] = "0.0.0.0:0", ["HYPERTOKEN_ADMIN_TOKEN_FILE"] = token.Path };
        using var peer = NodeProcess.StartWith(environment, "peer", "--listen", "127.0.0.1:0");

        Assert.Equal(2, await peer.ExitAsync());
        Assert.Contains("Variables in use: HYPERTOKEN_ADMIN, HYPERTOKEN_ADMIN_TOKEN_FILE.", peer.Error);
    }

    [Fact]
    public async Task Settings_without_effect_should_cause_warnings_but_not_stop_the_command()
    {
        using var settings = new TemporaryFile("hypertoken.kademlia.k = ${HYPERTOKEN_BUCKET}\nOur settings\nakka.loglevel = ERROR");
        var environment = new Dictionary<string, string>
        {
            ["HYPERTOKEN_JSON"] = "1",
            ["HYPERTOKEN_STRATEGY"] = "best",
            ["HYPERTOKEN_SECRET"] = "s3cret",
            ["HYPERTOKEN_PORT"] = "4100",
            ["HYPERTOKEN_BUCKET"] = "8",
            ["HYPERTOKEN_NAME"] = "of the peer in this container",
            ["HYPERTOKEN_SERVICE_HOST"] = "127.0.0.1",
            ["HYPERTOKEN_RELAY_SERVICE_PORT_HTTP"] = "3000",
            ["HYPERTOKEN_RELAY_PORT"] = "tcp://127.0.0.1:3000",
            ["HYPERTOKEN_PORT_3000_TCP_PROTO"] = "tcp",
        };
        using var up = NodeProcess.StartWith(environment, "up", "--peers", "1", "--ttl", "3", "--config", settings.Path);
        up.Input.Close();

        Assert.Equal(0, await up.ExitAsync());
        Assert.Collection(
            up.ErrorLines,
            line => Assert.StartsWith("hypertoken: HYPERTOKEN_STRATEGY has no effect: --strategy is 'best'; allowed: ", line),
            line => Assert.StartsWith("hypertoken: HYPERTOKEN_PORT has no effect: ", line),
            line => Assert.StartsWith("hypertoken: HYPERTOKEN_SECRET has no effect: ", line),
            line => Assert.Contains("line 2 has no value", line),
            line => Assert.StartsWith("hypertoken: --ttl changes nothing here: ", line));
        Assert.DoesNotContain("s3cret", up.Error);
        Assert.StartsWith("{\"event\":\"ready\"", up.Output);
    }
}
