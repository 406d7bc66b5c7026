using FsCheck.Xunit;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Supernode;

public sealed class FirstBroadcastTests
{
    [Property(MaxTest = 40, Replay = FixedSeed.Replay)]
    public void A_broadcast_right_after_joining_should_reach_the_other_peer_whichever_is_elected(ulong seed)
    {
        var network = new VirtualNetwork(new PeerSettings { Strategy = RoutingStrategy.Hybrid }, seed);
        var (first, second) = (network.Add(), network.Add());
        first.Do(peer => peer.Join([], network.Now));
        second.Do(peer => peer.Join([first.Contact], network.Now));
        network.RunUntil(second.Has<JoinCompleted>);

        second.Do(peer => peer.BroadcastAcknowledged("notice", default, TimeSpan.FromSeconds(10), network.Now));
        network.RunUntil(second.Has<ReachKnown>);

        Assert.Equal((1, true), (second.Last<ReachKnown>().Reached, second.Last<ReachKnown>().IsComplete));
    }
}
