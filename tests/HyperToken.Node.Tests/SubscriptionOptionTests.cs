using System.Text.Json;
using HyperToken.Node.Tests.Simulate;

namespace HyperToken.Node.Tests;

/// <summary><c>peer</c> with <c>--subscription</c> and <c>--message-log</c>.</summary>
public sealed class SubscriptionOptionTests : IDisposable
{
    private static readonly string[] Peer = ["peer", "--listen", "127.0.0.1:0", "--json"];
    private readonly TemporaryFolder _folder = new();

    [LinuxFact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public async Task A_peer_should_print_what_it_has_missed_and_nothing_twice()
    {
        using var publisher = NodeProcess.Start([.. Peer, "--admin", "127.0.0.1:0"]);
        await publisher.ShowsAsync("ready");
        string[] subscriber =
        [
            .. Peer, "--join", Ready(publisher, "address"), "--name", "shop", "--message-log", Path.Combine(_folder.Path, "log.db"),
            "--subscription", "billing",
        ];

        await publisher.Input.WriteLineAsync("before");
        using (var late = NodeProcess.Start([.. subscriber, "--since", "all"]))
        {
            await late.ShowsAsync("subscribed");
            await late.LogsAsync("Subscription 'billing' has no earlier cursor, and begins anew. That is normal at its first start");
            await late.Input.WriteLineAsync("own");
            await publisher.ShowsAsync("own");
            await publisher.Input.WriteLineAsync("live");
            Assert.Equal([("before", false), ("live", false)], await StopAfterAsync(late, "live"));
            Assert.DoesNotContain("--since has no effect", late.Output);
        }

        await publisher.Input.WriteLineAsync("meanwhile");
        using (var unwritable = NodeProcess.StartInShell("exec \"$@\" > /dev/full", subscriber))
        {
            await unwritable.LogsAsync("Subscription 'billing' waits, because standard output cannot be written");
            using var status = NodeProcess.Start("status", Ready(publisher, "admin"), "--watch", "1");
            await status.ShowsAsync("\nbilling ");
            await status.ShowsAsync("billing on shop began without an earlier cursor, as is normal at a first start");
            Assert.Matches(@"(?m)^billing +– +shop +\w+ +[1-9]", status.Output);
            await unwritable.SignalAsync("TERM");
            await unwritable.ExitAsync();
        }

        await publisher.Input.WriteLineAsync("last");
        using var back = NodeProcess.Start([.. subscriber, "--since", "all"]);
        await back.ShowsAsync("hypertoken subscriptions rewind billing TIME");
        Assert.Equal([("meanwhile", true), ("last", false)], await StopAfterAsync(back, "last"));
    }

    [LinuxFact]
    [Trait("Category", "Slow")]
    public async Task Output_that_nobody_reads_should_be_a_trouble()
    {
        var config = Path.Combine(_folder.Path, "peer.conf");
        await File.WriteAllTextAsync(config, "hypertoken.log.confirm-timeout = 500 ms");
        using var publisher = NodeProcess.Start([.. Peer, "--admin", "127.0.0.1:0"]);
        await publisher.ShowsAsync("ready");
        await publisher.Input.WriteLineAsync(new string('x', 2 << 20));

        using var blocked = NodeProcess.StartInShell(
            $"mkfifo '{_folder.Path}/pipe' && exec \"$@\" 1<> '{_folder.Path}/pipe'",
            [.. Peer, "--join", Ready(publisher, "address"), "--config", config, "--subscription", "billing", "--since", "all"]);
        using var status = NodeProcess.Start("status", Ready(publisher, "admin"), "--watch", "1");

        await status.ShowsAsync("Nobody reads its standard output.");
        Assert.Contains("Subscription 'billing' has been stuck at message", status.Output);
        await Poll.UntilAsync(() => status.Output.Contains(" stuck  ", StringComparison.Ordinal), "the table says so too");
    }

    [Theory]
    [InlineData("--since needs --subscription", "--since", "10m")]
    [InlineData("--since is 'soon'; allowed: all, an age", "--subscription", "billing", "--since", "soon")]
    [InlineData("--subscription is ''", "--subscription", "")]
    [InlineData("--message-log is ''", "--message-log", "")]
    public async Task Wrong_options_should_be_refused(string refusal, params string[] options) =>
        Assert.Contains(refusal, await Verb.RefusalOfAsync([.. Peer, .. options]));

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_file_that_cannot_be_used_should_be_one_line_and_wrong_usage()
    {
        using var peer = await NodeProcess.RunAsync([], [.. Peer, "--message-log", _folder.Path]);

        Assert.Equal(ExitCode.Usage, peer.ExitCode);
        Assert.Contains("it is a folder", Assert.Single(peer.ErrorLines));
    }

    public void Dispose() => _folder.Dispose();

    private static string Ready(NodeProcess node, string field) => Of(node, "ready").Single().GetProperty(field).GetString()!;

    private static IEnumerable<JsonElement> Of(NodeProcess node, string name) =>
        node.Events.Where(notification => notification.GetProperty("event").GetString() == name);

    private static async Task<(string, bool)[]> StopAfterAsync(NodeProcess node, string text)
    {
        await node.ShowsAsync($"\"text\":\"{text}\"");
        await node.SignalAsync("TERM");
        Assert.Equal(ExitCode.Success, await node.ExitAsync());
        return [.. Of(node, "message").Select(message =>
            (message.GetProperty("text").GetString()!, message.GetProperty("mayBeRepeated").GetBoolean()))];
    }
}
