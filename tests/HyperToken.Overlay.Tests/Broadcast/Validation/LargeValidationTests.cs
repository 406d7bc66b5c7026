using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;
using Xunit.Abstractions;

namespace HyperToken.Overlay.Tests.Broadcast.Validation;

/// <summary>A leaf publishes large messages. The other leaves get no junk among them, and all else in time.</summary>
public sealed class LargeValidationTests
{
    private const int Length = 1_000_000;

    private static readonly TimeSpan BeyondRetention = TimeSpan.FromMinutes(7);
    private static readonly MessageVerdict Junk = MessageVerdict.Reject("junk");

    private readonly VirtualNetwork _network =
        new(new PeerSettings { Strategy = RoutingStrategy.Supernode, Supernode = SupernodePreset.Quick.Settings });

    private readonly Dictionary<PeerId, long> _received = [];
    private readonly ITestOutputHelper _output;
    private readonly List<VirtualNode> _supernodes;
    private readonly List<VirtualNode> _leaves;
    private readonly VirtualNode _origin;

    public LargeValidationTests(ITestOutputHelper output)
    {
        _output = output;
        _network.JoinAll(30, every: TimeSpan.FromMilliseconds(100));
        _network.RunFor(TimeSpan.FromSeconds(60));
        _supernodes = _network.Nodes.FindAll(node => !node.Peer.Peer.Neighbours.IsLeaf);
        _origin = _network.Nodes.Except(_supernodes).Last();
        _leaves = [.. _network.Nodes.Except([.. _supernodes, _origin])];
        _network.Sent = (to, frame) =>
            _received[to.Id] = _received.GetValueOrDefault(to.Id) + ((frame as BroadcastFrame)?.Envelope.Length ?? 0);
    }

    /// <summary>A supernode that is the primary of some leaves, but not of the origin.</summary>
    private VirtualNode Primary => _leaves.Select(PrimaryOf).First(supernode => supernode != PrimaryOf(_origin));

    [Theory]
    [InlineData(0, 5)]
    [InlineData(1_000, 3)]
    public void Large_junk_should_reach_no_leaf_and_soon_mute_its_origin(int pauseMillis, int mostForwarded)
    {
        _supernodes.Concat(_leaves).ToList().ForEach(node => node.Validate(_ => Junk));

        for (var i = 0; i < 10; i++)
        {
            Broadcast();
            _network.RunFor(TimeSpan.FromMilliseconds(pauseMillis));
        }

        _network.RunFor(BeyondRetention);

        // Nothing stops the origin from sending its junk to its own contacts, so only what they pass on is limited.
        var forwarded = _supernodes.Average(supernode => supernode.Counters.PayloadsSent) * Chunk.MaxBytes;
        _output.WriteLine($"Most bytes at a leaf: {_leaves.Max(ReceivedBy)}. A server gets {_supernodes.Average(ReceivedBy):0}.");
        _output.WriteLine($"A server sends {forwarded:0}.");
        Assert.InRange(_leaves.Max(ReceivedBy), 0, Length / 10);
        Assert.InRange(forwarded, Length, mostForwarded * Length);
    }

    [Fact]
    public void Junk_should_reach_no_leaf_that_asks_for_repair_or_is_counted()
    {
        _supernodes.ForEach(node => node.Validate(message => message.Payload.Length == Length ? Junk : MessageVerdict.Accept));

        _origin.Do(peer => peer.BroadcastAcknowledged("coin", new byte[Length], TimeSpan.FromSeconds(30), _network.Now));
        _network.RunUntil(_origin.Has<ReachKnown>);
        _supernodes[0].Do(peer => peer.Broadcast("line", new byte[10], _network.Now));
        _network.RunFor(BeyondRetention);

        Assert.True(_origin.Last<ReachKnown>().IsComplete);
        Assert.All(_leaves, leaf => Assert.InRange(ReceivedBy(leaf), 1, 1_000));
    }

