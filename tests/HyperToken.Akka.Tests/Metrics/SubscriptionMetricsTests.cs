using HyperToken.Messaging.Status;
using HyperToken.Metrics;
using HyperToken.Operations;
using HyperToken.TopicHosts;
using HyperToken.Topics;

namespace HyperToken.Tests.Metrics;

[Collection(Observer.Collection)]
public sealed class SubscriptionMetricsTests : LiveTestKit
{
    [Fact]
    public async Task A_subscriber_that_does_not_confirm_should_be_behind_until_it_does()
    {
        var peer = (await StartNetworkAsync(1))[0];
        var topics = await HyperTokenTopics.StartAsync(peer);
        await topics.SubscribeNamedAsync("orders", "billing", TestActor);
        using var metrics = await PeerMetrics.StartAsync(peer);
        using var observer = new Observer(peer);

        await topics.PublishAsync("orders", "tea");
        var order = await ExpectMsgAsync<Confirmable>(WaitTimeout);
        await AwaitConditionAsync(async () => await ReadAsync("behind") == 1 && await ReadAsync("delay") > 0, WaitTimeout);

        order.Confirm();
        await AwaitConditionAsync(
            async () => await ReadAsync("behind") == 0 && await ReadAsync("delay") == 0 && await ReadAsync("gaps") == 0, WaitTimeout);

        async Task<double?> ReadAsync(string name)
        {
            await metrics.RefreshAsync();
            return observer.Observe()
                .SingleOrDefault(each => each.Name == $"hypertoken.subscription.{name}"
                    && each.Tags == "hypertoken.subscription=billing,hypertoken.topic=orders")?.Value;
        }
    }

    [Fact]
    public async Task Failures_backlogs_and_slow_subscribers_should_each_have_one_series()
    {
        var report = await (await StartNetworkAsync(1))[0].InspectAsync();
        var failure = new Failure(0xAB, Attempts: 4, "No customer.", default, default, IsParked: false);
        var billing = new SubscriptionReport("orders", "billing", SubscriptionState.Running, Behind: 9, default, Unconfirmed: 0, Gaps: 0)
        {
            Failures = 5,
            Failing = 2,
            Parked = 3,
            IsStalled = true,
            OldestFailure = failure,
        };
        var audit = billing with { Name = "audit", State = SubscriptionState.NoSubscriber, Parked = 6 };
        var topics = report.Topics with { LongMailboxes = [new("prices", 700)], DroppedBySlowSubscribers = 8 };
        ReportLog(report.Log with { Subscriptions = [billing], Unattended = [audit] });

        Assert.Equal("5 billing orders", Read("subscription.failures"));
        Assert.Equal("2 billing orders", Read("subscription.failing"));
        Assert.Equal("3 billing orders, 6 audit orders", Read("subscription.parked"));
        Assert.Equal("1 billing orders", Read("subscription.stalled"));
        Assert.Equal("4 billing orders 00000000000000ab", Read("subscription.oldest_failure"));
        Assert.Equal("9 audit orders", Read("subscription.unattended"));
        Assert.Equal("700 prices", Read("topic.mailbox"));
        Assert.Equal("8", Read("topic.reader.dropped"));

        var parked = billing with { OldestFailure = failure with { IsParked = true } };
        ReportLog(report.Log with { Subscriptions = [parked] });
        Assert.Equal("", Read("subscription.oldest_failure"));

        var other = new DurableTopicReport("a") { Replicas = ["x", "y"], KeepBytes = 9, NotDeclaredBy = ["x"], ConflictsWith = ["y", "z"] };
        var replica = new DurableTopicReport("b") { IsReplica = true, Bytes = 4, Unconfirmed = 5, MissingCopies = 7, FullBecause = "why" };
        ReportLog(report.Log with { DurableTopics = [other, replica with { OldestUnconfirmed = new(0, 0, 6) }] });
        Assert.Equal("2 a, 0 b", Read("durable.replicas"));
        Assert.Equal("0 a, 4 b", Read("durable.size"));
        Assert.Equal("9 a, 0 b", Read("durable.limit"));
        Assert.Equal("0 a, 1 b", Read("durable.full"));
        Assert.Equal("3 a, 0 b", Read("durable.mismatches"));
        Assert.Equal("5 b", Read("durable.unconfirmed"));
        Assert.Equal("6 b", Read("durable.oldest_unconfirmed"));
        Assert.Equal("7 b", Read("durable.missing_copies"));

        void ReportLog(LogReport log) => report = report with { Sections = [new MessagingReport(log, topics)] };

        string Read(string name) => string.Join(", ", ReportInstrument.All.Single(each => each.Name == $"hypertoken.{name}").Read(report)
            .Select(reading => string.Join(' ', (reading.Tags ?? []).Select(tag => tag.Value).Prepend(reading.Value))));
    }
}
