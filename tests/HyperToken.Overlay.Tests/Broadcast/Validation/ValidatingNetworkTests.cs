using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Broadcast.Validation;

/// <summary>Whole networks in which the last peer publishes, and has no validator of its own.</summary>
public sealed class ValidatingNetworkTests
{
    /// <summary>Repair begins later, so whatever arrives by then has come along the tree.</summary>
    private static readonly TimeSpan BeforeRepair = TimeSpan.FromMilliseconds(900);

    private static readonly TimeSpan BeyondRetention = TimeSpan.FromMinutes(5);
    private static readonly MessageVerdict Junk = MessageVerdict.Reject("junk");

    private VirtualNetwork _network = null!;

    private VirtualNode Origin => _network.Nodes[^1];

    private IEnumerable<VirtualNode> Others => _network.Nodes.SkipLast(1);

    [Fact]
    public void Junk_should_stop_at_its_first_hop_and_be_neither_fetched_again_nor_missed_there()
    {
        Join(120);
        var asked = new List<VirtualNode>();
        Others.ToList().ForEach(node => node.Validate(_ =>
        {
            asked.Add(node);
            return Junk;
        }));

        Broadcast();
        _network.RunFor(BeyondRetention);

        Assert.All(Others, node => Assert.Equal((0, 0), (node.Delivered.Count, node.Counters.PayloadsSent)));
        Assert.Equal(asked.Distinct(), asked);
        Assert.All(asked, node => Assert.Equal((1, 0), (node.Counters.PayloadsReceived, node.Counters.Missed)));
        Assert.NotEmpty(asked);
    }

    [Theory]
    [InlineData("drop")]
    [InlineData("ignore")]
    [InlineData("fail")]
    [InlineData("hang")]
    [InlineData("ban")]
    public void Peers_that_do_not_forward_should_cut_nobody_off_and_lose_no_trust(string how)
    {
        Join(120);
        var (declining, others) = (Others.Where((_, index) => index % 4 == 0).ToList(), Others.Where((_, index) => index % 4 > 0));
        declining.ForEach(node => Decline(node, how));

        Broadcast();
        _network.RunFor(BeforeRepair);

        Assert.All(others, node => Assert.Equal((1, 0), (node.Delivered.Count, node.Counters.Repaired)));
        _network.RunFor(TimeSpan.FromSeconds(30));
        Assert.All(declining, node => Assert.Equal((0, 0), (node.Delivered.Count, node.Counters.PayloadsSent)));
        Assert.All(_network.Nodes, node => Assert.Equal(0, node.Peer.Peer.Features.Broadcasts.Scores.Count));
    }

    [Fact]
    public void Dropped_messages_should_be_judged_once_and_neither_missed_nor_held_against_their_author()
    {
        Join(10);
        var node = _network.Nodes[0];
        Decline(node, "drop");

        for (var i = 0; i < 50; i++)
            Broadcast();
        _network.RunFor(BeyondRetention);

        Assert.Equal(50, node.Counters.ValidationsWith(ValidationOutcome.Dropped));
        Assert.Equal((0, 0, 0), (node.Delivered.Count, node.Counters.Missed, node.Counters.Mutes));
        Assert.All(Others.Skip(1), other => Assert.Equal(50, other.Delivered.Count));
    }

    [Fact]
    public void One_peer_that_rejects_should_not_cut_off_its_subtree()
    {
        Join(200);
        var sent = new List<(Contact To, Frame Frame)>();
        _network.Sent = (to, frame) => sent.Add((to, frame));
        Broadcast();
        var hostile = _network.Find(sent.MaxBy(each => (each.Frame as BroadcastFrame)?.Header.Height).To.Id);
        hostile.Validate(_ => Junk);

        _network.RunFor(BeforeRepair);

        Assert.Equal([hostile], Others.Where(node => node.Delivered.Count == 0));
    }

    [Fact]
    public void Peers_that_forward_junk_in_good_faith_should_lose_no_trust()
    {
        Join(200);
        Others.Where((_, index) => index % 2 == 0).ToList().ForEach(node => node.Validate(_ => Junk));

        for (var i = 0; i < 100; i++)
        {
            Broadcast();
            _network.RunFor(TimeSpan.FromMilliseconds(200));
        }

        _network.RunFor(TimeSpan.FromSeconds(10));
        Assert.All(_network.Nodes, node => Assert.Equal(0, node.Counters.RegionsNotServed));
    }

