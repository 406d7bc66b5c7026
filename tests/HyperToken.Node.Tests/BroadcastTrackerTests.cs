using System.Diagnostics;
using HyperToken.Node.Up;
using HyperToken.Node.Up.Broadcasts;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Node.Tests;

public sealed class BroadcastTrackerTests
{
    private static readonly EnvelopeBody Body = new(PeerId.Derive(1, 0), 1, 1, 0, "line", "hello"u8.ToArray());
    private readonly BroadcastTracker _tracker = new();

    [Fact]
    public void Peers_killed_since_a_message_was_published_should_not_be_expected_to_get_it_whenever_the_tracker_hears_of_it()
    {
        for (var index = 0; index < 6; index++)
            _tracker.CreateObserver(index);

        _tracker.OnKilled([1]);
        var before = _tracker.KilledCount;
        _tracker.OnKilled([2]);
        _tracker.FindOrAdd(Body.Id);
        _tracker.OnKilled([3]);
        UpPeer[] live = [.. new[] { 0, 2, 3, 4, 5 }.Select(index => new UpPeer(index, null!))];
        var broadcast = _tracker.OnPublished(Body.Id, Stopwatch.GetTimestamp(), publisher: 0, live, before);
        _tracker.OnKilled([4]);

        Assert.Equal(1, broadcast.Expected);
    }

    [Fact]
    public void A_peer_should_count_as_publishing_until_all_its_broadcasts_are_reported()
    {
        _tracker.OnPublishStarted(3);
        _tracker.OnPublishStarted(3);
        _tracker.OnPublishEnded(3);
        Assert.True(_tracker.IsPublishing(3));

        _tracker.OnPublishEnded(3);
        Assert.False(_tracker.IsPublishing(3));
        Assert.False(_tracker.IsPublishing(4));
    }

    [Fact]
    public void The_observations_of_all_peers_should_be_combined_for_each_message()
    {
        var origin = _tracker.CreateObserver(0);
        var other = _tracker.CreateObserver(1);

        origin.PayloadSent(Body.Id);
        other.Delivered(Body, hops: 1);
        other.PayloadReceived(Body.Id, duplicate: false);
        var broadcast = _tracker.FindOrAdd(Body.Id);
        broadcast.OnPublished(Stopwatch.GetTimestamp(), expected: 1);

        Assert.True(broadcast.Quiet.IsCompleted);
        Assert.Equal(1, broadcast.Delivered);
        Assert.Equal(1, broadcast.PayloadsReceived);
    }

    [Fact]
    public void Two_messages_should_be_counted_apart()
    {
        var observer = _tracker.CreateObserver(0);
        var second = Body with { Sequence = 2 };
        observer.PayloadSent(Body.Id);
        observer.PayloadSent(second.Id);
        observer.Delivered(second, hops: 1);

        Assert.Equal(0, _tracker.Find(Body.Id)!.Delivered);
        Assert.Equal(1, _tracker.Find(second.Id)!.Delivered);
    }

    [Fact]
    public void A_message_for_one_peer_should_not_be_taken_for_a_broadcast()
    {
        _tracker.CreateObserver(1).Delivered(Body with { Target = PeerId.Derive(1, 1) }, hops: 2);

        Assert.Null(_tracker.Find(Body.Id));
    }

    [Fact]
    public void A_message_that_comes_to_an_application_once_more_should_be_noticed_after_it_was_reported_too()
    {
        var observer = _tracker.CreateObserver(1);
        var broadcast = _tracker.FindOrAdd(Body.Id);
        observer.Delivered(Body, hops: 1);
        Assert.Equal(0, _tracker.DuplicateDeliveries);

        observer.Delivered(Body, hops: 2);
        _tracker.OnReported(broadcast);
        observer.Delivered(Body, hops: 3);

        Assert.Equal(2, _tracker.DuplicateDeliveries);
    }

    [Fact]
    public void Reported_broadcasts_should_be_forgotten_when_there_are_too_many_the_oldest_first()
    {
        var tracker = new BroadcastTracker(maxDeliveries: 20);
        tracker.CreateObserver(9);
        var ids = Enumerable.Range(1, 4).Select(sequence => (Body with { Sequence = (ulong)sequence }).Id).ToArray();
        var broadcasts = Array.ConvertAll(ids, tracker.FindOrAdd);
        tracker.OnReported(broadcasts[1]);
        Assert.Equal(broadcasts, ids.Select(tracker.Find));

        tracker.OnReported(broadcasts[0]);

        Assert.Equal([null, null, broadcasts[2], broadcasts[3]], ids.Select(tracker.Find));
    }
}
