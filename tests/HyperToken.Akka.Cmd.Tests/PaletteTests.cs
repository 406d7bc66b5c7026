using HyperToken.Inspection;

namespace HyperToken.Commands.Tests;

/// <summary>The read-only commands, as a user types them into pbm.</summary>
public sealed class PaletteTests : IAsyncLifetime
{
    private readonly Terminal _pbm = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _pbm.DisposeAsync();

    [Fact]
    public async Task Peers_should_be_listed_by_id()
    {
        await _pbm.StartPeersAsync(3);

        var lines = (await _pbm.TypeAsync("hypertoken peers")).Split('\n');

        Assert.Equal(["running  3", "peers: 3"], lines[..2]);
        Assert.Equal(
            ["id", "strategy", "role", "estimatedPeers", "contacts", "connections"],
            lines[2].Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(["00", "01", "02"], lines[4..].Select(line => line.Trim()[..2]));
        Assert.All(lines[4..], line => Assert.Contains("kademlia  -", line));
    }

    [Fact]
    public async Task Only_the_first_of_many_peers_should_be_asked()
    {
        await _pbm.StartPeersAsync(101);

        Assert.StartsWith("running  101\npeers: 100\n", await _pbm.TypeAsync("hypertoken peers"));
    }

    [Theory]
    [InlineData("status", "\nstrategy           kademlia\n")]
    [InlineData("network", "\nnodes: 1\n")]
    [InlineData("table", "\nentries: 2\n")]
    [InlineData("links", "\nlinks: 2\n")]
    [InlineData("roles", "\nsupernodes: 0\n")]
    [InlineData("stats", "\ncounters:\n")]
    [InlineData("log", "\nsubscriptions: 0\n")]
    [InlineData("topics", "\nsubscribers: 0")]
    public async Task A_command_should_show_what_the_named_peer_knows(string command, string expected)
    {
        await _pbm.StartPeersAsync(3);

        var answer = await _pbm.TypeAsync($"hypertoken {command} -p 01A");

        Assert.Matches($"^id +{Terminal.IdOf(1)}\n", answer);
        Assert.Contains(expected, answer);
    }

    [Fact]
    public async Task A_trace_should_start_at_the_named_peer()
    {
        foreach (var (number, peer) in (await _pbm.StartPeersAsync(3)).Index())
            await NetworkStatus.StartAsync(peer, $"node-{number}");

        Assert.StartsWith("2 of 2 other peers reported the broadcast from node-1", await _pbm.TypeAsync("hypertoken trace -p 01A"));
    }

    [Fact]
    public async Task A_peer_should_be_found_by_an_id_copied_from_a_table()
    {
        await _pbm.StartPeersAsync(2);
        var copied = (await _pbm.TypeAsync("hypertoken peers")).Split('\n')[^1].Trim().Split(' ')[0];

        Assert.EndsWith("…", copied);
        Assert.Contains(Terminal.IdOf(1), await _pbm.TypeAsync($"hypertoken status -p {copied}"));
    }

    [Fact]
    public async Task The_only_peer_should_need_no_name()
    {
        await _pbm.StartPeersAsync(1);

        Assert.Contains(Terminal.IdOf(0), await _pbm.TypeAsync("hypertoken status"));
    }

    [Fact]
    public async Task A_lookup_should_find_a_peer_by_its_id()
    {
        await _pbm.StartPeersAsync(3);

        var found = await _pbm.TypeAsync($"hypertoken lookup -i {Terminal.IdOf(2)} -p 00");
        var missing = await _pbm.TypeAsync($"hypertoken lookup -i {Terminal.IdOf(9)} -p 00");

        Assert.Matches("\nfound +yes\n", found);
        Assert.Matches("\nfound +no\n", missing);
    }

    [Theory]
    [InlineData("status", "3 peers run here: name one with -p and the beginning of its id. 'hypertoken peers' lists them.")]
    [InlineData("table -p 0", "3 peers have an id that begins with 0; add more digits.")]
    [InlineData("links -p ff", "No peer has an id that begins with ff; 'hypertoken peers' lists them.")]
    [InlineData("lookup -i abc -p 00", "ID is 'abc'; an id has 64 hexadecimal digits.")]
    [InlineData("lookup -p 00", "ID is ''; an id has 64 hexadecimal digits.")]
    public async Task A_wrong_argument_should_be_explained(string line, string expected)
    {
        await _pbm.StartPeersAsync(3);

        Assert.Equal(expected, await _pbm.FailAsync($"hypertoken {line}"));
    }

    [Fact]
    public async Task A_system_without_peers_should_say_so()
    {
        Assert.Equal("running  0\npeers: 0", await _pbm.TypeAsync("hypertoken peers"));
        Assert.Equal("No peer runs in this actor system.", await _pbm.FailAsync("hypertoken status"));
        Assert.Equal("No peer runs in this actor system.", await _pbm.FailAsync("hypertoken status -p 00"));
    }

    /// <summary>The query <c>peer</c> is called <c>status</c> here: beside <c>peers</c>, one letter would make the difference.</summary>
    [Fact]
    public async Task Every_query_of_the_admin_endpoint_should_have_a_command()
    {
        var queries = PeerQueries.Of((await _pbm.StartPeersAsync(1))[0]).Select(query => query.Name == "peer" ? "status" : query.Name);

        Assert.Empty(queries.Except(HyperTokenPalette.Commands.Select(command => command.Name)));
    }
}