    [Theory]
    [InlineData("accept", 500)]
    [InlineData("drop", 500)]
    [InlineData("ignore", 500)]
    [InlineData("slow", 2_000)]
    [InlineData("hang", 2_500)]
    public void Leaves_should_get_one_copy_of_what_their_supernodes_have_not_rejected(string how, int withinMillis)
    {
        var verdict = how switch
        {
            "drop" => MessageVerdict.Drop,
            "ignore" => MessageVerdict.Ignore,
            "hang" => null,
            _ => MessageVerdict.Accept,
        };
        _supernodes.ForEach(node => node.Validate(_ => verdict, TimeSpan.FromSeconds(how == "slow" ? 1.5 : 0)));

        Broadcast();
        _network.RunFor(TimeSpan.FromMilliseconds(withinMillis));
        Assert.All(_leaves, leaf => Assert.Single(leaf.Delivered));

        _network.RunFor(BeyondRetention);
        Assert.InRange(_leaves.Max(ReceivedBy), Length, Length * 1.1);
    }

    [Fact]
    public void A_ban_in_the_middle_of_a_message_should_not_keep_its_first_chunks_from_the_leaves()
    {
        var primary = Primary;
        primary.Validate(_ => MessageVerdict.Accept);
        primary.Peer.Peer.Neighbours.IsClusterMember = _ => true;

        Broadcast();
        _network.RunUntil(() => primary.Counters.PayloadsReceived >= 20);
        var bans = BanList.Empty.With(_origin.Id, Instant.Never, _network.Now)!;
        primary.Do(peer => peer.Handle(new HostCommand.UseBans(bans), _network.Now));
        _network.RunUntil(() => _leaves.TrueForAll(leaf => leaf.Delivered.Count == 1));

        Assert.Empty(primary.Delivered);
        Assert.All(_leaves, leaf => Assert.Equal(0, leaf.Counters.Repaired));
    }

    [Fact]
    public void A_count_should_include_the_leaves_that_wait_for_a_slow_verdict()
    {
        _supernodes.ForEach(node => node.Validate(_ => MessageVerdict.Accept, TimeSpan.FromSeconds(1.5)));

        _origin.Do(peer => peer.BroadcastAcknowledged("coin", new byte[Length], TimeSpan.FromSeconds(30), _network.Now));
        _network.RunUntil(_origin.Has<ReachKnown>);

        Assert.Equal((29, true), (_origin.Last<ReachKnown>().Reached, _origin.Last<ReachKnown>().IsComplete));
        Assert.All(_leaves, leaf => Assert.Single(leaf.Delivered));
    }

    [Theory]
    [InlineData("never completes it")]
    [InlineData("crashes before its verdict")]
    [InlineData("rejects it alone")]
    public void Leaves_should_get_a_message_from_their_standbys_if_their_primary(string fault)
    {
        var primary = Primary;
        _supernodes.ForEach(node => node.Validate(_ => MessageVerdict.Accept));
        primary.Validate(_ => fault == "rejects it alone" ? Junk : null);
        if (fault == "never completes it")
            primary.Drops = IsLateChunk;

        Broadcast();
        _network.RunFor(TimeSpan.FromSeconds(1));
        if (fault == "crashes before its verdict")
            primary.Crash();

        _network.RunFor(TimeSpan.FromSeconds(4));

        Assert.All(_leaves, leaf => Assert.Single(leaf.Delivered));
    }

    [Fact]
    public void Leaves_should_be_told_of_a_message_that_no_supernode_completes()
    {
        foreach (var supernode in _supernodes)
        {
            supernode.Validate(_ => MessageVerdict.Accept);
            supernode.Drops = IsLateChunk;
        }

        Broadcast();
        _network.RunFor(BeyondRetention);

        Assert.All(_leaves, leaf => Assert.Equal(new BroadcastsLost(_origin.Id, 1, 1, Count: 1), leaf.Last<BroadcastsLost>()));
        Assert.InRange(_leaves.Max(ReceivedBy), 0, Length / 10);
    }

    private static bool IsLateChunk(Frame frame) => frame is BroadcastFrame { Envelope.Sequence: > 50 };

    private long ReceivedBy(VirtualNode node) => _received.GetValueOrDefault(node.Id);

    private VirtualNode PrimaryOf(VirtualNode leaf) => SupernodesOf(leaf).First();

    private IEnumerable<VirtualNode> SupernodesOf(VirtualNode leaf) =>
        leaf.Peer.Peer.Neighbours.Role!.Supernodes.Select(supernode => _network.Find(supernode.Id));

    private void Broadcast() => _origin.Do(peer => peer.Broadcast("coin", new byte[Length], _network.Now));
}
