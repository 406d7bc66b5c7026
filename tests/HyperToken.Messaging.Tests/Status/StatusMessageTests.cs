using FsCheck.Xunit;
using HyperToken.Messaging.Status;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Tests.Support;

namespace HyperToken.Messaging.Tests.Status;

[Properties(Replay = FixedSeed.Replay, MaxTest = 200)]
public sealed class StatusMessageTests
{
    private static readonly SubscriptionReport Subscription =
        new("orders", "billing", SubscriptionState.NoSubscriber, Behind: 1, TimeSpan.FromSeconds(2), Unconfirmed: 3, Gaps: 4)
        {
            MayHaveLostCursor = true,
            Failing = 5,
            Parked = 6,
            IsStalled = true,
            OldestFailure = new Failure(ulong.MaxValue, Attempts: 7, "No customer.", Instant.Zero, TimeSpan.Zero, IsParked: true),
        };

    [Fact]
    public void An_answer_should_come_back_the_same()
    {
        var status = new NodeStatus("north", "1.2.3", "supernode")
        {
            IsRelay = true,
            Uptime = TimeSpan.FromMilliseconds(12_345),
            Clients = 1,
            Links = 2,
            Contacts = 3,
            EstimatedPeers = 4,
            Published = 5,
            Delivered = 6,
            Payloads = 7,
            Repaired = 8,
            Dropped = 9,
            BytesOut = 10,
            MemoryMiB = 11,
            Hops = 12,
            Subscriptions = [Subscription],
            SubscriptionCount = 13,
            Unattended = [Subscription with { Name = "audit" }],
            UnattendedCount = 16,
            LinksByEncryption = [new("tls1.3", 14)],
            Topics = [new("prices", 15)],
            PublishedByTopic = [new("orders", 17)],
            Troubles = ["The disk is full."],
            Advice = ["Run three nodes."],
            SecretFingerprints = ["0a1b2c3d"],
        };

        var read = NodeStatus.TryRead(Message(status.ToPayload(question: 99)), out var question);

        Assert.Equal(99ul, question);
        Assert.Equal(status, read! with
        {
            Linked = status.Linked,
            Subscriptions = status.Subscriptions,
            Unattended = status.Unattended,
            LinksByEncryption = status.LinksByEncryption,
            Topics = status.Topics,
            PublishedByTopic = status.PublishedByTopic,
            Troubles = status.Troubles,
            Advice = status.Advice,
            SecretFingerprints = status.SecretFingerprints,
        });
        Assert.Equal(status.Troubles, read.Troubles);
        Assert.Equal(status.Advice, read.Advice);
        Assert.Equal(status.SecretFingerprints, read.SecretFingerprints);
        Assert.Equal(status.Topics, read.Topics);
        Assert.Equal(status.PublishedByTopic, read.PublishedByTopic);
        Assert.Equal(status.LinksByEncryption, read.LinksByEncryption);
        Assert.Equal(status.Subscriptions, read.Subscriptions);
        Assert.Equal(status.Unattended, read.Unattended);
        Assert.Empty(read.Linked);
    }

    [Fact]
    public void An_answer_should_be_cut_to_what_others_read()
    {
        var wordy = Subscription.OldestFailure! with { Cause = new string('c', 1000) };
        var status = new NodeStatus(new string('n', 100), "1", "leaf")
        {
            Linked = [.. Enumerable.Range(0, 100).Select(i => (ulong)i)],
            Subscriptions = [.. Enumerable.Repeat(Subscription with { Name = new string('n', 100) }, 100)],
            Unattended = [.. Enumerable.Repeat(Subscription with { OldestFailure = wordy }, 100)],
        };

        var read = NodeStatus.TryRead(Message(status.ToPayload(question: 1)), out _)!;

        Assert.Equal((NodeStatus.MaxNameLength, NodeStatus.MaxLinked), (read.Name.Length, read.Linked.Count));
        Assert.Equal(
            (NodeStatus.MaxNameLength, NodeStatus.MaxSubscriptions), (read.Subscriptions[0].Name.Length, read.Subscriptions.Count));
        Assert.Equal((200, NodeStatus.MaxSubscriptions), (read.Unattended[0].OldestFailure!.Cause.Length, read.Unattended.Count));
    }

    [Property]
    public void Arbitrary_bytes_should_be_read_or_refused(byte[] payload)
    {
        var message = Message(payload);
        Assert.True(StatusQuestion.TryRead(message) is null || NodeStatus.TryRead(message, out _) is null);
    }

    [Theory]
    [InlineData(1, 1000, 1000)]
    [InlineData(0.2, 150, 250)]
    [InlineData(0, 0, 0)]
    public void A_status_request_should_address_its_share_of_the_peers(double share, int least, int most)
    {
        var question = StatusQuestion.TryRead(Message(new StatusQuestion(4711, share).ToPayload()))!;

        Assert.InRange(Enumerable.Range(0, 1000).Count(i => question.IsFor(PeerId.Derive(1, (ulong)i))), least, most);
    }

    private static EnvelopeBody Message(byte[] payload) =>
        new(PeerId.Derive(1, 1), Incarnation: 1, Sequence: 1, CreatedMicros: 0, StatusQuestion.MessageType, payload);
}
