using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Tests.Strategy;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Broadcast.Repair;

/// <summary>All peers run on one machine, which is busy with other work for some time and falls behind.</summary>
public sealed class SlowMachineTests
{
    private static readonly PeerSettings Settings = new() { Strategy = RoutingStrategy.Hybrid, Supernode = SupernodePreset.Quick.Settings };

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public void Retransmissions_of_late_messages_should_not_cause_a_congestion_collapse(ulong seed)
    {
        // This uses 60 % of the machine.
        var cost = TimeSpan.FromMicroseconds(250);
        var network = new VirtualNetwork(Settings, seed);
        network.JoinAll(60, TimeSpan.FromMilliseconds(20));
        network.RunFor(TimeSpan.FromSeconds(30));
        network.Cost = cost;
        var flow = new MessageFlow(network, TimeSpan.FromMilliseconds(100));
        network.RunFor(TimeSpan.FromSeconds(5));
        Assert.InRange(network.Backlog, TimeSpan.Zero, TimeSpan.FromMilliseconds(100));

        network.Cost = 3 * cost;
        network.RunFor(TimeSpan.FromSeconds(10));
        Assert.True(network.Backlog > TimeSpan.FromSeconds(1), "The machine is quick enough: nothing was tried.");

        network.Cost = cost;
        network.RunFor(TimeSpan.FromSeconds(30));
        Assert.InRange(network.Backlog, TimeSpan.Zero, TimeSpan.FromMilliseconds(100));
        flow.Close();
        network.RunFor(TimeSpan.FromSeconds(20));
        Assert.Empty(flow.LaterThan(TimeSpan.FromMinutes(1)));
        Assert.Empty(flow.Repeated);
    }
}