    [Fact]
    public void Slow_validators_everywhere_should_lose_nothing_and_cost_few_copies()
    {
        const int Messages = 60;
        Join(200);
        Others.ToList().ForEach(node => node.Validate(_ => MessageVerdict.Accept, delay: TimeSpan.FromMilliseconds(400)));

        for (var i = 0; i < Messages; i++)
        {
            Broadcast();
            _network.RunFor(TimeSpan.FromMilliseconds(500));
        }

        _network.RunFor(TimeSpan.FromSeconds(10));
        Assert.All(Others, node => Assert.Equal(Messages, node.Delivered.Count));
        Assert.InRange(Others.Average(node => node.Counters.PayloadsReceived) / Messages, 1, 1.2);
        Assert.All(_network.Nodes, node => Assert.Equal(0, node.Counters.RegionsNotServed));
    }

    [Fact]
    public void A_message_should_be_delivered_once_the_validator_can_judge_it()
    {
        Join(10);
        var isUp = false;
        var node = _network.Nodes[0];
        node.Validate(_ => isUp ? MessageVerdict.Accept : MessageVerdict.Ignore);
        Broadcast();
        _network.RunFor(TimeSpan.FromSeconds(60));
        Assert.Empty(node.Delivered);

        isUp = true;
        _network.RunFor(BeyondRetention);

        Assert.Single(node.Delivered);
        Assert.Equal((1, 0), (node.Counters.PayloadsReceived, node.Counters.Missed));
    }

    [Fact]
    public void A_message_that_is_never_judged_should_be_reported_as_missed_once()
    {
        Join(10);
        var node = _network.Nodes[0];
        node.Validate(_ => MessageVerdict.Ignore);

        Broadcast();
        _network.RunFor(BeyondRetention);

        Assert.Equal(new BroadcastsLost(Origin.Id, First: 1, Last: 1, Count: 1), node.Last<BroadcastsLost>());
        Assert.Equal((1, 0), (node.Counters.Missed, node.Peer.Peer.Features.HeldBackCount));
    }

    [Fact]
    public void Messages_beyond_the_limit_should_arrive_by_repair()
    {
        var few = new BroadcastSettings { Validation = new ValidationSettings { MaxWaiting = 4 } };
        Join(5, new PeerSettings { Broadcast = few });
        var node = _network.Nodes[0];
        node.Validate(_ => MessageVerdict.Accept, delay: TimeSpan.FromMilliseconds(50));

        for (var i = 0; i < 20; i++)
            Broadcast();
        _network.RunUntil(() => node.Counters.ValidationsWith(ValidationOutcome.Overflow) > 0);
        Assert.Equal(4, node.Peer.Peer.Features.HeldBackCount);
        _network.RunFor(BeyondRetention);

        Assert.Equal(Enumerable.Range(1, 20), node.Delivered.Select(message => (int)message.Sequence).Order());
        Assert.Equal(0, node.Peer.Peer.Features.Broadcasts.Scores.Count);
    }

    [Theory]
    [InlineData("reject")]
    [InlineData("drop")]
    [InlineData("ignore")]
    [InlineData("hang")]
    [InlineData("ban")]
    public void The_overlays_own_messages_should_pass_even_in_a_pack_with_junk(string how)
    {
        Join(80);
        Others.ToList().ForEach(node => Decline(node, how));
        var hasSentPack = false;
        _network.Sent = (_, frame) => hasSentPack |= frame is BroadcastFrame { Envelope.Count: > 2 };

        for (var i = 0; i < 30; i++)
            Origin.Do(peer => peer.BroadcastPacked(i % 3 == 1 ? InternalMessageTypes.Topic : "line", new byte[10], _network.Now));
        _network.RunFor(TimeSpan.FromSeconds(30));

        Assert.True(hasSentPack);
        Assert.All(
            Others, node => Assert.Equal(Enumerable.Repeat(InternalMessageTypes.Topic, 10), node.Delivered.Select(each => each.Type)));
    }

