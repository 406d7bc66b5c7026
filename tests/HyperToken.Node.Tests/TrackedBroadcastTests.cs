using System.Diagnostics;
using HyperToken.Node.Up.Broadcasts;

namespace HyperToken.Node.Tests;

public sealed class TrackedBroadcastTests
{
    [Fact]
    public void It_should_not_be_quiet_before_the_publishers_call_has_returned()
    {
        var broadcast = new TrackedBroadcast(startedPeerCount: 3);
        broadcast.OnSent();
        broadcast.OnReceived();
        Assert.False(broadcast.Quiet.IsCompleted);

        broadcast.OnPublished(Stopwatch.GetTimestamp(), expected: 2);

        Assert.True(broadcast.Quiet.IsCompleted);
    }

    [Fact]
    public void It_should_not_be_quiet_while_a_frame_is_under_way()
    {
        var broadcast = new TrackedBroadcast(startedPeerCount: 3);
        broadcast.OnSent();
        broadcast.OnSent();
        broadcast.OnPublished(Stopwatch.GetTimestamp(), expected: 2);
        broadcast.OnReceived();
        Assert.False(broadcast.Quiet.IsCompleted);

        broadcast.OnLost();

        Assert.True(broadcast.Quiet.IsCompleted);
        Assert.Equal(1, broadcast.PayloadsReceived);
    }

    [Fact]
    public void AllDelivered_should_complete_when_every_expected_peer_has_the_message()
    {
        var broadcast = new TrackedBroadcast(startedPeerCount: 3);
        broadcast.OnPublished(Stopwatch.GetTimestamp(), expected: 2);
        broadcast.RecordDelivery(1);
        Assert.False(broadcast.AllDelivered.IsCompleted);

        broadcast.RecordDelivery(2);

        Assert.True(broadcast.AllDelivered.IsCompleted);
        Assert.Equal(2, broadcast.Delivered);
    }

    [Fact]
    public void AllDelivered_should_complete_even_if_deliveries_precede_the_return_of_the_publish_call()
    {
        var broadcast = new TrackedBroadcast(startedPeerCount: 3);
        broadcast.RecordDelivery(1);
        broadcast.RecordDelivery(2);
        Assert.False(broadcast.AllDelivered.IsCompleted);

        broadcast.OnPublished(Stopwatch.GetTimestamp(), expected: 2);

        Assert.True(broadcast.AllDelivered.IsCompleted);
    }

    [Fact]
    public void A_peer_should_count_once_and_one_started_later_not_at_all()
    {
        var broadcast = new TrackedBroadcast(startedPeerCount: 3);
        broadcast.OnPublished(Stopwatch.GetTimestamp(), expected: 2);

        Assert.False(broadcast.RecordDelivery(1));
        Assert.True(broadcast.RecordDelivery(1));
        Assert.False(broadcast.RecordDelivery(3));

        Assert.Equal(1, broadcast.Delivered);
        Assert.False(broadcast.AllDelivered.IsCompleted);
    }

    [Fact]
    public void Deliveries_to_the_publisher_and_to_late_joiners_should_not_count()
    {
        var broadcast = new TrackedBroadcast(startedPeerCount: 5);
        broadcast.RecordDelivery(4);
        broadcast.ExpectOnly([0, 1, 2], publisher: 0);
        broadcast.OnPublished(Stopwatch.GetTimestamp(), expected: 2);

        Assert.False(broadcast.RecordDelivery(1));
        Assert.False(broadcast.RecordDelivery(3));
        Assert.True(broadcast.RecordDelivery(0));

        Assert.Equal((1, 2), (broadcast.Delivered, broadcast.Expected));
        Assert.False(broadcast.AllDelivered.IsCompleted);
    }

    [Fact]
    public void A_peer_killed_before_delivery_should_not_be_expected_to_get_the_message()
    {
        var broadcast = new TrackedBroadcast(startedPeerCount: 5);
        broadcast.OnKilled([1]);
        broadcast.OnPublished(Stopwatch.GetTimestamp(), expected: 4);
        broadcast.RecordDelivery(2);
        broadcast.RecordDelivery(3);
        broadcast.OnKilled([1, 2]);
        Assert.False(broadcast.AllDelivered.IsCompleted);

        broadcast.OnKilled([4, 5]);

        Assert.True(broadcast.AllDelivered.IsCompleted);
        Assert.Equal((2, 2), (broadcast.Delivered, broadcast.Expected));
        Assert.Equal(2, broadcast.LatenciesMs().Length);
        Assert.False(broadcast.RecordDelivery(4));
    }

    [Fact]
    public void Latencies_should_be_counted_from_the_publishers_call_and_sorted()
    {
        var broadcast = new TrackedBroadcast(startedPeerCount: 4);
        var since = Stopwatch.GetTimestamp() - Stopwatch.Frequency;
        broadcast.RecordDelivery(3);
        broadcast.RecordDelivery(1);
        broadcast.OnPublished(since, expected: 3);

        var latencies = broadcast.LatenciesMs();

        Assert.Equal(2, latencies.Length);
        Assert.True(latencies[0] >= 1000);
        Assert.True(latencies[0] <= latencies[1]);
    }

    [Fact]
    public async Task Counts_should_be_exact_when_many_threads_count()
    {
        const int Peers = 1000;
        var broadcast = new TrackedBroadcast(Peers);
        await Parallel.ForAsync(0, Peers, (peer, _) =>
        {
            broadcast.OnSent();
            broadcast.OnSent();
            broadcast.RecordDelivery(peer);
            broadcast.OnReceived();
            broadcast.OnReceived();
            return ValueTask.CompletedTask;
        });

        broadcast.OnPublished(Stopwatch.GetTimestamp(), Peers);

        Assert.True(broadcast.Quiet.IsCompleted);
        Assert.True(broadcast.AllDelivered.IsCompleted);
        Assert.Equal(2 * Peers, broadcast.PayloadsReceived);
    }
}
