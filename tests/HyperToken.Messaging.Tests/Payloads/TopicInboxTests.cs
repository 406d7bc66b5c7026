using HyperToken.Messaging.Payloads;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Tests.Payloads;

public sealed class TopicInboxTests
{
    private static readonly PeerId Publisher = PeerId.Derive(1, 1);
    private static readonly TimeSpan ReorderTimeout = TimeSpan.FromSeconds(15);
    private readonly TopicInbox _inbox = new(ReorderTimeout, newUntil: new Instant(1_000));
    private readonly List<string> _delivered = [];

    [Fact]
    public void Messages_should_come_in_their_order_whatever_else_the_publisher_broadcasts()
    {
        Hear(1, "a");
        Hear(4, "c");
        Hear(2, topic: null);
        Assert.Equal(["a"], _delivered);
        Hear(3, "b");
        Assert.Equal(["a", "b", "c"], _delivered);
    }

    [Fact]
    public void A_missing_message_should_be_given_up_in_time()
    {
        Hear(1, "a");
        Hear(3, "c");
        Assert.Equal(new Instant(0) + ReorderTimeout, _inbox.NextDeadline);
        _inbox.Advance(_inbox.NextDeadline, message => _delivered.Add(message.Topic));
        Hear(2, "b");
        Assert.Equal(["a", "c", "b"], _delivered);
    }

    [Fact]
    public void A_node_that_has_just_started_should_sort_what_it_hears_first()
    {
        Hear(8, "h");
        Hear(6, "f");
        Hear(7, "g", at: 900_000);
        Hear(5, "e", at: 900_000);
        Assert.Empty(_delivered);
        Assert.Equal(new Instant(1_900_000), _inbox.NextDeadline);
        _inbox.Advance(_inbox.NextDeadline, message => _delivered.Add(message.Topic));
        Hear(9, "i");
        Hear(4, "d", at: 2_000_000);
        Assert.Equal(["e", "f", "g", "h", "i"], _delivered);
    }

    [Fact]
    public void A_publisher_that_has_restarted_should_be_heard_from_its_first_message()
    {
        Hear(1, "a");
        Hear(2, "c", at: 60_000_000, incarnation: 2);
        _inbox.Advance(new Instant(65_000_000), message => _delivered.Add(message.Topic));
        Hear(1, "b", at: 65_000_000, incarnation: 2);
        Assert.Equal(["a", "b", "c"], _delivered);
    }

    [Fact]
    public void The_last_message_before_a_restart_should_be_delivered_even_if_it_is_late()
    {
        Hear(5, "first heard");
        Hear(1, "restarted", incarnation: 2);
        Hear(6, "late");
        Hear(4, "too early");
        Assert.Equal(["first heard", "restarted", "late"], _delivered);
    }

    [Fact]
    public void Long_messages_should_not_wait_until_the_memory_is_full()
    {
        Hear(1, "first");
        for (ulong sequence = 3; sequence < 103; sequence++)
            Hear(sequence, "long", bytes: 1 << 20);

        // The buffer holds 64 of these messages. Then the inbox gives up the gap and delivers them all.
        Assert.Equal(101, _delivered.Count);
    }

    [Fact]
    public void A_replay_should_be_in_order_and_leave_out_what_will_still_be_delivered()
    {
        EnvelopeBody[] recent = [Hear(1, "a"), Hear(3, "c"), Hear(2, "b"), Hear(4, topic: null), Hear(6, "f")];
        Assert.Equal(["a", "b", "c"], _inbox.Replay(recent, withWaiting: false).Select(message => message.Topic));
        Assert.Equal(["a", "b", "c", "f"], _inbox.Replay(recent, withWaiting: true).Select(message => message.Topic));
    }

    [Fact]
    public void A_new_node_should_hear_nothing_from_before_a_restart_that_it_has_missed()
    {
        Hear(5, "first heard", incarnation: 2);
        Hear(9, "too early");
        _inbox.Advance(new Instant(2_000_000), message => _delivered.Add(message.Topic));
        Assert.Equal(["first heard"], _delivered);
    }

    [Theory]
    [InlineData(10, new[] { "1", "2" })]
    [InlineData(100, new[] { "2", "1" })]
    public void The_first_messages_should_be_awaited_only_of_a_publisher_that_is_younger_than_the_inbox(int age, string[] expected)
    {
        var inbox = new TopicInbox(ReorderTimeout, newUntil: Instant.Zero) { StartedAt = Instant.Zero };
        foreach (var (sequence, second) in new[] { (2UL, 60), (1UL, 65) })
        {
            var (now, payload) = (new Instant(second * 1_000_000L), new TopicMessage($"{sequence}", 1, "", new byte[1], "").ToPayload());
            inbox.Advance(now, Deliver);
            var body = new EnvelopeBody(Publisher, 1, sequence, age * 1_000_000L, TopicMessage.MessageType, payload);
            inbox.Hear(body, TopicMessage.TryRead(body), now, Deliver);
        }

        Assert.Equal(expected, _delivered);

        void Deliver(TopicMessage message) => _delivered.Add(message.Topic);
    }

    private EnvelopeBody Hear(ulong sequence, string? topic, int bytes = 1, long at = 0, ulong incarnation = 1)
    {
        var message = new TopicMessage(topic ?? "", 1, "", new byte[bytes], "");
        var body = new EnvelopeBody(
            Publisher, incarnation, sequence, 0, topic is null ? "other" : TopicMessage.MessageType, message.ToPayload());
        _inbox.Hear(body, TopicMessage.TryRead(body), new Instant(at), next => _delivered.Add(next.Topic));
        return body;
    }
}
