using HyperToken.Node.Claims;
using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Commands;
using HyperToken.Node.Up.Events;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Node.Tests;

[Collection("networks")]
public sealed class SlashCommandTests
{
    private static readonly string IdOfThird = PeerId.Derive(1, 3).ToString();

    [Theory]
    [InlineData("/dance", "/dance is not a command; /help lists them")]
    [InlineData("/", "is not a command")]
    [InlineData("/Peers", "is not a command")]
    [InlineData("/table", "name a peer")]
    [InlineData("/table 99", "no live peer has the number 99")]
    [InlineData("/table zz", "no live peer has the number zz")]
    [InlineData("/lookup", "name an id, a peer, or 'random N'")]
    [InlineData("/lookup random", "name an id, a peer, or 'random N'")]
    [InlineData("/lookup random 0", "a whole number from 1")]
    [InlineData("/lookup random many", "N is 'many'")]
    [InlineData("/lookup zz", "no live peer")]
    [InlineData("/send", "name a peer and a text")]
    [InlineData("/send 1", "name a peer and a text")]
    [InlineData("/send 99 hello", "no live peer")]
    [InlineData("/claim coin17", "name a key and a text")]
    [InlineData("/join poker", "name a channel and a number of peers")]
    [InlineData("/join poker 3", "a whole number from 1 to 2")]
    [InlineData("/leave poker 1", "no live peer is left")]
    [InlineData("/channel poker", "'poker' has no live member")]
    [InlineData("/find", "name a key")]
    [InlineData("/kill", "as in /kill 30%")]
    [InlineData("/kill 30", "as in /kill 30%")]
    [InlineData("/kill 0%", "above 0")]
    [InlineData("/kill -5%", "above 0")]
    [InlineData("/kill 101%", "below 100")]
    [InlineData("/kill 100%", "would leave none")]
    [InlineData("/kill 30% soon", "as in /kill 30%")]
    [InlineData("/kill supernodes 50%", "start it with --strategy supernode, hybrid or auto")]
    [InlineData("/strategy mesh", "NAME is 'mesh'; allowed: naive, kademlia, supernode, hybrid, auto")]
    [InlineData("/roles", "start it with --strategy supernode, hybrid or auto")]
    [InlineData("/spawn", "a whole number from 1")]
    [InlineData("/spawn 0", "a whole number from 1")]
    [InlineData("/spawn many", "N is 'many'")]
    [InlineData("/spawn many now", "N is 'many'")]
    public async Task A_wrong_command_should_be_answered_with_an_error_that_teaches_and_count_as_failure(string line, string said)
    {
        var (exitCode, events) = await Run.OfAsync(2, line);

        Assert.Equal(1, exitCode);
        Assert.Contains(said, Assert.IsType<ErrorEvent>(events[1]).Message);
    }

    [Fact]
    public async Task Peers_should_list_the_live_ones_by_index()
    {
        var answer = Assert.IsType<PeersEvent>(await Run.AnswerAsync(10, "/kill 30%", "/peers"));

        Assert.Equal((7, 3), (answer.Live, answer.Killed));
        Assert.Equal(7, answer.Peers.Count);
        Assert.Equal(answer.Peers.OrderBy(peer => peer.Index), answer.Peers);
        Assert.All(answer.Peers, peer => Assert.Equal(PeerId.Derive(1, (ulong)peer.Index).ToString(), peer.Id));
    }

    [Theory]
    [InlineData("3")]
    [InlineData("id")]
    [InlineData("prefix")]
    public async Task Table_should_show_the_buckets_of_the_peer_meant(string reference)
    {
        var named = reference switch { "id" => IdOfThird, "prefix" => IdOfThird[..12], _ => reference };

        var answer = Assert.IsType<TableEvent>(await Run.AnswerAsync(10, $"/table {named}"));

        Assert.Equal((3, IdOfThird), (answer.Index, answer.Id));
        Assert.Equal(answer.Contacts, answer.Buckets.Sum(bucket => bucket.Contacts.Count));
        Assert.True(answer.Contacts > 0);
        Assert.True(PeerId.TryParse(IdOfThird, out var self));
        Assert.All(answer.Buckets, bucket => Assert.All(bucket.Contacts, contact =>
        {
            Assert.True(PeerId.TryParse(contact, out var id));
            Assert.Equal(bucket.Bucket, self.DistanceTo(id).BucketIndex);
        }));
    }

    [Fact]
    public async Task Random_lookups_should_find_live_peers_before_and_after_a_loss()
    {
        var (_, events) = await Run.OfAsync(40, "/lookup random 100", "/kill 30%", "/maintain", "/lookup random 100", "hello");

        Assert.All(events.OfType<LookupEvent>(), lookup =>
        {
            Assert.Equal((100, 100, 1d), (lookup.Lookups, lookup.Found, lookup.FoundRate));
            Assert.InRange(lookup.Recall!.Value, 0.99, 1);
            Assert.True(lookup.Queries >= 1 && lookup.Rounds >= 1);
        });
        Assert.Equal(2, events.OfType<LookupEvent>().Count());
        Assert.Equal(new KillEvent(12, 28), Assert.Single(events.OfType<KillEvent>()));
        var maintained = Assert.Single(events.OfType<MaintainEvent>());
        Assert.Equal(28, maintained.Peers);
        Assert.True(maintained.Pinged > 0);
        Assert.Equal(27, Assert.Single(events.OfType<BroadcastEvent>()).Delivered);
    }

