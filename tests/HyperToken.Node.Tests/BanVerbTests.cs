using System.Text.Json;
using Akka.Actor;
using HyperToken.Inspection;
using HyperToken.Relay.Admin;

namespace HyperToken.Node.Tests;

/// <summary>The verb <c>ban</c>, as an operator sees it.</summary>
[Collection("networks")]
public sealed class BanVerbTests
{
    private static readonly string Stranger = new('c', 64);

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Only_the_asked_process_should_drop_the_lines_of_a_banned_one_until_the_ban_is_undone()
    {
        using var north = await RunningNode.StartAsync("peer", "--name", "north");
        using var noisy = await RunningNode.StartAsync("peer", "--name", "noisy", "--join", north.Address);
        using var third = await RunningNode.StartAsync("peer", "--name", "third", "--join", north.Address);
        await noisy.StatusShowsAsync("3 peers, in one piece");
        await noisy.Process.Input.WriteLineAsync("before the ban");
        await north.Process.ShowsAsync("before the ban");
        var id = noisy.Ready.GetProperty("id").GetString()!;

        Assert.Contains($" bans {id} for 7 d\nOnly this peer shuts", await north.AskAsync("ban", id[..8], "--for", "7d"));
        await noisy.Process.Input.WriteLineAsync("during the ban");
        await third.Process.ShowsAsync("during the ban");
        await UntilOneIsDroppedAsync(north);
        await third.StatusShowsAsync($"{id[..8]}  noisy  north     7 days");
        Assert.Contains(id[..16], await north.AskAsync("inspect", "bans"));

        Assert.Contains($" has ended its ban of {id}\n", await north.AskAsync("ban", id[..8], "--undo"));
        await noisy.Process.Input.WriteLineAsync("after the ban");
        await north.Process.ShowsAsync("after the ban");

        Assert.DoesNotContain("during the ban", north.Process.Output);
        Assert.DoesNotContain("time left", await north.AskAsync("status"));
    }

    [Fact]
    public async Task The_answer_should_say_what_has_changed_and_at_which_peer()
    {
        using var system = ActorSystem.Create("ban");
        var peer = await system.HyperToken().StartPeerAsync();
        await using var server = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0"), peer);
        var asked = $"peer {peer.Id.ShortId}";

        Assert.Equal($"{asked} bans {Stranger} for 1 h", await FirstLineAsync());
        Assert.Equal($"{asked} bans {Stranger} for 5401 s, in place of its earlier ban", await FirstLineAsync("--for", "5400.5s"));
        Assert.Equal(600, JsonElement.Parse(await FirstLineAsync("--for", "10m", "--json")).GetProperty("seconds").GetInt32());
        Assert.Equal($"{asked} has ended its ban of {Stranger}", await FirstLineAsync("--undo"));
        Assert.Equal($"{asked} had no ban of {Stranger}", await FirstLineAsync("--undo"));

        async Task<string> FirstLineAsync(params string[] options)
        {
            var (exitCode, output, error) = await Verb.RunAsync(["ban", $"{server.Address}", Stranger, .. options]);
            Assert.Equal((ExitCode.Success, ""), (exitCode, error));
            return output.Split('\n')[0];
        }
    }

    /// <summary>An earlier release lacks the query, and responds in the same way.</summary>
    [Fact]
    public async Task An_endpoint_without_bans_should_fail_with_one_line()
    {
        using var system = ActorSystem.Create("ban");
        var queries = PeerQueries.Of(await system.HyperToken().StartPeerAsync()).Where(query => query.Name != "bans");
        await using var server = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0"), [.. queries]);

        var (exitCode, output, error) = await Verb.RunAsync("ban", $"{server.Address}", Stranger);

        Assert.Equal((ExitCode.Failure, ""), (exitCode, output));
        Assert.Equal(
            $"hypertoken: {server.Address} cannot ban peers: it does not offer that, or needs an update. "
            + "No other node can ban in its place.\n",
            error);
    }

    [Theory]
    [InlineData("name the peer to ban")]
    [InlineData("PEER is '5e6f7a8'; allowed: a peer's id of 64 hexadecimal digits", "5e6f7a8")]
    [InlineData("PEER is '127.0.0.1:9101'", "127.0.0.1:9101")]
    [InlineData("'5e6f7a8b 1a2b3c4d' is neither PEER nor HOST:PORT PEER", "5e6f7a8b", "1a2b3c4d")]
    [InlineData("--for is '60'; allowed: 1 second to 366 days", "5e6f7a8b", "--for", "60")]
    [InlineData("--for is '500ms'", "5e6f7a8b", "--for", "500ms")]
    [InlineData("--for is '367d'", "5e6f7a8b", "--for", "367d")]
    [InlineData("leave out --for", "5e6f7a8b", "--for", "1h", "--undo")]
    public async Task Wrong_usage_should_be_explained(string refusal, params string[] words) =>
        Assert.Contains(refusal, await Verb.RefusalOfAsync(["ban", .. words]));

    /// <summary>Without this evidence, the line could still be on its way when the ban ends.</summary>
    private static async Task UntilOneIsDroppedAsync(RunningNode node)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await Poll.UntilAsync(
            async () => (await http.GetStringAsync($"{node.Admin}metrics")).Contains("outcome=\"banned\"} 1", StringComparison.Ordinal),
            "the metrics count a banned broadcast");
    }
}
