using HyperToken.Overlay.Claims;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Claims;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.LifeCycle;

public sealed class ClaimLifeCycleTests
{
    private const int Claims = 30;

    private readonly VirtualNetwork _network = new();

    [Fact]
    public void A_peer_that_has_caught_up_should_have_all_its_claims()
    {
        StartWithClaims(3);
        var newcomer = Join();

        Do(newcomer, peer => peer.CatchUpOnClaims(_network.Now, newcomer));
        Assert.False(HoldingOf(newcomer).IsSettled);
        _network.RunUntil(() => HoldingOf(newcomer).IsSettled);

        Assert.Equal(Claims, newcomer.Peer.Peer.ClaimKeysKept);
    }

    [Fact]
    public void Keepers_that_drain_together_should_hand_their_claims_to_those_that_stay()
    {
        var old = StartWithClaims(6);
        VirtualNode[] staying = [Join(), Join()];

        Drain(old);

        Assert.All(old, node => Assert.Equal((0L, 0L), (HoldingOf(node).Missing, HoldingOf(node).LastCopies)));
        Assert.All(staying, node => Assert.Equal(Claims, node.Peer.Peer.ClaimKeysKept));
    }

    [Fact]
    public void A_keeper_that_has_crashed_should_not_end_a_hand_over()
    {
        var old = StartWithClaims(2);
        VirtualNode[] others = [Join(), Join()];
        others[0].Crash();

        Drain(old);

        Assert.Equal(0, HoldingOf(old[0]).Missing);
        Assert.Equal(Claims, others[1].Peer.Peer.ClaimKeysKept);
    }

    [Fact]
    public void Keepers_that_all_drain_should_know_that_nobody_stays_until_one_joins()
    {
        var old = StartWithClaims(3);
        Drain(old);
        Assert.All(old, node => Assert.Equal((Successors.None, (long)Claims), (HoldingOf(node).Successors, HoldingOf(node).LastCopies)));

        var newcomer = Join();
        _network.RunUntil(() => HoldingOf(old[0]).IsSettled);

        Assert.Equal(Claims, newcomer.Peer.Peer.ClaimKeysKept);
    }

    private static Holding HoldingOf(VirtualNode node) => node.Peer.Peer.MeasureClaims();

    private VirtualNode[] StartWithClaims(int peers)
    {
        _network.JoinAll(peers, TimeSpan.FromMilliseconds(5));
        var author = _network.Nodes[0];
        for (var key = 0; key < Claims; key++)
        {
            author.Forget();
            author.Do(peer => peer.MakeClaim(Make.Claim(Make.Alice, Claim.KeyOf($"coin {key}"), value: 1, until: 3600), _network.Now));
            _network.RunUntil(author.Has<ClaimCompleted>);
            _network.RunFor(TimeSpan.FromSeconds(1));
        }

        return [.. _network.Nodes];
    }

    private VirtualNode Join()
    {
        var node = _network.Add();
        node.Do(peer => peer.Join([_network.Nodes[0].Contact], _network.Now));
        _network.RunUntil(node.Has<JoinCompleted>);
        return node;
    }

    private void Drain(VirtualNode[] nodes)
    {
        Array.ForEach(nodes, node => Do(node, peer => peer.SetDraining(true, _network.Now, node)));
        _network.RunUntil(() => nodes.All(node => HoldingOf(node) is { IsSettled: true } or { Successors: Successors.None }));
    }

    /// <summary>A <see cref="LocalPeer"/> reads its component's deadline again only after an input of its own.</summary>
    private void Do(VirtualNode node, Action<PeerComponent> input) => node.Do(peer =>
    {
        input(peer.Peer);
        peer.Advance(_network.Now);
    });
}
