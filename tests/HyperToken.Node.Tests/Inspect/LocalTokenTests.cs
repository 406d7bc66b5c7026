using System.Net;
using System.Net.Http.Headers;

namespace HyperToken.Node.Tests.Inspect;

/// <summary>The token that an admin endpoint makes for itself if none is configured.</summary>
public sealed class LocalTokenTests
{
    [Fact]
    public async Task Only_changes_payloads_and_the_codes_of_rooms_should_need_it()
    {
        using var relay = await RunningNode.StartAsync("relay");
        string[] changes =
        [
            "drain", "ban", "reload", "remove-user", "erase-room",
            "subscriptions/retry", "subscriptions/skip", "subscriptions/rewind", "subscriptions/delete", "subscriptions/purge",
        ];
        string[] contents = ["subscriptions/show", "subscriptions/failed", "relay/clients", "relay/%20clients"];
        string[] drawings = ["metrics", "admin", "admin/view", "admin/network", "admin/trace", "admin/relay", "admin/subscriptions/list"];

        foreach (var change in changes)
            Assert.Equal(HttpStatusCode.Unauthorized, await StatusOfAsync(relay, HttpMethod.Post, $"admin/{change}"));
        foreach (var content in contents)
            Assert.Equal(HttpStatusCode.Unauthorized, await StatusOfAsync(relay, HttpMethod.Get, $"admin/{content}"));
        foreach (var drawing in drawings)
            Assert.Equal(HttpStatusCode.OK, await StatusOfAsync(relay, HttpMethod.Get, drawing));
    }

    [Fact]
    public async Task Each_process_should_accept_only_its_own()
    {
        using var first = await RunningNode.StartAsync("peer");
        using var second = await RunningNode.StartAsync("peer");

        var token = await first.AskAsync("admin-token");

        Assert.Equal(HttpStatusCode.OK, await StatusOfAsync(first, HttpMethod.Post, "admin/reload", token));
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusOfAsync(second, HttpMethod.Post, "admin/reload", token));
    }

    [Fact]
    public async Task A_command_should_find_it_at_localhost_and_beside_the_token_of_another_process()
    {
        using var peer = await RunningNode.StartAsync("peer");

        var run = await Verb.RunAsync("reload", $"localhost:{new Uri(peer.Admin).Port}", "--token", "the-token-of-another-process");

        Assert.Equal((ExitCode.Success, ""), (run.ExitCode, run.Error));
    }

    [Fact]
    public async Task A_process_that_has_crashed_should_leave_none_for_the_next_owner_of_its_port()
    {
        string admin;
        using (var peer = await RunningNode.StartAsync("peer"))
        {
            admin = peer.Admin;
            Assert.Equal(ExitCode.Success, (await Verb.RunAsync("admin-token", admin)).ExitCode);
        }

        var run = await Verb.RunAsync("admin-token", admin);

        Assert.Equal((ExitCode.Failure, ""), (run.ExitCode, run.Output));
    }

    [Fact]
    public async Task The_drawing_of_up_should_have_the_text_of_a_line_only_with_it()
    {
        using var up = NodeProcess.Start("up", "--peers", "3", "--admin", "127.0.0.1:0", "--json");
        await up.ShowsAsync("\"event\":\"ready\"");
        var node = new RunningNode(up, up.Events.First(each => each.GetProperty("event").GetString() == "ready"));
        await up.Input.WriteLineAsync("my password");

        await Poll.UntilAsync(async () => (await node.AskAsync("inspect", "overlay", "--json")).Contains("my password"), "it is drawn");

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var drawing = await http.GetStringAsync($"{node.Admin}admin/overlay");
        Assert.Contains("\"hops\"", drawing);
        Assert.DoesNotContain("my password", drawing);
    }

    private static async Task<HttpStatusCode> StatusOfAsync(RunningNode node, HttpMethod method, string path, string? token = null)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(method, $"{node.Admin}{path}");
        request.Headers.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);
        using var response = await http.SendAsync(request);
        return response.StatusCode;
    }
}
