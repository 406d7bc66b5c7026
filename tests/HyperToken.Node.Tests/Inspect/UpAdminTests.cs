using System.Text.Json;
using HyperToken.Node.Status;
using HyperToken.Overlay.Identity;

namespace HyperToken.Node.Tests.Inspect;

/// <summary>Two processes: one runs a network, and the other inspects it.</summary>
[Trait("Category", "Slow")]
public sealed class UpAdminTests
{
    private const string Token = "correct-horse-battery";

    [Fact]
    public async Task A_run_can_be_looked_into_at_any_of_its_peers()
    {
        using var up = NodeProcess.Start("up", "--json", "--peers", "10", "--seed", "1", "--admin", "127.0.0.1:0");
        await up.ShowsAsync("\"ready\"");
        var address = up.Events[0].GetProperty("admin").GetString()!;

        Assert.Equal(PeerId.Derive(1, 0).ToString(), (await InspectAsync(address, "peer")).GetProperty("id").GetString());
        Assert.Equal(PeerId.Derive(1, 3).ToString(), (await InspectAsync(address, "table", "3")).GetProperty("id").GetString());
        Assert.Equal(
            PeerId.Derive(1, 4).ToString(),
            (await InspectAsync(address, "links", PeerId.Derive(1, 4).ToString()[..12])).GetProperty("id").GetString());
        Assert.Equal(10, (await InspectAsync(address, "peers")).GetProperty("peers").GetArrayLength());
        Assert.True((await InspectAsync(address, "lookup", PeerId.Derive(1, 5).ToString())).GetProperty("found").GetBoolean());
        using var unknown = await NodeProcess.RunAsync([], "inspect", address, "table", "99");
        Assert.Equal(1, unknown.ExitCode);
        Assert.Contains("no live peer has the number 99", unknown.Error);

        using var http = new HttpClient();
        Assert.Contains(
            $"hypertoken_link_open{{hypertoken_peer_id=\"{PeerId.Derive(1, 0).ShortId}\"}} ",
            await http.GetStringAsync(new Uri($"{address}metrics")));

        // The first peer is among the dead.
        await up.Input.WriteLineAsync("/kill 90%");
        await up.ShowsAsync("\"event\":\"kill\"");
        Assert.NotEqual(PeerId.Derive(1, 0).ToString(), (await InspectAsync(address, "peer")).GetProperty("id").GetString());
        Assert.False((await InspectAsync(address, "lookup", PeerId.Derive(1, 0).ToString())).GetProperty("found").GetBoolean());
        up.Input.Close();
        Assert.Equal(0, await up.ExitAsync());
        using var gone = await NodeProcess.RunAsync([], "inspect", address, "peer");
        Assert.Equal(1, gone.ExitCode);
    }

    [Fact]
    public async Task All_peers_of_a_larger_run_should_answer_if_topics_is_its_first_query()
    {
        using var up = NodeProcess.Start("up", "--json", "--peers", "60", "--seed", "1", "--admin", "127.0.0.1:0");
        await up.ShowsAsync("\"ready\"");

        var topics = await InspectAsync(up.Events[0].GetProperty("admin").GetString()!, "topics");

        Assert.Empty(topics.GetProperty("silentNodes").EnumerateArray());
    }

    [Fact]
    public async Task A_run_answers_status_and_trace_and_its_peers_do_not_call_themselves_supernodes()
    {
        using var config = new TemporaryFile("hypertoken.auto.dwell = 1 s");
        using var up = NodeProcess.Start(
            "up", "--json", "--peers", "3", "--strategy", "auto", "--config", config.Path, "--log-level", "info", "--admin", "127.0.0.1:0");
        await up.ShowsAsync("\"ready\"");
        var address = up.Events[0].GetProperty("admin").GetString()!;
        string[] status = [];

        await Poll.UntilAsync(
            async () => (status = [.. StatusText.ForTerminal(await InspectAsync(address, "network"))])[0] == "3 peers, all connected",
            "all peers answer");
        var trace = await Verb.RunAsync("trace", address, "--json");

        Assert.All(status, line => Assert.InRange(line.Length, 0, 100));
        Assert.Equal(3, JsonElement.Parse(trace.Output).GetProperty("hops").GetArrayLength());
        Assert.DoesNotContain("is a Supernode", up.Error);
    }

    [Fact]
    public async Task After_silent_crashes_the_status_counts_no_fewer_peers_than_have_answered()
    {
        using var up = NodeProcess.Start("up", "--json", "--peers", "300", "--seed", "1", "--admin", "127.0.0.1:0");
        await up.ShowsAsync("\"ready\"");
        var address = up.Events[0].GetProperty("admin").GetString()!;
        await up.Input.WriteLineAsync("/kill 10% silently");
        await up.ShowsAsync("\"killed\"");

        var network = await InspectAsync(address, "network");

        Assert.InRange(network.GetProperty("peers").GetInt64(), network.GetProperty("nodes").GetArrayLength(), 300);
        var isCounted = network.GetProperty("isCounted").GetBoolean();
        Assert.Equal(!isCounted, StatusText.Of(network).First().StartsWith("at least ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_token_is_read_from_a_file()
    {
        using var file = new TemporaryFile($"{Token}\n");
        using var up = NodeProcess.Start("up", "--json", "--peers", "2", "--admin", "127.0.0.1:0", "--admin-token-file", file.Path);
        await up.ShowsAsync("\"ready\"");
        var address = up.Events[0].GetProperty("admin").GetString()!;

        using var without = await NodeProcess.RunAsync([], "inspect", address, "peer");
        using var with = await NodeProcess.RunAsync([], "inspect", address, "peer", "--token", Token);

        Assert.Equal((1, 0), (without.ExitCode, with.ExitCode));
        up.Input.Close();
        Assert.Equal(0, await up.ExitAsync());
    }

    [Fact]
    public async Task An_address_that_is_taken_ends_the_run_with_one_line()
    {
        using var up = NodeProcess.Start("up", "--json", "--peers", "2", "--admin", "127.0.0.1:0");
        await up.ShowsAsync("\"ready\"");
        var port = new Uri(up.Events[0].GetProperty("admin").GetString()!).Port;

        using var second = await NodeProcess.RunAsync([], "up", "--json", "--peers", "2", "--admin", $"127.0.0.1:{port}");

        Assert.Equal(2, second.ExitCode);
        Assert.Contains($"--admin: 127.0.0.1:{port} cannot be listened on", Assert.Single(second.ErrorLines));
        up.Input.Close();
        Assert.Equal(0, await up.ExitAsync());
    }

    private static async Task<JsonElement> InspectAsync(string address, params string[] query)
    {
        using var inspect = await NodeProcess.RunAsync([], ["inspect", address, .. query, "--json"]);
        Assert.Equal((0, ""), (inspect.ExitCode, inspect.Error));
        return Assert.Single(inspect.Events);
    }
}
