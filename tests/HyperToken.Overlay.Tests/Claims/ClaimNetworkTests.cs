using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Clients;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;
using HyperToken.Rooms.Clients;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>Whole networks that keep claims.</summary>
public sealed class ClaimNetworkTests
{
    private const long Until = 3600;
    private static readonly PeerId Key = Claim.KeyOf("coin 1");
    private static readonly TimeSpan JoinEvery = TimeSpan.FromMilliseconds(5);

    [Fact]
    public void A_claim_should_be_kept_by_the_closest_peers_and_found_by_anybody()
    {
        var network = Network(100);
        var claim = Make.Claim(Make.Alice, Key, 1, Until);
        Assert.Equal((0, 20), Find(network, network.Nodes[3]) is { Claims: [] } none ? (none.Keepers, none.Answers) : default);

        var made = Do(network, network.Nodes[7], claim);
        Assert.Equal((20, 20, false), (made.Keepers, made.Answers, made.IsConflict));
        Assert.Equal(
            Closest(network), network.Nodes.Where(node => node.Peer.Peer.Features.ClaimKeysKept > 0).Select(node => node.Id).ToHashSet());

        var found = Find(network, network.Nodes[55]);
        Assert.Equal((20, 20), (found.Keepers, found.Answers));
        Assert.True(Assert.Single(found.Claims).HasSameStatement(claim));
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(3, true)]
    [InlineData(18, false)]
    [InlineData(18, true)]
    public void A_result_should_count_the_keepers_that_did_not_answer(int peers, bool isMade)
    {
        var network = Network(peers);
        var asker = network.Nodes[0];
        Assert.Equal(0, Find(network, asker).SilentKeepers);

        network.Nodes[1].Drops = network.Nodes[2].Drops = _ => true;
        var result = isMade ? Do(network, asker, Make.Claim(Make.Alice, Key, 1, Until)) : Find(network, asker);

        Assert.Equal((peers - 2, 2), (result.Answers, result.SilentKeepers));
        var response = ClaimMessage.Response("relay:find", requestNumber: 1, result);
        Assert.Contains("\"silentKeepers\":2,", response.Json());
    }

    [Fact]
    public void A_keeper_that_answers_only_the_lookup_should_count_as_silent()
    {
        var network = Network(3);
        network.Nodes[1].Drops = frame => frame is FindClaimsFrame;

        var result = Find(network, network.Nodes[0]);

        Assert.Equal((2, 1), (result.Answers, result.SilentKeepers));
    }

    [Fact]
    public void A_newcomer_should_count_a_silent_keeper_that_its_neighbour_no_longer_lists()
    {
        var network = Network(2);
        var neighbour = network.Nodes[0];
        var silent = network.Nodes[1];
        silent.Drops = _ => true;
        neighbour.Do(peer => peer.Handle(new ContactSuspected(silent.Contact), network.Now));
        network.RunUntil(() => !neighbour.Peer.Peer.Neighbours.Table.Trusts(silent.Id));

        var result = Find(network, Join(network));

        Assert.Equal((2, 1), (result.Answers, result.SilentKeepers));
    }

    [Fact]
    public void A_silent_peer_should_not_count_if_others_replace_it_or_if_it_keeps_no_claims()
    {
        var large = Network(100);
        var byDistance = large.Nodes.OrderBy(node => Key.DistanceTo(node.Id)).ToList();
        byDistance[0].Drops = _ => true;
        var made = Do(large, byDistance[^1], Make.Claim(Make.Alice, Key, 1, Until));
        Assert.Equal((20, 0), (made.Keepers, made.SilentKeepers));
    }

    [Fact]
    public void A_second_claim_should_be_told_to_its_author_and_to_everybody_once()
    {
        var network = Network(60);
        Do(network, network.Nodes[7], Make.Claim(Make.Alice, Key, 1, Until));
        var second = Do(network, network.Nodes[50], Make.Claim(Make.Alice, Key, 2, Until));
        Assert.True(second.IsConflict);
        Assert.Equal([2, 1], second.Claims.Select(claim => claim.Value.Span[0]));

        network.RunFor(TimeSpan.FromMinutes(1));
        Assert.All(network.Nodes, node => Assert.Equal(1, node.Counters.ClaimConflicts));
        Assert.Equal(1, network.Nodes.Sum(node => node.Counters.Published));
        Assert.True(Find(network, network.Nodes[55]).IsConflict);

        // A newcomer learns of the contradiction when it becomes a keeper or searches. It does not broadcast it again.
        var newcomer = Join(network);
        Assert.True(Find(network, newcomer).IsConflict);
        network.RunFor(TimeSpan.FromMinutes(3));
        Assert.Equal(1, network.Nodes.Sum(node => node.Counters.Published));
    }

