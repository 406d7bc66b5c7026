using System.Collections.Concurrent;
using Akka.Remote.Transport;
using HyperToken.MultiNode.Kit;

namespace HyperToken.MultiNode.Specs;

/// <summary>A channel begins twice, on both sides of a partition. The first node stays outside it.</summary>
public sealed class ChannelPartitionSpec : ClusterSpec
{
    private const ThrottleTransportAdapter.Direction Both = ThrottleTransportAdapter.Direction.Both;
    private const int Moves = 20;

    private readonly MinorityCutOffSpec.CutNodes _nodes;
    private readonly ConcurrentQueue<string> _received = [];
    private PeerChannel _channel = null!;
    private int _moves;

    public ChannelPartitionSpec() : this(new MinorityCutOffSpec.CutNodes())
    {
    }

    private ChannelPartitionSpec(MinorityCutOffSpec.CutNodes nodes) : base(nodes, typeof(ChannelPartitionSpec)) => _nodes = nodes;

    private RoleName[] Members => [.. Roles.Except([_nodes.First])];

    [MultiNodeFact]
    public async Task Members_that_have_joined_apart_should_all_get_every_message_once_after_the_partition_heals()
    {
        await JoinAllAsync();
        await RunOnAsync(() => _nodes.ForEachCutAsync((node, other) => TestConductor.Blackhole(node, other, Both)), _nodes.First);
        await EnterBarrierAsync("the minority is cut off");
        var mySide = _nodes.Minority.Contains(Myself) ? _nodes.Minority : _nodes.Majority;
        await HaveLinksAsync(mySide.Except([Myself]));

        await RunOnAsync(JoinChannelAsync, Members);
        await EnterBarrierAsync("all members have joined");
        await RunOnAsync(() => PlayAsync(mySide.Intersect(Members)), Members);
        await EnterBarrierAsync("each side has only its own moves");

        await RunOnAsync(() => _nodes.ForEachCutAsync((node, other) => TestConductor.PassThrough(node, other, Both)), _nodes.First);
        await RunOnAsync(() => UntilAllMovesOfAsync(Members), Members);
        await EnterBarrierAsync("the sides have each other's moves");

        await RunOnAsync(() => PlayAsync(Members), Members);
        await RunOnAsync(() => EventuallyAsync(async () => Assert.Equal(3, (await _channel.GetMembersAsync()).Count)), Members);
    }

    private async Task JoinChannelAsync()
    {
        _channel = await Peer.Peer.JoinChannelAsync("poker");
        _ = ReadAsync();
    }

    private async Task ReadAsync()
    {
        await foreach (var move in _channel.ReadAsync<string>("move", Console.WriteLine))
            _received.Enqueue(move.Message);
    }

    private async Task PlayAsync(IEnumerable<RoleName> players)
    {
        for (var i = 0; i < Moves; i++)
            await _channel.BroadcastAsync("move", $"{Myself.Name} {_moves++}");

        await UntilAllMovesOfAsync(players);
    }

    /// <summary>Waits until this node has each move of the other players once, and nothing else.</summary>
    private Task UntilAllMovesOfAsync(IEnumerable<RoleName> players)
    {
        var expected = players.Except([Myself]).SelectMany(_ => Enumerable.Range(0, _moves), (player, move) => $"{player.Name} {move}");
        return EventuallyAsync(() => Assert.Equal(expected.Order(), _received.Order()));
    }
}
