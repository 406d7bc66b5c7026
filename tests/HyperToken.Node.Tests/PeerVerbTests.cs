using System.Diagnostics;
using HyperToken.Node.Tests.Simulate;

namespace HyperToken.Node.Tests;

/// <summary>The verb <c>peer</c>, as processes that reach each other over sockets.</summary>
[Trait("Category", "Slow")]
public sealed class PeerVerbTests
{
    [Fact]
    public async Task A_peer_should_advertise_the_first_of_two_addresses_and_warn()
    {
        var listen = $"127.0.0.1:{Ports.Free()}";
        using var peer = NodeProcess.Start(
            "peer", "--listen", listen, "--json", "--advertise", $"ws://{listen}/first,ws://{listen}/second");

        await peer.ShowsAsync("ready");
        await peer.LogsAsync("--advertise has several addresses");
        Assert.Equal($"ws://{listen}/first", peer.Events[0].GetProperty("address").GetString());
    }

    [UnixFact]
    public async Task Peers_of_several_processes_should_hear_each_other_and_leave_when_told()
    {
        using var first = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--json");
        await first.ShowsAsync("\"event\":\"ready\"");
        var address = Address(first);
        using var second = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--join", address, "--json");
        using var third = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--join", address);
        await second.ShowsAsync("\"event\":\"joined\"");
        await third.ShowsAsync($"joined through {address}: ");

        await first.Input.WriteLineAsync("from the first");
        await second.ShowsAsync("from the first");
        await third.ShowsAsync("from the first");
        await third.Input.WriteLineAsync("from the third");
        await first.ShowsAsync("from the third");
        await second.ShowsAsync("from the third");

        using var leaf = NodeProcess.Start("peer", "--leaf", "--join", address);
        await leaf.ShowsAsync("joined through ");
        await third.Input.WriteLineAsync("to the leaf");
        await leaf.ShowsAsync("to the leaf");
        await leaf.Input.WriteLineAsync("from the leaf");
        await third.ShowsAsync("from the leaf");

        // The end of the input is not the end of the peer.
        second.Input.Close();
        await first.Input.WriteLineAsync("once more");
        await second.ShowsAsync("once more");
        foreach (var node in (NodeProcess[])[leaf, first, second, third])
        {
            Signal(node, "TERM");
            Assert.Equal(0, await node.ExitAsync());
        }

        Assert.Equal("left", first.Events[^1].GetProperty("event").GetString());
        Assert.EndsWith("left the network\n", third.Output.ReplaceLineEndings("\n"));
    }

    [Fact]
    public async Task Files_should_reach_everybody_unchanged_and_be_saved_where_wanted()
    {
        using var film = new TemporaryFile(string.Concat(Enumerable.Range(0, 50_000)));
        using var folder = new TemporaryFolder();
        using var first = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--save-files", folder.Path, "--json");
        await first.ShowsAsync("\"event\":\"ready\"");
        using var second = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--join", Address(first));
        await second.ShowsAsync("joined through ");
        using var sender = NodeProcess.Start(
            "peer", "--listen", "127.0.0.1:0", "--join", Address(first), "--send-file", film.Path, "--send-file", film.Path);
        var name = Path.GetFileName(film.Path);
        await sender.ShowsAsync($"sent {name}, 238 KB");
        await second.ShowsAsync($" sent {name}, 238 KB");
        await first.ShowsAsync(" (2)");

        Assert.Equal(2, folder.Files.Length);
        Assert.All(folder.Files, saved => Assert.Equal(File.ReadAllText(film.Path), File.ReadAllText(Path.Combine(folder.Path, saved))));
        var received = first.Events.First(notification => notification.GetProperty("event").GetString() == "file");
        Assert.Equal((name, 238_890), (received.GetProperty("name").GetString(), received.GetProperty("bytes").GetInt32()));
        await sender.Input.WriteLineAsync("it goes on");
        await second.ShowsAsync("it goes on");
    }

    [Fact]
    public async Task Only_peers_with_the_file_of_the_secret_should_join()
    {
        using var secret = new TemporaryFile("the-secret-of-a-network\n");
        using var first = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--secret-file", secret.Path, "--json");
        await first.ShowsAsync("\"event\":\"ready\"");
        using var member = NodeProcess.Start("peer", "--leaf", "--join", Address(first), "--secret-file", secret.Path);
        await member.ShowsAsync("joined through ");
        using var stranger = NodeProcess.Start("peer", "--leaf", "--join", Address(first));
        await stranger.ShowsAsync("it belongs to a network with a secret");
    }

