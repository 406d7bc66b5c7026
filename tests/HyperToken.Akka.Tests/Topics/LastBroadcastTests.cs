using Akka.Actor;
using HyperToken.Topics;

namespace HyperToken.Tests.Topics;

/// <summary>A peer leaves while its topics wait for a node that does not answer, as when both are stopped at once.</summary>
public sealed class LastBroadcastTests() : TopicsTestKit("""
    hypertoken.topics.selective = ["orders"]
    hypertoken.publish.leave-wait = 1 s
    """)
{
    [Fact]
    public async Task A_peer_whose_topics_have_begun_to_leave_should_refuse_broadcasts()
    {
        var topics = await StartWithFrozenSubscriberAsync();
        var leaving = topics.Peer.LeaveAsync();
        await AwaitAssertAsync(
            () => Assert.ThrowsAsync<PeerUnavailableException>(() => topics.PublishAsync("orders", "late")),
            WaitTimeout,
            TimeSpan.FromMilliseconds(10));

        await Assert.ThrowsAsync<PeerUnavailableException>(() => topics.Peer.BroadcastAsync("line", new byte[1]));
        await leaving.WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task The_last_broadcasts_should_get_time_although_the_topics_have_used_up_the_wait()
    {
        var topics = await StartWithFrozenSubscriberAsync();
        await topics.Peer.BroadcastAsync("line", new byte[1]);

        var began = Extension.Clock.Now;
        await topics.Peer.LeaveAsync().WaitAsync(WaitTimeout);

        Assert.InRange(Extension.Clock.Now - began, TimeSpan.FromMilliseconds(1500), TimeSpan.MaxValue);
    }

    private async Task<HyperTokenTopics> StartWithFrozenSubscriberAsync()
    {
        var topics = await StartTopicsAsync(2);
        await topics[1].SubscribeAsync("orders", TestActor);
        await topics[0].PublishAsync("orders", "first");
        await ExpectMsgAsync("first");

        ((IInternalActorRef)topics[1].Peer.Actor).Suspend();
        await topics[0].PublishAsync("orders", "unacknowledged");
        return topics[0];
    }
}