    [Theory]
    [InlineData("drop", 1)]
    [InlineData("ignore", 1)]
    [InlineData("hang", 1)]
    [InlineData("ban", 1)]
    [InlineData("reject", 0)]
    public void Leaves_should_get_what_their_supernodes_have_not_found_to_be_junk(string how, int expected)
    {
        Join(30, new PeerSettings { Strategy = RoutingStrategy.Supernode, Supernode = SupernodePreset.Quick.Settings });
        var supernodes = _network.Nodes.Where(node => !node.Peer.Peer.Neighbours.IsLeaf).ToList();
        var origin = supernodes[0];
        var ownLeaves = origin.Peer.Peer.Neighbours.Role!;
        var leaves = _network.Nodes.Except(supernodes)
            .Where(leaf => ownLeaves.PrimaryLeaves.Concat(ownLeaves.StandbyLeaves).All(own => own.Id != leaf.Id)).ToList();
        supernodes[1..].ForEach(node => Decline(node, how, origin));

        origin.Do(peer => peer.Broadcast("line", new byte[10], _network.Now));
        _network.RunFor(TimeSpan.FromSeconds(30));

        Assert.NotEmpty(leaves);
        Assert.All(leaves, leaf => Assert.Equal(expected, leaf.Delivered.Count));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(4, true)]
    public void A_declined_message_should_go_to_a_standby_leaf_that_was_primary_when_it_was_published(byte ageSeconds, bool expected)
    {
        Join(30, new PeerSettings { Strategy = RoutingStrategy.Supernode, Supernode = SupernodePreset.Quick.Settings });
        var supernode = _network.Nodes.First(node => node != Origin && node.Peer.Peer.Neighbours.Role!.PrimaryLeaves.Count > 1);
        var leaf = _network.Find(supernode.Peer.Peer.Neighbours.Role!.PrimaryLeaves.First(each => each.Id != Origin.Id).Id);
        Decline(supernode, "ban");

        // The leaf's own heartbeats would make it primary again.
        supernode.Drops = _ => true;
        supernode.Do(peer => peer.Receive(leaf.Contact, new RegisterFrame(IsPrimary: false, Score: 0, IsEligible: false), _network.Now));
        _network.RunFor(TimeSpan.FromSeconds(2));

        Broadcast();
        var envelope = Assert.Single(Origin.Memory.Recent());
        var repaired = new BroadcastFrame(new HopHeader(envelope.Id, BroadcastPlan.Repair, ageSeconds, Hops: 1), envelope);
        List<(PeerId To, FrameKind Kind)> sent = [];
        _network.Sent = (to, frame) => sent.Add((to.Id, frame.Kind));
        supernode.Do(peer => peer.Receive(Origin.Contact, repaired, _network.Now));

        Assert.Equal(expected, sent.Contains((leaf.Id, FrameKind.Broadcast)));
    }

    [Fact]
    public void A_leaf_should_turn_to_its_next_supernode_at_once_if_one_declines()
    {
        Join(30, new PeerSettings { Strategy = RoutingStrategy.Supernode, Supernode = SupernodePreset.Quick.Settings });
        var leaf = _network.Nodes.First(node => node.Peer.Peer.Neighbours.IsLeaf);
        var primary = _network.Find(leaf.Peer.Peer.Neighbours.Role!.Primary!.Id);
        Decline(primary, "ban", leaf);

        leaf.Do(peer => peer.Broadcast("line", new byte[10], _network.Now));
        _network.RunFor(TimeSpan.FromMilliseconds(90));

        Assert.Equal([primary], _network.Nodes.Where(node => node != leaf && node.Delivered.Count == 0));
    }

    [Theory]
    [InlineData(3, 0)]
    [InlineData(null, 9)]
    public void A_count_of_a_batch_should_include_only_peers_that_accept_all_of_it(int? rejected, int reached)
    {
        Join(10);
        Others.ToList().ForEach(node => node.Validate(message => message.Payload.Span[0] == rejected ? Junk : MessageVerdict.Accept));

        SendCountedBatch();

        Assert.Equal(reached, Origin.Last<ReachKnown>().Reached);
    }

    [Fact]
    public void A_count_of_a_batch_should_leave_out_a_peer_for_which_its_first_message_is_too_long()
    {
        _network = new VirtualNetwork();
        var strict = _network.Add(new PeerSettings { Broadcast = new BroadcastSettings { MaxPayloadBytes = 19 } });
        _network.Add().Do(peer => peer.Join([strict.Contact], _network.Now));
        _network.RunFor(TimeSpan.FromSeconds(1));

        SendCountedBatch();

        Assert.Equal((7, 0), (strict.Delivered.Count, Origin.Last<ReachKnown>().Reached));
    }

    [Fact]
    public void A_count_of_a_batch_should_not_wait_for_a_peer_that_hangs()
    {
        Join(10);
        var hanging = _network.Nodes[3];
        _network.CanReach = (from, to) => from != hanging && to != hanging;
        var began = _network.Now;

        SendCountedBatch();

        Assert.InRange(_network.Now - began, TimeSpan.Zero, TimeSpan.FromSeconds(1.5));
        Assert.False(Origin.Last<ReachKnown>().IsComplete);
        Assert.InRange(Origin.Last<ReachKnown>().Reached, 1, 8);
    }

