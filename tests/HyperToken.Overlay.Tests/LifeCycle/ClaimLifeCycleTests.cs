using HyperToken.Overlay.Claims;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Tests.Claims;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.LifeCycle;

public sealed class ClaimLifeCycleTests
{
    private const int Claims = 30;

    private readonly VirtualNetwork _network = new();
    private readonly List<string> _warnings = [];

    [Fact]
    public void A_peer_that_has_caught_up_should_have_all_its_claims()
    {
        StartWithClaims(3);
        var newcomer = Join();

        Do(newcomer, peer => peer.Handle(new HostCommand.CatchUpOnClaims(), _network.Now, newcomer));
        Assert.False(HoldingOf(newcomer).IsSettled);
        _network.RunUntil(() => HoldingOf(newcomer).IsSettled);

        Assert.Equal(Claims, newcomer.Peer.Peer.Features.ClaimKeysKept);
    }

    [Theory]
    [InlineData(5, RequestNumbers.Greeting)]
    [InlineData(30, RequestNumbers.Greeting)]
    [InlineData(5, RequestNumbers.FirstFetch + 1)]
    [InlineData(30, RequestNumbers.FirstFetch + 1)]
    public void A_peer_whose_only_neighbour_stalls_should_be_ready_only_when_it_has_its_claims(int seconds, ulong stallsAt)
    {
        var old = StartWithClaims(1)[0];
        var newcomer = Join();
        var stall = new Stall(_network, old, frame => frame is FindClaimsFrame find && find.Request == stallsAt);
        var lifeCycle = CatchUp(newcomer);

        Assert.False(Follow(lifeCycle, newcomer, seconds, IsReady));
        Assert.Contains($"{old.Contact} does not respond", lifeCycle.Probe(_network.Now).Obstacle?.Text);
        stall.End();

        Assert.True(Follow(lifeCycle, newcomer, seconds: 15, IsReady));
        Assert.Equal(Claims, newcomer.Peer.Peer.Features.ClaimKeysKept);
        Assert.Empty(_warnings);
    }

    [Fact]
    public void A_peer_should_also_wait_for_a_neighbour_that_has_stalled_during_the_join()
    {
        var old = StartWithClaims(1)[0];
        var newcomer = Join();
        var stall = new Stall(_network, old, _ => true);
        Suspect(newcomer, old);
        var lifeCycle = CatchUp(newcomer);

        Assert.False(Follow(lifeCycle, newcomer, seconds: 5, IsReady));
        stall.End();

        Assert.True(Follow(lifeCycle, newcomer, seconds: 15, IsReady));
        Assert.Equal(Claims, newcomer.Peer.Peer.Features.ClaimKeysKept);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_peer_whose_only_neighbour_stays_silent_should_become_ready_with_a_warning(bool doDialsTimeOut)
    {
        var old = StartWithClaims(1)[0];
        var newcomer = Join();
        old.Drops = _ => true;
        var lifeCycle = CatchUp(newcomer);
        var failure = new SendFailed(old.Contact, new FindClaimsFrame(RequestNumbers.Greeting, newcomer.Id));
        if (doDialsTimeOut)
            _network.After(TimeSpan.FromSeconds(5), () => newcomer.Do(peer => peer.Handle(failure, _network.Now)));

        Assert.True(Follow(lifeCycle, newcomer, seconds: 45, IsReady));
        Assert.Contains($"{old.Contact} does not respond", Assert.Single(_warnings));

        _network.RunFor(2 * NodeLifeCycle.PartitionTimeout);
        Assert.True(HoldingOf(newcomer).IsSettled);
    }

    [Fact]
    public void A_silent_minority_should_not_keep_a_peer_from_being_ready()
    {
        var old = StartWithClaims(3);
        var newcomer = Join();
        old[1].Drops = _ => true;

        Assert.True(Follow(CatchUp(newcomer), newcomer, seconds: 4, IsReady));
        Assert.Equal(Claims, newcomer.Peer.Peer.Features.ClaimKeysKept);
        Assert.Empty(_warnings);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 4)]
    public void A_neighbour_that_has_left_should_not_be_waited_for(int leavesAfter, int seconds)
    {
        var old = StartWithClaims(1)[0];
        var newcomer = Join();
        old.Drops = _ => true;
        _network.After(TimeSpan.FromSeconds(leavesAfter), () =>
        {
            old.Drops = null;
            old.Crash();
        });

        Assert.True(Follow(CatchUp(newcomer), newcomer, seconds, IsReady));
        Assert.Empty(_warnings);
    }

