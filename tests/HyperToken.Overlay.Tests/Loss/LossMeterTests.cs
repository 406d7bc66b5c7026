using HyperToken.Overlay.Loss;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Loss;

public sealed class LossMeterTests
{
    private const int Peers = 20;

    private readonly VirtualNetwork _network = new(new PeerSettings { Strategy = RoutingStrategy.Supernode, MayLoseFrames = true });

    private int LossyPeers => _network.Nodes.Count(node => node.Peer.Peer.Neighbours.IsLossy);

    private int MostSupernodesOfALeaf => _network.Nodes.Max(node => node.Peer.Peer.Neighbours.Role!.Supernodes.Count);

    [Fact]
    public void Peers_should_notice_when_a_loss_begins_and_when_it_has_ended()
    {
        _network.JoinAll(Peers, every: TimeSpan.FromMilliseconds(50));
        Broadcast(minutes: 3);
        Assert.Equal(0, LossyPeers);

        _network.LossPercent = 2;
        Broadcast(minutes: 6);
        Assert.InRange(LossyPeers, Peers - 2, Peers);
        Assert.Equal(5, MostSupernodesOfALeaf);

        _network.LossPercent = 0;
        Broadcast(minutes: 30);
        Assert.Equal((0, 3), (LossyPeers, MostSupernodesOfALeaf));
    }

    [Fact]
    public void An_idle_network_should_send_no_probes_and_forget_what_a_liar_has_said()
    {
        _network.JoinAll(Peers, every: TimeSpan.FromMilliseconds(50));
        _network.RunFor(TimeSpan.FromMinutes(1));
        var lie = new LossProbeFrame(Number: 1, IsAnswer: false, Estimate: 1);
        _network.Nodes[1].Do(peer => peer.Receive(_network.Nodes[0].Contact, lie, _network.Now));
        Assert.Equal(1, LossyPeers);
        _network.Sent = static (_, frame) => Assert.IsNotType<LossProbeFrame>(frame);

        _network.RunFor(TimeSpan.FromMinutes(6));

        Assert.Equal(0, LossyPeers);
    }

    [Fact]
    public void A_peer_that_has_stalled_should_say_so_in_its_answer()
    {
        var meter = new LossMeter(memory: null, new RandomSource(1));
        var output = new RecordingOutput();

        foreach (var milliseconds in (int[])[0, 100, 400])
        {
            var turn = Turns.Of(Instant.Zero + TimeSpan.FromMilliseconds(milliseconds), output);
            meter.OnFrame(Ids.Peer(1), new LossProbeFrame(Number: 1, IsAnswer: false, Estimate: null), turn);
        }

        Assert.Equal([false, false, true], output.TakeSent<LossProbeFrame>().Select(sent => sent.Frame.IsLate));
    }

    private void Broadcast(int minutes)
    {
        for (var i = 0; i < 2 * minutes; i++)
        {
            _network.Nodes[0].Do(peer => peer.Broadcast("line", new byte[10], _network.Now));
            _network.RunFor(TimeSpan.FromSeconds(30));
        }
    }
}