    [Fact]
    public async Task An_open_peer_should_listen_for_other_machines()
    {
        using var open = NodeProcess.Start("peer", "--listen", "0.0.0.0:0", "--open");
        await open.ShowsAsync("listens at");
    }

    [UnixFact]
    public async Task Peers_of_an_Akka_cluster_should_find_each_other_by_themselves()
    {
        var (first, second) = ($"127.0.0.1:{Ports.Free()}", $"127.0.0.1:{Ports.Free()}");
        using var one = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--cluster", first);
        await one.ShowsAsync("listens at");
        using var other = NodeProcess.Start(
            "peer", "--listen", "127.0.0.1:0", "--cluster", second, "--cluster-seed", $"hypertoken@{first}");
        await other.ShowsAsync("joined through akka.tcp://");
        await one.Input.WriteLineAsync("over Akka.Remote");
        await other.ShowsAsync("over Akka.Remote");
        Signal(other, "TERM");
        Assert.Equal(0, await other.ExitAsync());
    }

    [UnixFact]
    public async Task A_seed_that_comes_later_should_be_joined_then()
    {
        using var early = NodeProcess.Start("peer", "--listen", $"127.0.0.1:{Ports.Free()}", "--json");
        await early.ShowsAsync("\"event\":\"ready\"");
        var address = Address(early);
        Signal(early, "TERM");
        await early.ExitAsync();

        using var waiting = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--join", address, "--json");
        await waiting.ShowsAsync("\"event\":\"seedFailed\"");
        using var late = NodeProcess.Start("peer", "--listen", new Uri(address).Authority, "--json");
        await waiting.ShowsAsync("\"event\":\"joined\"");
        Signal(waiting, "INT");
        Assert.Equal(0, await waiting.ExitAsync());
    }

    [Fact]
    public async Task A_peer_whose_seeds_are_gone_should_find_its_network_by_the_contacts_it_has_saved()
    {
        using var contacts = new TemporaryFile("# \0\u0001\nno address\n");
        using var seed = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--json");
        await seed.ShowsAsync("\"event\":\"ready\"");
        var address = Address(seed);
        using var other = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--join", address, "--json");
        await other.ShowsAsync("\"event\":\"joined\"");
        string[] arguments = ["peer", "--listen", "127.0.0.1:0", "--join", address, "--contacts", contacts.Path, "--json"];
        using (var first = NodeProcess.Start(arguments))
        {
            await contacts.HoldsAsync(Address(other));
            seed.Kill();
            first.Kill();
        }

        using var again = NodeProcess.Start(arguments);
        await again.ShowsAsync($"\"event\":\"joined\",\"seed\":\"{Address(other)}\"");
        await again.Input.WriteLineAsync("back");
        await other.ShowsAsync("back");
    }

    [Fact]
    public async Task A_port_in_use_should_be_reported_in_one_line()
    {
        using var first = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--json");
        await first.ShowsAsync("\"event\":\"ready\"");
        var taken = new Uri(Address(first)).Authority;
        using var second = await NodeProcess.RunAsync([], "peer", "--listen", taken);

        Assert.Equal(2, second.ExitCode);
        Assert.StartsWith(
            $"hypertoken: --listen {taken} cannot be used: ",
            Assert.Single(second.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries)));
    }

    [UnixFact]
    public async Task A_key_file_should_keep_the_id()
    {
        var path = Path.Combine(Path.GetTempPath(), $"hypertoken-{Guid.NewGuid():N}.key");
        try
        {
            var ids = new List<string>();
            for (var i = 0; i < 2; i++)
            {
                using var node = NodeProcess.Start("peer", "--listen", "127.0.0.1:0", "--key", path, "--json");
                await node.ShowsAsync("\"event\":\"ready\"");
                ids.Add(node.Events[0].GetProperty("id").GetString()!);
                Signal(node, "TERM");
                await node.ExitAsync();
            }

            Assert.Equal(ids[0], ids[1]);
        }
        finally
        {
            File.Delete(path);
        }
    }

    private static string Address(NodeProcess node) => node.Events[0].GetProperty("address").GetString()!;

    private static void Signal(NodeProcess node, string signal)
    {
        using var kill = Process.Start("kill", [$"-{signal}", $"{node.Id}"]);
        kill.WaitForExit();
    }
}
