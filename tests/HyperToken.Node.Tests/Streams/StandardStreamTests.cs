namespace HyperToken.Node.Tests.Streams;

/// <summary>The program with a full disk, a reader that hangs or ends, and a terminal that closes.</summary>
[Trait("Category", "Slow")]
public sealed class StandardStreamTests
{
    /// <summary>Opens descriptor 3 as a full pipe that nobody reads.</summary>
    private const string FullPipe =
        """f=$(mktemp -u); mkfifo "$f"; exec 3<>"$f"; dd if=/dev/zero of="$f" oflag=nonblock 2>/dev/null; rm "$f";""";

    private static readonly string[] Anywhere = ["--listen", "127.0.0.1:0", "--json"];

    [LinuxTheory]
    [InlineData("""exec "$@" 2>/dev/full""")]
    [InlineData($"""{FullPipe} exec "$@" 2>&3""")]
    public async Task A_log_that_cannot_be_written_should_stop_nothing(string script)
    {
        using var relay = NodeProcess.StartInShell(script, ["relay", "--open", .. Anywhere, "--log-level", "debug"]);
        using var peer = await JoinAsync(relay);
        await relay.SignalAsync("TERM");

        await HasLeftAsync(relay);
    }

    [LinuxFact]
    public async Task A_peer_whose_output_is_on_a_full_disk_should_say_so_and_go_on()
    {
        var address = $"127.0.0.1:{Ports.Free()}";
        using var peer = NodeProcess.StartInShell("""exec "$@" >/dev/full""", "peer", "--listen", address);
        await peer.LogsAsync("standard output loses lines: No space left on device");
        using var other = NodeProcess.Start(["peer", .. Anywhere, "--join", address]);
        await other.ShowsAsync("joined");
        await peer.SignalAsync("TERM");

        Assert.Equal(1, await peer.ExitAsync());
    }

    [LinuxFact]
    public async Task An_answer_that_cannot_be_written_should_cost_one_line_and_exit_code_1()
    {
        using var node = NodeProcess.StartInShell("""exec "$@" >/dev/full""", "--version");

        Assert.Equal(1, await node.ExitAsync());
        Assert.Equal("hypertoken: standard output is incomplete: No space left on device.\n", node.Error);
    }

    [LinuxTheory]
    [InlineData("peer --listen 127.0.0.1:0")]
    [InlineData("relay --listen 127.0.0.1:0")]
    [InlineData("up --peers 2")]
    public async Task The_program_should_end_with_its_reader(string command)
    {
        using var node = NodeProcess.StartInShell(""" "$@" --json | head -1; echo "ended with ${PIPESTATUS[0]}" """, command.Split(' '));

        await node.ShowsAsync("ended with 0");
        if (!command.StartsWith("up", StringComparison.Ordinal))
            await node.LogsAsync("stopping, because the program that read standard output has ended");
    }

    [LinuxFact]
    public async Task A_peer_should_leave_in_order_when_its_terminal_closes()
    {
        using var peer = NodeProcess.Start(["peer", .. Anywhere]);
        await peer.ShowsAsync("ready");
        await peer.SignalAsync("HUP");

        await HasLeftAsync(peer);
    }

    [LinuxFact]
    public async Task A_peer_under_nohup_should_outlive_its_terminal()
    {
        using var peer = NodeProcess.StartInShell("""exec nohup "$@" """, ["peer", .. Anywhere]);
        await peer.ShowsAsync("ready");
        await peer.SignalAsync("HUP");

        using var other = await JoinAsync(peer);
    }

    [LinuxFact]
    public async Task A_stopping_peer_should_broadcast_every_line_that_its_input_has_taken()
    {
        const int Lines = 300;
        using var listener = NodeProcess.Start(["peer", .. Anywhere]);
        using var config = new TemporaryFile("hypertoken.publish.leave-wait = 1 m");
        using var peer = await JoinAsync(listener, "--config", config.Path);

        // The peer finds the lines and the signal at the same moment.
        await peer.SignalAsync("STOP");
        await peer.Input.WriteAsync(string.Concat(Enumerable.Range(1, Lines).Select(number => $"({number})\n")) + "half a li");
        await peer.SignalAsync("TERM");
        await peer.SignalAsync("CONT");
        await HasLeftAsync(peer);

        Assert.DoesNotContain("\"event\":\"error\"", peer.Output);
        for (var number = 1; number <= Lines; number++)
            await listener.ShowsAsync($"({number})");

        Assert.DoesNotContain("half", listener.Output);
    }

    [LinuxFact]
    public async Task A_stopping_peer_should_refuse_further_input()
    {
        // The log that nobody reads keeps the process alive for a moment after it has left.
        using var peer = NodeProcess.StartInShell($"""{FullPipe} exec "$@" 2>&3""", ["peer", .. Anywhere, "--log-level", "debug"]);
        await peer.ShowsAsync("ready");
        await peer.SignalAsync("TERM");
        await peer.ShowsAsync("left");

        Assert.Throws<IOException>(() => peer.Input.WriteLine("too late"));
    }

    private static async Task<NodeProcess> JoinAsync(NodeProcess first, params string[] options)
    {
        await first.ShowsAsync("ready");
        var peer = NodeProcess.Start(["peer", .. Anywhere, .. options, "--join", first.Events[0].GetProperty("address").GetString()!]);
        try
        {
            await peer.ShowsAsync("joined");
            return peer;
        }
        catch
        {
            peer.Dispose();
            throw;
        }
    }

    private static async Task HasLeftAsync(NodeProcess node)
    {
        Assert.Equal(0, await node.ExitAsync());
        Assert.Equal("left", node.Events[^1].GetProperty("event").GetString());
    }
}