    [Fact]
    public void A_neighbour_that_sends_no_digest_should_not_be_waited_for()
    {
        _network.JoinAll(1, TimeSpan.FromMilliseconds(5));
        var newcomer = Join();
        _network.Nodes[0].Lie = frame => frame is FindClaimsFrame find ? new KeptClaimsFrame(find.Request, ClaimOutcome.Kept, []) : null;

        Assert.True(Follow(CatchUp(newcomer), newcomer, seconds: 1, IsReady));
        Assert.Empty(_warnings);
    }

    [Theory]
    [InlineData(4, false)]
    [InlineData(30, false)]
    [InlineData(4, true)]
    public void A_hand_over_should_wait_for_its_only_successor_while_that_stalls(int seconds, bool isSuspect)
    {
        var old = StartWithClaims(1)[0];
        var successor = Join();
        var stall = new Stall(_network, successor, _ => true);
        if (isSuspect)
            Suspect(old, successor);
        var lifeCycle = BeginDrain(old);

        Assert.False(Follow(lifeCycle, old, seconds, HasHandOverEnded));
        stall.End();

        Assert.True(Follow(lifeCycle, old, seconds: 5, HasHandOverEnded));
        Assert.Equal(DrainState.Done, lifeCycle.DrainStateOf(_network.Now));
        Assert.Equal(Claims, successor.Peer.Peer.Features.ClaimKeysKept);
    }

    [Fact]
    public void Late_responses_should_not_confirm_a_later_hand_over()
    {
        var old = StartWithClaims(2)[0];
        var successor = _network.Nodes[1];
        var confirmations = new List<Frame>();
        _network.Sent = (_, frame) =>
            confirmations.AddRange(frame is KeptClaimsFrame kept && RequestNumbers.IsHandOver(kept.Request) ? [kept] : []);
        Drain([old]);
        Do(old, peer => peer.Handle(new HostCommand.SetDraining(false), _network.Now, old));
        successor.Drops = _ => true;

        BeginDrain(old);
        _network.RunFor(TimeSpan.FromSeconds(1));
        old.Do(peer => peer.Receive(successor.Contact, confirmations[^1], _network.Now));

        Assert.Equal(Claims, HoldingOf(old).Missing);
    }

    [Fact]
    public void A_hand_over_should_fail_if_its_only_successor_stays_silent_and_say_so()
    {
        var old = StartWithClaims(1)[0];
        var successor = Join();
        successor.Drops = _ => true;
        var lifeCycle = BeginDrain(old);

        Assert.True(Follow(lifeCycle, old, seconds: 45, HasHandOverEnded));

        Assert.Equal(DrainOutcome.Failed, lifeCycle.DrainStateOf(_network.Now).Outcome);
        Assert.EndsWith($"{successor.Contact} does not respond", lifeCycle.DrainStateOf(_network.Now).Detail);
    }

    [Fact]
    public void A_hand_over_should_not_wait_for_a_successor_that_is_down_but_use_it_when_it_returns()
    {
        var old = StartWithClaims(1)[0];
        var successor = Join();
        successor.IsAlive = false;
        var lifeCycle = BeginDrain(old);
        Assert.True(Follow(lifeCycle, old, seconds: 1, HasHandOverEnded));
        Assert.StartsWith("no other node stays", lifeCycle.DrainStateOf(_network.Now).Detail);

        successor.Restart(keepsMemory: false);
        successor.Do(peer => peer.Join([old.Contact], _network.Now));
        _network.RunUntil(() => HoldingOf(old).IsSettled);

        Assert.Equal(Claims, successor.Peer.Peer.Features.ClaimKeysKept);
    }

