using HyperToken.Configuration;
using HyperToken.Overlay.Strategy;
using HyperToken.Peers;

namespace HyperToken.Commands.Tests;

/// <summary>The commands that change state.</summary>
public sealed class ChangeTests
{
    private const string Allowed = "hypertoken.cmd.allow-changes = on";

    [Theory]
    [InlineData("broadcast -t hello")]
    [InlineData("strategy -n naive")]
    [InlineData("drain")]
    [InlineData("undo-drain")]
    [InlineData("ban -i 01aaaaaa")]
    [InlineData("undo-ban -i 01aaaaaa")]
    [InlineData("delete-claims -i 01aaaaaa")]
    [InlineData("allow-claims -i 01aaaaaa")]
    [InlineData("leave")]
    [InlineData("failed -n billing")]
    [InlineData("show -n billing -i 0")]
    [InlineData("retry -n billing -i all")]
    [InlineData("skip -n billing -i all")]
    [InlineData("rewind -n billing -s 10m")]
    [InlineData("delete -n billing")]
    public async Task Changes_should_be_off_by_default(string line)
    {
        await using var pbm = new Terminal();
        var peer = (await pbm.StartPeersAsync(1))[0];

        var answer = await pbm.FailAsync($"hypertoken {line}");

        Assert.Equal($"'{line.Split(' ')[0]}' is switched off. To allow it, set hypertoken.cmd.allow-changes = on.", answer);
        var report = await peer.InspectAsync();
        Assert.Equal((RoutingStrategy.Kademlia, 0L), (report.Strategy, report.Counters.Published));
    }