    [Fact]
    public async Task A_lookup_of_an_id_should_give_the_closest_and_say_whether_it_is_there()
    {
        var (_, events) = await Run.OfAsync(20, $"/lookup {IdOfThird}", "/lookup 3", $"/lookup {PeerId.Derive(77, 77)}");

        var lookups = events.OfType<LookupEvent>().ToArray();
        Assert.Equal([1, 1, 0], lookups.Select(lookup => lookup.Found));
        Assert.Equal([IdOfThird, IdOfThird, PeerId.Derive(77, 77).ToString()], lookups.Select(lookup => lookup.Target));
        Assert.Equal(IdOfThird, lookups[0].Closest![0]);
        Assert.NotEmpty(lookups[2].Closest!);
        Assert.NotEqual(IdOfThird, lookups[0].From);
    }

    [Fact]
    public async Task Send_should_reach_the_one_peer_named_from_another()
    {
        var answer = Assert.IsType<SendEvent>(await Run.AnswerAsync(20, "/send 3 good  morning"));

        Assert.Equal(SendOutcome.Delivered, answer.Outcome);
        Assert.Equal(IdOfThird, answer.Target);
        Assert.NotEqual(IdOfThird, answer.Origin);
        Assert.Equal("good  morning".Length, answer.Bytes);
    }

    [Theory]
    [InlineData("direct")]
    [InlineData("pipe")]
    public async Task A_claim_should_be_found_and_a_conflicting_claim_detected(string links)
    {
        var (exitCode, events) = await Run.WithAsync(
            LongTimeouts.Lossless, links, 10, "/claim coin17 to Bob", "/find coin17", "/claim coin17 to Carol", "/find coin18");

        Assert.Equal(0, exitCode);
        var claims = events.OfType<ClaimsEvent>().ToArray();
        Assert.Equal(["to Bob", "to Bob", "to Carol, to Bob", ""], claims.Select(claim => string.Join(", ", claim.Values)));
        Assert.Equal([10, 10, 10, 0], claims.Select(claim => claim.Keepers));
        Assert.Equal(["Claimed", "Claimed", "Contradicted", "Unclaimed"], claims.Select(claim => $"{claim.Verdict}"));
    }

    [Fact]
    public async Task Spawned_peers_should_join_and_be_reached()
    {
        var (exitCode, events) = await Run.OfAsync(10, "/spawn 5", "hello", "/peers");

        Assert.Equal(0, exitCode);
        var spawned = Assert.Single(events.OfType<SpawnEvent>());
        Assert.Equal((5, 5, 15), (spawned.Spawned, spawned.Joined, spawned.Live));
        Assert.Equal(14, Assert.Single(events.OfType<BroadcastEvent>()).Delivered);
        Assert.Equal(Enumerable.Range(0, 15), Assert.Single(events.OfType<PeersEvent>()).Peers.Select(peer => peer.Index));
    }

    [Fact]
    public async Task A_broadcast_during_spawn_now_should_expect_only_the_peers_that_had_joined()
    {
        var (exitCode, events) = await Run.OfAsync(10, "/spawn 200 now", "hello", "/spawn 5 now", "/peers", "everybody");

        Assert.Equal(0, exitCode);
        Assert.Equal(
            ["ready", "broadcast", "spawn", "spawn", "peers", "broadcast", "summary"], events.Select(programEvent => programEvent.Event));
        Assert.Equal([9, 214], events.OfType<BroadcastEvent>().Select(broadcast => broadcast.Expected));
    }

    [Fact]
    public async Task A_command_that_names_a_killed_peer_should_report_that_it_was_killed()
    {
        var (_, events) = await Run.OfAsync(2, "/kill 50%", "/peers", "/table 0", "/table 1");

        var survivor = Assert.Single(Assert.Single(events.OfType<PeersEvent>()).Peers).Index;
        Assert.Equal(survivor, Assert.Single(events.OfType<TableEvent>()).Index);
        Assert.Contains("was killed", Assert.Single(events.OfType<ErrorEvent>()).Message);
    }

    [Fact]
    public async Task Stats_should_sum_up_what_was_broadcast()
    {
        var answer = Assert.IsType<StatsEvent>(await Run.AnswerAsync(10, "one", "two", "/stats"));

        Assert.Equal(10, answer.Peers);
        Assert.Equal((2, 1d), (answer.Broadcasts.Broadcasts, answer.Broadcasts.DeliveryRate));
        Assert.Equal((2, 18), (answer.Counters["published"], answer.Counters["delivered"]));
        Assert.Equal(answer.Counters["payloadsSent"], answer.Counters["payloadsReceived"]);
        Assert.Equal(0, answer.FrameErrors);
        Assert.True(answer.MemoryMiB > 0);
    }

    [Fact]
    public async Task Help_should_name_every_command()
    {
        var answer = Assert.IsType<HelpEvent>(await Run.AnswerAsync(1, "/help"));

        Assert.Equal(
            [
                "/peers", "/table", "/links", "/roles", "/strategy", "/lookup", "/send", "/join", "/leave", "/channel",
                "/claim", "/find", "/kill", "/spawn", "/maintain", "/stats", "/help", "/quit",
            ],
            answer.Commands.Select(command => command.Usage.Split(' ')[0]));
        Assert.All(answer.Commands, command => Assert.NotEmpty(command.Does));
    }
}