    [Fact]
    public void Keepers_that_drain_together_should_hand_their_claims_to_those_that_stay()
    {
        var old = StartWithClaims(6);
        VirtualNode[] staying = [Join(), Join()];

        Drain(old);

        Assert.All(old, node => Assert.Equal((0L, 0L), (HoldingOf(node).Missing, HoldingOf(node).LastCopies)));
        Assert.All(staying, node => Assert.Equal(Claims, node.Peer.Peer.Features.ClaimKeysKept));
    }

    [Fact]
    public void A_keeper_that_has_crashed_should_not_end_a_hand_over()
    {
        var old = StartWithClaims(2);
        VirtualNode[] others = [Join(), Join()];
        others[0].Crash();

        Drain(old);

        Assert.Equal(0, HoldingOf(old[0]).Missing);
        Assert.Equal(Claims, others[1].Peer.Peer.Features.ClaimKeysKept);
    }

    [Fact]
    public void Keepers_that_all_drain_should_know_that_nobody_stays_until_one_joins()
    {
        var old = StartWithClaims(3);
        Drain(old);
        Assert.All(old, node => Assert.Equal((Successors.None, (long)Claims), (HoldingOf(node).Successors, HoldingOf(node).LastCopies)));

        var newcomer = Join();
        _network.RunUntil(() => HoldingOf(old[0]).IsSettled);

        Assert.Equal(Claims, newcomer.Peer.Peer.Features.ClaimKeysKept);
    }

    private static Holding HoldingOf(VirtualNode node) => node.Peer.Peer.Features.MeasureClaims();

    private bool IsReady(NodeLifeCycle lifeCycle) => lifeCycle.Probe(_network.Now).Obstacle?.Text is null;

    private bool HasHandOverEnded(NodeLifeCycle lifeCycle) => lifeCycle.DrainStateOf(_network.Now).Outcome != DrainOutcome.Running;

    private NodeLifeCycle CatchUp(VirtualNode node)
    {
        var lifeCycle = new NodeLifeCycle { GaveUp = _warnings.Add };
        Do(node, peer => peer.Handle(new HostCommand.CatchUpOnClaims(), _network.Now, node));
        lifeCycle.SetJoined(true, _network.Now);
        return lifeCycle;
    }

    private NodeLifeCycle BeginDrain(VirtualNode node)
    {
        var lifeCycle = new NodeLifeCycle();
        lifeCycle.SetDraining(true, _network.Now);
        Do(node, peer => peer.Handle(new HostCommand.SetDraining(true), _network.Now, node));
        return lifeCycle;
    }

    /// <summary>Reports a node's claims to its life cycle, as a host does. Returns whether a condition came true in time.</summary>
    private bool Follow(NodeLifeCycle lifeCycle, VirtualNode node, int seconds, Func<NodeLifeCycle, bool> condition)
    {
        var end = _network.Now + TimeSpan.FromSeconds(seconds);
        while (_network.Now < end)
        {
            lifeCycle.Update(HoldingOf(node), _network.Now);
            if (condition(lifeCycle))
                return true;

            _network.RunFor(TimeSpan.FromMilliseconds(20));
        }

        return false;
    }

    private void Suspect(VirtualNode node, VirtualNode suspect)
    {
        node.Do(peer => peer.Handle(new ContactSuspected(suspect.Contact), _network.Now));
        _network.RunUntil(() => !node.Peer.Peer.Neighbours.Table.Trusts(suspect.Id));
    }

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
        Array.ForEach(nodes, node => Do(node, peer => peer.Handle(new HostCommand.SetDraining(true), _network.Now, node)));
        _network.RunUntil(() => nodes.All(node => HoldingOf(node) is { IsSettled: true } or { Successors: Successors.None }));
    }

    /// <summary>A <see cref="LocalPeer"/> reads its component's deadline again only after an input of its own.</summary>
    private void Do(VirtualNode node, Action<PeerComponent> input) => node.Do(peer =>
    {
        input(peer.Peer);
        peer.Advance(_network.Now);
    });
}
