using System.Text.Json;

namespace HyperToken.Node.Tests;

/// <summary>The verbs <c>ask</c> and <c>answer</c>, which meet as two leaves, and what scripts can tell from the exit codes.</summary>
[Collection("networks")]
public sealed class RequestVerbTests
{
    [Fact]
    public async Task A_request_should_be_printed_and_answered_or_fail_with_its_cause()
    {
        using var config = new TemporaryFile(LongTimeouts.Handshake);
        using var server = await RunningNode.StartAsync("peer", "--config", config.Path);
        string[] joinServer = ["--join", server.Address, "--config", config.Path];
        using var answering = NodeProcess.Start(["answer", "echo", "--count", "2", "--json", .. joinServer]);
        await answering.ShowsAsync("\"event\":\"answering\"");
        var id = answering.Events.First().GetProperty("id").GetString()!;

        var noHandler = await AskAsync(id, "other");
        var noRoute = await AskAsync(new string('a', 64), "echo");
        var text = await AskAsync(id, "echo", "two\nlines");
        var json = await AskAsync(id, "echo", "last", "--json");

        Assert.Equal((4, true), (noHandler.ExitCode, noHandler.Error.Contains("no handler", StringComparison.Ordinal)));
        Assert.Equal((4, true), (noRoute.ExitCode, noRoute.Error.Contains("No route", StringComparison.Ordinal)));
        Assert.Equal((0, "two\nlines\n"), (text.ExitCode, text.Output));
        Assert.Equal((0, "last"), (json.ExitCode, JsonElement.Parse(json.Output).GetProperty("text").GetString()));
        await answering.ShowsAsync("\"text\":\"last\"");

        Task<(int ExitCode, string Output, string Error)> AskAsync(params string[] arguments) =>
            Verb.RunAsync(["ask", .. arguments, .. joinServer]);
    }

    [Fact]
    public async Task Wrong_usage_should_be_explained()
    {
        Assert.Contains("PEER is 'ben'", await Verb.RefusalOfAsync("ask", "ben", "ping"));
        Assert.Contains("TYPE is too long", await Verb.RefusalOfAsync("answer", new string('x', 257)));
    }
}