    [Fact]
    public async Task A_broadcast_should_reach_everybody()
    {
        await using var pbm = new Terminal(Allowed);
        var peers = await pbm.StartPeersAsync(3);
        var heard = new TaskCompletionSource<MessageReceived>();
        await using var subscription = await peers[2].SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MessageReceived message)
                heard.TrySetResult(message);
        });

        var answer = await pbm.TypeAsync("hypertoken broadcast -t \"closing at noon\" -p 00");

        Assert.Equal("reached    2\neverybody  yes", answer);
        var body = (await heard.Task.WaitAsync(TimeSpan.FromSeconds(60))).Body;
        Assert.Equal(("line", "closing at noon"), (body.Type, System.Text.Encoding.UTF8.GetString(body.Payload.Span)));
    }

    [Fact]
    public async Task A_broadcast_in_a_channel_should_reach_its_members_also_at_the_peer_that_sends_it()
    {
        await using var pbm = new Terminal(Allowed);
        var peers = await pbm.StartPeersAsync(3);
        PeerChannel[] members = [await peers[0].JoinChannelAsync("table 7"), await peers[2].JoinChannelAsync("table 7")];

        var answer = await pbm.TypeAsync("hypertoken broadcast -t closing -c \"table 7\" -p 00");

        Assert.Equal("membersAndCarriers  1\neverybody           yes", answer);
        foreach (var member in members)
        {
            var line = await member.ReadAsync<ReadOnlyMemory<byte>>("line").FirstAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(60));
            Assert.Equal("closing"u8, line.Message.Span);
        }

        Assert.Contains("table 7", await pbm.TypeAsync("hypertoken channels -p 00"));
        Assert.Contains("in the channel 'table 7'", await pbm.TypeAsync("hypertoken trace -c \"table 7\" -p 01"));
        Assert.Matches("\njoined +0\n", await pbm.TypeAsync("hypertoken channels -p 01"));
    }

    [Fact]
    public async Task By_default_a_channel_should_be_listed_without_its_name_and_not_be_joined_for_a_trace()
    {
        await using var pbm = new Terminal();
        await (await pbm.StartPeersAsync(1))[0].JoinChannelAsync("poker");

        var listed = await pbm.TypeAsync("hypertoken channels");

        Assert.Contains("channels: 1", listed);
        Assert.DoesNotContain("poker", listed);
        Assert.StartsWith("'trace -c' is switched off", await pbm.FailAsync("hypertoken trace -c poker"));
    }

    [Fact]
    public async Task The_strategy_should_change()
    {
        await using var pbm = new Terminal(Allowed);
        var peer = (await pbm.StartPeersAsync(1))[0];

        var answer = await pbm.TypeAsync("hypertoken strategy -n Naive");

        Assert.Matches("\nstrategy +naive\n", answer);
        Assert.Equal(RoutingStrategy.Naive, (await peer.InspectAsync()).Strategy);
    }

    [Fact]
    public async Task A_peer_should_drain_until_that_is_undone()
    {
        await using var pbm = new Terminal(Allowed);
        await pbm.StartPeersAsync(2);

        Assert.StartsWith("stage  drained\n", await pbm.TypeAsync("hypertoken drain -p 01"));
        Assert.Matches("^stage +ready\n", await pbm.TypeAsync("hypertoken undo-drain -p 01"));
    }

    [Theory]
    [InlineData("", "1 h")]
    [InlineData("-d 90m", "90 min")]
    public async Task The_named_peer_alone_should_ban_another_until_that_is_undone(string duration, string shown)
    {
        await using var pbm = new Terminal(Allowed);
        await pbm.StartPeersAsync(3);

        var banned = await pbm.TypeAsync($"hypertoken ban -i 02aaaaaa {duration} -p 01");

        Assert.StartsWith($"peer 01aaaaaa bans {Terminal.IdOf(2)} for {shown}\nOnly this peer shuts", banned);
        Assert.EndsWith("bans: 0", await pbm.TypeAsync("hypertoken bans -p 00"));

        var copied = (await pbm.TypeAsync("hypertoken bans -p 01")).Split('\n')[^1].Trim().Split(' ')[0];
        var undone = await pbm.TypeAsync($"hypertoken undo-ban -i {copied} -p 01");

        Assert.StartsWith($"peer 01aaaaaa has ended its ban of {Terminal.IdOf(2)}\n", undone);
        Assert.EndsWith("bans: 0", await pbm.TypeAsync("hypertoken bans -p 01"));
    }

    [Fact]
    public async Task The_claims_of_an_author_should_be_shown_deleted_and_allowed_again()
    {
        await using var pbm = new Terminal(Allowed);
        var peer = Assert.Single(await pbm.StartPeersAsync(1));
        using var author = Overlay.Identity.KeyPair.Generate();
        await peer.ClaimAsync("junk", "x"u8.ToArray(), DateTimeOffset.UtcNow.AddHours(1), author);

        Assert.Matches($"largest authors.*\n  {author.Id} +1$", await pbm.TypeAsync("hypertoken claims"));
        Assert.Contains($"has deleted 1 claim of {author.Id}", await pbm.TypeAsync($"hypertoken delete-claims -i {author.Id}"));
        Assert.EndsWith($"refused authors:\n  {author.Id}", await pbm.TypeAsync("hypertoken claims"));
        Assert.EndsWith($"takes claims of {author.Id} again", await pbm.TypeAsync($"hypertoken allow-claims -i {author.Id}"));
    }

    [Fact]
    public async Task A_peer_should_leave()
    {
        await using var pbm = new Terminal(Allowed);
        var peers = await pbm.StartPeersAsync(2);

        Assert.Equal($"left  {Terminal.IdOf(1)}", await pbm.TypeAsync("hypertoken leave -p 01"));

        Assert.Equal([false, true], peers.Select(peer => peer.Stopped.IsCancellationRequested));
        Assert.StartsWith("running  1\n", await pbm.TypeAsync("hypertoken peers"));
    }

    [Theory]
    [InlineData("ban -i 01", "The id is '01'; allowed: a peer's id of 64 hexadecimal digits, or at least its first 8.")]
    [InlineData("ban -i 01aaaaaa", "Peer 00aaaaaa knows no id that begins with 01aaaaaa; give the full id.")]
    [InlineData("ban -i 01aaaaaa -d 10", "The duration is '10'; allowed: 1 second to 366 days, as in 90s, 10m, 1h or 7d.")]
    [InlineData("broadcast", "There is no text. Write it after -t.")]
    [InlineData("strategy -n fast", "The strategy is 'fast'; allowed: naive, kademlia, supernode, hybrid, auto.")]
    [InlineData("strategy -n 1", "The strategy is '1'; allowed: naive, kademlia, supernode, hybrid, auto.")]
    public async Task A_wrong_argument_should_be_explained(string line, string expected)
    {
        await using var pbm = new Terminal(Allowed);
        await pbm.StartPeersAsync(1);

        Assert.Equal(expected, await pbm.FailAsync($"hypertoken {line}"));
    }

    [Theory]
    [InlineData("hypertoken.cmd.allow-changes = maybe", "hypertoken.cmd.allow-changes is 'maybe'; allowed: on, off.")]
    [InlineData("hypertoken.cmd.allow = on", "hypertoken.cmd.allow is not a setting; allowed: allow-changes.")]
    public void A_wrong_setting_should_be_refused_when_the_palette_is_registered(string setting, string expected)
    {
        var refused = Assert.Throws<HyperTokenConfigurationException>(() => new Terminal(setting));

        Assert.Equal(expected, refused.Message);
    }
}
