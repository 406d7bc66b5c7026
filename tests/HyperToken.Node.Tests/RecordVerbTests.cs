using System.Text.Json;
using HyperToken.Node.Tests.Simulate;

namespace HyperToken.Node.Tests;

/// <summary>The verbs <c>put</c> and <c>get</c>, which join as leaves, and what scripts can tell from their exit codes.</summary>
[Collection("networks")]
public sealed class RecordVerbTests : IDisposable
{
    private static readonly string Nobody = new('a', 64);

    private readonly TemporaryFolder _folder = new();
    private readonly TemporaryFile _config = new(LongTimeouts.Sockets);

    private string KeyFile => $"--key-file={Path.Combine(_folder.Path, "alice.key")}";

    [Fact]
    public async Task The_newest_value_should_outlive_its_command_and_a_restart_of_its_keeper()
    {
        string[] files = ["--key", Path.Combine(_folder.Path, "keeper.key"), "--claims", Path.Combine(_folder.Path, "claims.db")];
        string author;
        using (var keeper = await RunningNode.StartAsync(["peer", .. files]))
        {
            var first = await AskAsync(keeper, "put", "status", "away", KeyFile);
            author = first.Json.GetProperty("author").GetString()!;
            Assert.Equal(0, (await AskAsync(keeper, "put", "status", "playing", KeyFile, "--until", "2h")).ExitCode);
        }

        using var restarted = await RunningNode.StartAsync(["peer", .. files]);
        var found = await AskAsync(restarted, "get", author, "status");
        var absent = await AskAsync(restarted, "get", author, "Status");
        var text = await Verb.RunAsync("get", author, "status", "--join", restarted.Address, "--config", _config.Path);

        Assert.Equal((0, "playing"), (found.ExitCode, found.Json.GetProperty("value").GetString()));
        Assert.Equal(
            "event author record verdict value version until time", string.Join(' ', found.Json.EnumerateObject().Select(one => one.Name)));
        Assert.Equal((4, "absent"), (absent.ExitCode, absent.Json.GetProperty("verdict").GetString()));
        Assert.Matches($"^get status: \"playing\", until .*Z, by {author}\n$", text.Output);
    }

    [Fact]
    public async Task Without_a_keeper_with_a_file_a_put_should_be_refused_and_a_get_be_undecided()
    {
        using var keeper = await RunningNode.StartAsync("peer");

        var put = await Verb.RunAsync("put", "status", "away", KeyFile, "--join", keeper.Address, "--config", _config.Path);
        var get = await AskAsync(keeper, "get", Nobody, "status");

        Assert.Equal(4, put.ExitCode);
        Assert.StartsWith("hypertoken: the record was not put. No keeper stores claims in a file", put.Error);
        Assert.Equal((5, "undecided"), (get.ExitCode, get.Json.GetProperty("verdict").GetString()));
    }

    [Fact]
    public async Task Wrong_usage_should_be_explained()
    {
        const string Join = "--join=127.0.0.1:1";

        Assert.Contains("put needs --key-file FILE", await Verb.RefusalOfAsync("put", "status", "away", Join));
        Assert.Contains("NAME is empty or too long", await Verb.RefusalOfAsync("put", "", "away", KeyFile, Join));
        Assert.Contains("VALUE has 4097 bytes", await Verb.RefusalOfAsync("put", "status", new string('x', 4097), KeyFile, Join));
        Assert.Contains("AUTHOR is 'alice'", await Verb.RefusalOfAsync("get", "alice", "status", Join));
        Assert.Contains("NAME is not UTF-8", await Verb.RefusalOfAsync("get", Nobody, "st\uFFFDtus", Join));
    }

    public void Dispose()
    {
        _config.Dispose();
        _folder.Dispose();
    }

    private async Task<(int ExitCode, JsonElement Json)> AskAsync(RunningNode keeper, params string[] arguments)
    {
        var (exitCode, output, _) = await Verb.RunAsync([.. arguments, "--join", keeper.Address, "--config", _config.Path, "--json"]);
        return (exitCode, JsonElement.Parse(output));
    }
}
