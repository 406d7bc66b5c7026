using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Overlay.Tests.Broadcast.Repair;

/// <summary>A burst pushes earlier messages out of the digests of the latest ones, and subscribers wait only 15 s for those.</summary>
public sealed class BurstRepairTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 30)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_message_that_is_lost_just_before_a_burst_should_arrive_within_seconds(int seed)
    {
        // An epidemic has no acknowledgements, so only repair brings the message.
        var network = new VirtualNetwork(new PeerSettings { Broadcast = new() { Plan = BroadcastPlan.Epidemic } }, (ulong)seed);
        network.JoinAll(4, TimeSpan.FromMilliseconds(5));
        var (publisher, subscriber) = (network.Nodes[0], network.Nodes[3]);
        Publish(1);
        network.CanReach = (_, to) => to != subscriber;
        Publish(1);
        network.CanReach = static (_, _) => true;
        Publish(1500);
        Assert.Equal(1501, subscriber.Delivered.Count);

        network.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal(1502, subscriber.Delivered.Count);

        void Publish(int count)
        {
            for (var i = 0; i < count; i++)
                publisher.Do(peer => peer.Broadcast("line", new byte[10], network.Now));

            network.RunFor(TimeSpan.FromMilliseconds(50));
        }
    }
}
