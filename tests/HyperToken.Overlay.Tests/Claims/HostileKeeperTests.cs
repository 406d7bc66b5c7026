using System.Numerics;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Claims;

/// <summary>
/// 45 hostile peers sit closer to a key than all others. They answer lookups with each other only, say that they keep every claim, and
/// return none.
/// </summary>
public sealed class HostileKeeperTests
{
    private const int Hostile = 45;
    private const int MaxContacts = 100;
    private const long Until = 7200;
    private static readonly PeerId Key = Claim.KeyOf("coin 1");

    /// <summary>
    /// Hostile ids share 20 bits with the key, and the closest honest id shares about 7. Each further bit costs a hostile peer eight
    /// more lookups when it joins.
    /// </summary>
    private static readonly BigInteger Step = BigInteger.One << 230;

    [Theory]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_claim_should_be_found_although_hostile_peers_surround_its_key(ulong seed)
    {
        var network = Network(seed);
        Surround(network);
        var (made, asked) = Ask(network, network.Nodes[7], peer => peer.MakeClaim(Make.Claim(Make.Alice, Key, 1, Until), network.Now));
        Assert.InRange(made.Keepers, 10, 20);
        Assert.InRange(asked, Hostile, MaxContacts);

        foreach (var asker in network.Nodes.Take(20))
        {
            (var found, asked) = Ask(network, asker, peer => peer.FindClaims(Key, network.Now));
            Assert.Single(found.Claims);
            Assert.InRange(found.Keepers, 6, 20);
            Assert.InRange(asked, Hostile, MaxContacts);
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_second_claim_should_be_told_to_everybody_although_hostile_peers_are_closer_to_the_key()
    {
        var network = Network(seed: 1);
        Surround(network);
        Ask(network, network.Nodes[7], peer => peer.MakeClaim(Make.Claim(Make.Alice, Key, 1, Until), network.Now));
        Assert.True(
            Ask(network, network.Nodes[8], peer => peer.MakeClaim(Make.Claim(Make.Alice, Key, 2, Until), network.Now)).Result.IsConflict);
        network.RunFor(TimeSpan.FromSeconds(5));
        Assert.All(network.Nodes.Where(node => node.Lie is null), node => Assert.Equal(1, node.Counters.ClaimConflicts));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void A_claim_should_outlive_its_first_keepers_although_hostile_peers_surround_its_key()
    {
        var network = Network(seed: 1);
        Ask(network, network.Nodes[7], peer => peer.MakeClaim(Make.Claim(Make.Alice, Key, 1, Until), network.Now));
        Surround(network);
        var first = network.Nodes.Where(node => node.Lie is null && node.Peer.Peer.Features.ClaimKeysKept > 0).ToList();
        foreach (var keeper in first)
        {
            // New peers replace the departed ones, so the keeper range stays as dense as it was.
            Join(network, network.Add(id: Ids.At(Ids.Number(keeper.Id) ^ 1)));
            keeper.Crash();
            network.RunFor(TimeSpan.FromMinutes(1));
        }

        Assert.Single(Ask(network, network.Alive.First(), peer => peer.FindClaims(Key, network.Now)).Result.Claims);
    }

    private static VirtualNetwork Network(ulong seed)
    {
        var network = new VirtualNetwork(seed: seed);
        network.JoinAll(120, TimeSpan.FromMilliseconds(5));
        return network;
    }

    /// <summary>Hostile peers join like all others, so everybody knows them, and then begin to lie.</summary>
    private static void Surround(VirtualNetwork network)
    {
        var hostile = Enumerable.Range(1, Hostile).Select(i => network.Add(id: Ids.At(Ids.Number(Key) ^ (i * Step)))).ToArray();
        foreach (var node in hostile)
            Join(network, node);

        Contact[] friends = [.. hostile.Take(40).Select(node => node.Contact)];
        foreach (var node in hostile)
        {
            node.Lie = frame => frame switch
            {
                PingFrame ping => new PongFrame(ping.Request),
                FindNodeFrame find => new FindNodeReplyFrame(find.Request, friends),
                KeepClaimFrame keep => new KeptClaimsFrame(keep.Request, ClaimOutcome.Kept, []),
                FindClaimsFrame find => new KeptClaimsFrame(find.Request, ClaimOutcome.Kept, []),
                _ => null,
            };
        }
    }

    private static void Join(VirtualNetwork network, VirtualNode node)
    {
        node.Do(peer => peer.Join([network.Nodes.First(other => other.IsAlive && other.Lie is null).Contact], network.Now));
        network.RunUntil(node.Has<JoinCompleted>);
    }

    /// <summary>Makes or finds a claim, and counts the peers that receive a request for it.</summary>
    private static (ClaimResult Result, int Asked) Ask(VirtualNetwork network, VirtualNode node, Action<LocalPeer> question)
    {
        var asked = new HashSet<PeerId>();
        node.Forget();
        node.Asked = asked;
        node.Do(question);
        network.RunUntil(node.Has<ClaimCompleted>);
        node.Asked = null;
        return (node.Last<ClaimCompleted>().Result, asked.Count);
    }
}
