using Akka.Actor;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Stopping;

namespace HyperToken.Tests;

/// <summary>Peers end with their actor system, and cost its shutdown nothing once they have stopped.</summary>
public sealed class ShutdownTests : LiveTestKit
{
    [Fact]
    public async Task Peers_that_have_stopped_should_leave_nothing_for_the_shutdown_to_do()
    {
        var peers = await StartNetworkAsync(20);
        Assert.Equal(20, Extension.RunningPeers.Count());

        await Task.WhenAll(peers.Select((peer, index) => index % 2 == 0 ? peer.KillAsync() : peer.LeaveAsync()));

        await AwaitAssertAsync(() => Assert.Empty(Extension.RunningPeers), WaitTimeout);
    }

    [Fact]
    public async Task A_leaf_that_is_between_two_supernodes_should_leave_in_order_at_a_shutdown()
    {
        var settings = Extension.Settings with { Peer = Extension.Settings.Peer with { Strategy = RoutingStrategy.Supernode } };
        var leaf = await Extension.StartPeerAsync(new PeerOptions { Keys = KeyPair.Generate(), Settings = settings });

        await leaf.Stop.StopAtShutdownAsync(StopPhase.OfPeers).WaitAsync(WaitTimeout);

        Assert.True(leaf.Stop.IsRequested);
    }

    [Fact]
    public async Task Concurrent_calls_to_leave_should_all_complete()
    {
        var peers = await StartNetworkAsync(2);

        // The peer must not have left before the second call.
        var actor = (IInternalActorRef)peers[1].Actor;
        actor.Suspend();
        var both = Task.WhenAll(peers[1].LeaveAsync(), peers[1].LeaveAsync());
        actor.Resume();
        await both.WaitAsync(WaitTimeout);

        Assert.True(peers[1].Stopped.IsCancellationRequested);
    }
}
