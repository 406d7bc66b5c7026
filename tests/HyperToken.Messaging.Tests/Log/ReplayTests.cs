using HyperToken.Messaging.Log;

namespace HyperToken.Messaging.Tests.Log;

public sealed class ReplayTests : ServiceTest
{
    [Fact]
    public void Expired_messages_should_be_a_gap_before_the_next_ones_expire()
    {
        var (publisher, node) = MembersWhoseBacklogExpires();
        var subscriber = Subscribe(node);
        Publish(publisher, 2);
        Stop(node);
        Publish(publisher, 3);
        Run(20);
        Publish(publisher, 30, bytes: 30_000);
        Run(110);
        Start(node);

        Assert.Equal([GapOf(publisher, 3, 5)], subscriber.Gaps);
        Assert.Equal([1, 2, .. Enumerable.Range(6, 30)], NumbersOf(subscriber));
    }

    [Fact]
    public void A_publisher_session_that_was_missed_entirely_should_be_a_gap()
    {
        var (_, node) = MembersWhoseBacklogExpires();
        var subscriber = Subscribe(node);
        Stop(node);
        var publisher = Member();
        Publish(publisher, 3);
        Stop(publisher);
        Run(600);
        Start(node);

        Assert.Equal([GapOf(publisher, 1, 3)], subscriber.Gaps);
    }

    [Fact]
    public void A_gap_should_be_reported_again_after_a_crash_only_if_the_crash_follows_the_report_closely()
    {
        var (publisher, node) = MembersWhoseBacklogExpires();
        var subscriber = Subscribe(node);
        Stop(node);
        Publish(publisher, 3);
        Run(600);
        node.Start();
        for (var steps = 100; steps > 0 && subscriber.Gaps.Count == 0; steps--)
            Run(0.1);

        // The first wait is long enough to save the cursor past the gap. Only the second lets the gap count as reported.
        foreach (var seconds in (double[])[0.7, 10])
        {
            Run(seconds);
            node.Crash();
            Start(node);
        }

        Run(10);
        Assert.Equal([GapOf(publisher, 1, 3), GapOf(publisher, 1, 3)], subscriber.Gaps);
    }

    [Fact]
    public void A_reader_should_wait_for_a_file_that_restarts()
    {
        var (publisher, file, node) = (Member(), Member(hasFile: true), Member());
        var subscriber = Subscribe(node);
        Stop(node);
        Publish(publisher, 3);
        Run(200);
        Stop(file);
        Start(node);
        Run(10);
        Start(file);

        Assert.Equal([1, 2, 3], NumbersOf(subscriber));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(150)]
    [InlineData(600)]
    public void A_publisher_that_was_idle_before_the_subscription_should_cause_no_gap(int seconds)
    {
        var publisher = Member();
        Publish(publisher, 3);
        Run(seconds);

        // Peers evict idle streams when new ones need the capacity.
        for (var i = 0; i < 4; i++)
            Publish(Member(), 1);

        var subscriber = Subscribe(Member());
        Publish(publisher, 2);

        Assert.Equal([4, 5], NumbersOf(subscriber));
        Assert.Empty(subscriber.Gaps);
    }

    [Theory]
    [InlineData(false, 4)]
    [InlineData(true, 1)]
    public void The_beginning_should_be_the_oldest_message_that_is_kept(bool hasFile, int first)
    {
        var publisher = Member(hasFile);
        Publish(publisher, 3);
        Run(150);
        Publish(publisher, 2);
        var subscriber = SubscribeFromBeginning(Member());

        Assert.Equal(Enumerable.Range(first, 6 - first), NumbersOf(subscriber));
        Assert.Empty(subscriber.Gaps);
    }

    [Fact]
    public void A_subscription_from_the_beginning_should_report_later_losses()
    {
        var (publisher, node) = MembersWhoseBacklogExpires();
        Publish(publisher, 3);
        Run(150);
        var subscriber = SubscribeFromBeginning(node);
        Stop(node);
        Publish(publisher, 2);
        Run(150);
        Start(node);
        Run(40);

        Assert.Equal([GapOf(publisher, 4, 5)], subscriber.Gaps);
    }

    [Fact]
    public void A_peer_should_not_take_its_own_goodbye_for_the_crash_of_a_publisher()
    {
        var publisher = FreePeer();
        var node = FreePeer(hasFile: true);
        var subscriber = Subscribe(node);
        Publish(publisher, 2);
        Run(3);
        var unknownEnd = GapOf(publisher, first: 0, last: 0);
        Stop(node);
        Publish(publisher, 2);
        Stop(publisher);
        FreePeer();
        Start(node);
        Run(200);

        Assert.Equal([unknownEnd], subscriber.Gaps);
    }

    [Fact]
    public void A_subscription_should_begin_at_a_time()
    {
        var publisher = Member(hasFile: true);
        Publish(publisher, 3);
        Run(2);
        var time = Service.Now;
        Publish(publisher, 2);
        Run(300);
        var subscriber = Subscribe(Member(), ago: Service.Now - time);

        Assert.Equal([4, 5], NumbersOf(subscriber));
        Assert.Empty(subscriber.Gaps);
    }

    [Fact]
    public void The_sessions_of_a_publisher_should_be_replayed_one_after_the_other()
    {
        var publisher = Member(hasFile: true);
        Publish(publisher, 20, bytes: 30_000);
        Stop(publisher);
        Start(publisher);
        Publish(publisher, 2);
        Run(10);

        Assert.Equal([.. Enumerable.Range(1, 20), 1, 2], NumbersOf(SubscribeFromBeginning(Member())));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_only_file_should_be_found_among_a_hundred_peers(bool isCluster)
    {
        Service.PeerSettings = new() { Broadcast = new() { Repair = new() { Window = TimeSpan.FromSeconds(10) } } };
        for (var i = 0; i < 100; i++)
        {
            Service.AddNode(isCluster, hasFile: i == 70).Start();
            Run(0.05);
        }

        Publish(Service.Nodes[30], 3);
        Run(35);

        Assert.Equal([1, 2, 3], NumbersOf(SubscribeFromBeginning(Service.Nodes[90])));
    }

    [Fact]
    public void Replay_should_keep_to_its_rate()
    {
        Service.LogSettings = new LogSettings { ReplayBytesPerSecond = 256 << 10 };
        var publisher = Member();
        Publish(publisher, 2, bytes: 1 << 20);
        Run(10);
        var subscriber = SubscribeFromBeginning(Member());

        Assert.InRange(ReportOf(publisher).Counters.BytesSent, 2 * (256 << 10), 4 * (256 << 10));
        Run(7);
        Assert.Equal([1, 2], NumbersOf(subscriber));
    }
}