    [Fact]
    public void A_count_should_leave_out_the_peers_that_decline_and_still_be_complete()
    {
        Join(60);
        Others.Take(10).ToList().ForEach(node => Decline(node, "ban"));

        Origin.Do(peer => peer.BroadcastAcknowledged("line", new byte[10], TimeSpan.FromSeconds(30), _network.Now));
        _network.RunUntil(Origin.Has<ReachKnown>);

        Assert.Equal((49, true), (Origin.Last<ReachKnown>().Reached, Origin.Last<ReachKnown>().IsComplete));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_large_message_should_be_validated_once_and_whole_before_anybody_reads_it(bool isGood)
    {
        Join(10);
        var lengths = new List<int>();
        var node = _network.Nodes[0];
        node.Validate(message =>
        {
            lengths.Add(message.Payload.Length);
            return isGood ? MessageVerdict.Accept : Junk;
        });

        Origin.Do(peer => peer.Broadcast("file", new byte[200_000], _network.Now));
        _network.RunFor(BeyondRetention);

        Assert.Equal([200_000], lengths);
        Assert.False(node.Has<PartReceived>());
        Assert.Equal((isGood ? 1 : 0, 0), (node.Delivered.Count, node.Counters.Missed));
        Assert.All(Others.Skip(1), other => Assert.Single(other.Delivered));
    }

    [Fact]
    public void A_large_message_should_not_be_lost_while_small_ones_fill_the_queue()
    {
        Join(3, new PeerSettings { Broadcast = new BroadcastSettings { Validation = new ValidationSettings { MaxWaiting = 4 } } });
        var node = _network.Nodes[0];
        node.Validate(_ => MessageVerdict.Accept, delay: TimeSpan.FromSeconds(1));

        for (var i = 0; i < 4; i++)
            Broadcast();
        Origin.Do(peer => peer.Broadcast("file", new byte[200_000], _network.Now));
        _network.RunFor(BeyondRetention);

        Assert.Equal((5, 0), (node.Delivered.Count, node.Counters.Missed));
    }

    [Fact]
    public void A_ban_should_stop_the_chunks_of_a_large_message_too()
    {
        Join(10);
        var node = _network.Nodes[0];
        Decline(node, "ban");

        Origin.Do(peer => peer.Broadcast("file", new byte[200_000], _network.Now));
        _network.RunFor(BeyondRetention);

        Assert.Equal((0, 0, 0), (node.Delivered.Count, node.Counters.PayloadsSent, node.Counters.Missed));
        Assert.All(Others.Skip(1), other => Assert.Single(other.Delivered));
    }

    private void SendCountedBatch()
    {
        ReadOnlyMemory<byte>[] lines = [.. Enumerable.Range(0, 8).Select(number => Enumerable.Repeat((byte)number, 20 - number).ToArray())];
        var limit = TimeSpan.FromSeconds(30);
        Origin.Do(peer => peer.Run(turn => peer.Peer.Outbox.SendCounted("line", lines, limit, isImpatient: true, turn), _network.Now));
        _network.RunUntil(Origin.Has<ReachKnown>);
    }

    private void Join(int peers, PeerSettings? settings = null)
    {
        _network = new VirtualNetwork(settings);
        _network.JoinAll(peers, every: TimeSpan.FromMilliseconds(100));
        _network.RunFor(TimeSpan.FromSeconds(settings?.Strategy == RoutingStrategy.Supernode ? 60 : 5));
        if (settings?.Strategy == RoutingStrategy.Supernode)
            return;

        // Only a link tells a peer that its neighbour understands a decline.
        foreach (var (node, other) in _network.Nodes.SelectMany(_ => _network.Nodes, (node, other) => (node, other)))
        {
            if (node != other)
                node.Do(peer => peer.Handle(new LinkOpened(other.Contact), _network.Now));
        }
    }

    private void Broadcast() => Origin.Do(peer => peer.Broadcast("line", new byte[10], _network.Now));

    private void Decline(VirtualNode node, string how, VirtualNode? origin = null)
    {
        if (how == "ban")
        {
            // A member of the cluster keeps its link, so that its messages are declined like any others.
            node.Peer.Peer.Neighbours.IsClusterMember = _ => true;
            node.Peer.Peer.Handle(
            new HostCommand.UseBans(BanList.Empty.With((origin ?? Origin).Id, Instant.Never, _network.Now)!), _network.Now, node);
            return;
        }

        node.Validate(_ => how switch
        {
            "reject" => Junk,
            "drop" => MessageVerdict.Drop,
            "ignore" => MessageVerdict.Ignore,
            "fail" => MessageVerdict.Failure,
            _ => null,
        });
    }
}