    [Fact]
    public void Claims_on_two_sides_of_a_partition_should_be_found_out_when_it_has_healed()
    {
        var network = Network(60);
        var left = network.Nodes.Where((_, index) => index % 2 == 0).ToHashSet();
        network.CanReach = (one, other) => left.Contains(one) == left.Contains(other);
        network.RunFor(TimeSpan.FromMinutes(3));
        Assert.False(Do(network, network.Nodes[2], Make.Claim(Make.Alice, Key, 1, Until)).IsConflict);
        Assert.False(Do(network, network.Nodes[3], Make.Claim(Make.Alice, Key, 2, Until)).IsConflict);
        network.RunFor(TimeSpan.FromMinutes(2));
        Assert.All(network.Nodes, node => Assert.Equal(0, node.Counters.ClaimConflicts));

        network.CanReach = static (_, _) => true;
        network.RunUntilSettled(() => network.Nodes.All(node => node.Counters.ClaimConflicts == 1));
        Assert.True(Find(network, network.Nodes[11]).IsConflict);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void A_claim_should_outlive_its_author_and_the_first_keepers_until_it_ends()
    {
        var network = Network(60);
        Do(network, network.Nodes[7], Make.Claim(Make.Alice, Key, 1, Until));
        network.Nodes[7].Crash();
        var first = network.Nodes.Where(node => node.Peer.Peer.Features.ClaimKeysKept > 0).ToList();
        foreach (var keeper in first.Where(node => node.IsAlive))
        {
            Join(network);
            keeper.Crash();
            network.RunFor(TimeSpan.FromMinutes(2));
        }

        Assert.DoesNotContain(first, keeper => keeper.IsAlive);
        var found = Find(network, network.Alive.First());
        Assert.Single(found.Claims);
        Assert.InRange(found.Keepers, 10, 20);

        network.RunFor(TimeSpan.FromSeconds(Until) - (network.Now - Instant.Zero));
        Assert.Empty(Find(network, network.Alive.First()).Claims);
        Assert.All(network.Alive, node => Assert.Equal(0, node.Peer.Peer.Features.ClaimKeysKept));
    }

    [Fact]
    public void Leaves_should_make_and_find_claims_and_hear_of_contradictions_but_keep_nothing()
    {
        var network = new VirtualNetwork(
            new PeerSettings { Strategy = RoutingStrategy.Hybrid, Supernode = SupernodePreset.Quick.Settings });
        network.JoinAll(40, TimeSpan.FromMilliseconds(100L));
        network.RunFor(TimeSpan.FromMinutes(1));
        var leaves = network.Nodes.Where(node => node.Peer.Peer.Neighbours.Role!.Role == PeerRole.Leaf).ToList();
        var supernodes = network.Nodes.Except(leaves).ToList();

        Assert.Equal(supernodes.Count, Do(network, leaves[0], Make.Claim(Make.Alice, Key, 1, Until)).Keepers);
        Assert.Single(Find(network, leaves[1]).Claims);
        Assert.True(Do(network, leaves[2], Make.Claim(Make.Bob, Key, 1, Until)).IsConflict);
        network.RunUntilSettled(() => network.Nodes.All(node => node.Counters.ClaimConflicts == 1));
        Assert.All(leaves, leaf => Assert.Equal(0, leaf.Peer.Peer.Features.ClaimKeysKept));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void Keepers_should_need_little_to_compare_their_claims()
    {
        var network = Network(40);
        for (var i = 0; i < 200; i++)
        {
            var claim = Make.Claim(i % 2 == 0 ? Make.Alice : Make.Bob, Ids.Of(1000 + i), 1, Until);
            network.Nodes[i % 40].Do(peer => peer.MakeClaim(claim, network.Now));
            network.RunFor(TimeSpan.FromMilliseconds(100L));
        }

        network.RunFor(TimeSpan.FromMinutes(2));
        var kept = network.Nodes.Average(node => node.Peer.Peer.Features.ClaimKeysKept);
        Assert.InRange(kept, 98, 102);

        // Each peer keeps 100 claims and sends one list of at most 48 bytes for each of them in a minute.
        var bytes = 0L;
        network.Sent = (_, frame) => bytes += frame.Kind >= FrameKind.KeepClaim ? FrameCodec.LengthOf(frame) : 0;
        network.RunFor(TimeSpan.FromMinutes(5));
        Assert.InRange(bytes / 40 / 5, 100, 110 * 48);
    }

    private static VirtualNetwork Network(int peers)
    {
        var network = new VirtualNetwork();
        network.JoinAll(peers, JoinEvery);
        return network;
    }

    private static VirtualNode Join(VirtualNetwork network)
    {
        var node = network.Add();
        var seed = network.Alive.First(other => other != node).Contact;
        node.Do(peer => peer.Join([seed], network.Now));
        network.RunUntil(node.Has<JoinCompleted>);
        return node;
    }

    private static HashSet<PeerId> Closest(VirtualNetwork network) =>
        [.. network.Alive.Select(node => node.Id).OrderBy(id => Key.DistanceTo(id)).Take(20)];

    private static ClaimResult Do(VirtualNetwork network, VirtualNode author, Claim claim) =>
        Ask(network, author, peer => peer.MakeClaim(claim, network.Now));

    private static ClaimResult Find(VirtualNetwork network, VirtualNode asker) =>
        Ask(network, asker, peer => peer.FindClaims(Key, network.Now));

    private static ClaimResult Ask(VirtualNetwork network, VirtualNode node, Action<LocalPeer> question)
    {
        node.Forget();
        node.Do(question);
        network.RunUntil(node.Has<ClaimCompleted>);
        return node.Last<ClaimCompleted>().Result;
    }
}
