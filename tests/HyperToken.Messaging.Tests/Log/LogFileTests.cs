namespace HyperToken.Messaging.Tests.Log;

public sealed class LogFileTests : ServiceTest
{
    [Fact]
    public void An_accepted_message_should_be_sent_again_after_a_crash()
    {
        var (other, publisher) = (Member(), Member(hasFile: true));
        publisher.CutOff(TimeSpan.FromSeconds(1));
        Publish(publisher, 1);
        var message = publisher.Process.Application.Published[0];
        publisher.Crash();
        Run(2);
        Start(publisher);
        Run(20);

        Assert.True(message.IsAccepted);
        Assert.Contains(other.Process.History, message.Holders.Select(holder => holder.Process));
    }

    [Fact]
    public void Messages_unsent_at_a_crash_should_arrive_before_those_published_after_the_restart()
    {
        var (node, publisher) = (Member(hasFile: true), Member(hasFile: true));
        var subscriber = Subscribe(node);
        Publish(publisher, 1);
        publisher.CutOff(TimeSpan.FromSeconds(1));
        Publish(publisher, 2);
        publisher.Crash();
        Run(2);
        publisher.Start();
        Publish(publisher, 2);
        Run(5);

        Assert.Equal([1, 2, 3, 1, 2], NumbersOf(subscriber));
    }

    [Fact]
    public void A_full_disk_should_fail_publishers_and_be_filled_afterwards()
    {
        Service.PeerSettings = new() { Broadcast = new() { Repair = new() { MaxBytes = 100_000 } } };
        var (_, node) = (Member(hasFile: true), Member(hasFile: true));
        var subscriber = Subscribe(node);
        node.Store!.IsFull = true;
        Publish(node, 20, bytes: 20_000);

        Assert.All(node.Process.Application.Published, message => Assert.IsType<IOException>(message.Failure));
        Assert.Equal("The disk is full.", ReportOf(node).FileFailure);
        Assert.Equal(Enumerable.Range(1, 20), NumbersOf(subscriber));

        node.Store.IsFull = false;
        Run(5);
        Assert.Null(ReportOf(node).FileFailure);
        Assert.All(node.Process.Application.Published, message =>
            Assert.InRange(node.Store.Read(node.Process.Stream, message.Number, bytes: 1)[0].First, 1UL, message.Number));
    }

    [Fact]
    public void A_read_that_fails_for_a_moment_should_skip_nothing()
    {
        Service.LogSettings = new() { MaxUnconfirmed = 1 };
        var node = FreePeer(hasFile: true);
        var subscriber = Subscribe(node);
        subscriber.HandlingTime = TimeSpan.FromSeconds(150);
        Publish(node, 3);
        (subscriber.HandlingTime, node.Store!.IsUnreadable) = (TimeSpan.Zero, true);
        Run(155);
        node.Store.IsUnreadable = false;
        Run(3);

        Assert.NotEqual(0, ReportOf(node).Counters.FileFailures);
        Assert.Equal([1, 2, 3], NumbersOf(subscriber));
    }

    [Fact]
    public void A_file_should_count_once_although_its_node_restarts()
    {
        var (other, publisher) = (Member(hasFile: true), Member(hasFile: true));
        publisher.Process.Application.Broadcast(10, copies: 2);
        publisher.Process.Application.Broadcast(10, copies: 3);
        Run(2);
        other.Crash();
        Start(other);
        Run(30);

        Assert.True(publisher.Process.Application.Published[0].IsAccepted);
        Assert.IsType<TimeoutException>(publisher.Process.Application.Published[1].Failure);
    }
}
