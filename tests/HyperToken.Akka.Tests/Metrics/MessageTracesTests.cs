using System.Collections.Concurrent;
using System.Diagnostics;
using HyperToken.Metrics;
using HyperToken.Topics;

namespace HyperToken.Tests.Metrics;

public sealed class MessageTracesTests : LiveTestKit
{
    [Fact]
    public async Task A_broadcast_should_have_a_span_at_every_peer_and_its_id_as_the_trace()
    {
        var peers = await StartNetworkAsync(4);
        var spans = new ConcurrentQueue<Activity>();
        using var listener = Listen(spans);

        var id = (await peers[1].BroadcastAcknowledgedAsync("note", new byte[10], WaitTimeout)).Id.ToString();

        // Other tests may publish meanwhile.
        var trace = spans.Where(span => span.TraceId.ToHexString() == id).ToArray();
        Assert.Equal(("publish", peers[1].Id.ShortId), Assert.Single(trace.Select(NameAndPeer), static span => span.Name == "publish"));
        Assert.Equal(
            peers.Where(peer => peer != peers[1]).Select(peer => ("receive", peer.Id.ShortId)).Order(),
            trace.Select(NameAndPeer).Where(static span => span.Name == "receive").Order());
        Assert.All(trace, span => Assert.Equal("note", span.GetTagItem("messaging.message.type")));
        Assert.Single(trace.Select(span => span.ParentSpanId).Distinct());
        Assert.All(trace, AssertNamesItsOperation);
    }

    [Fact]
    public async Task An_object_should_belong_to_the_request_that_has_published_it_and_name_its_topic()
    {
        var topics = await Task.WhenAll((await StartNetworkAsync(2)).Select(HyperTokenTopics.StartAsync));
        await topics[1].SubscribeAsync("prices", TestActor);
        var spans = new ConcurrentQueue<Activity>();
        using var listener = Listen(spans);
        using var request = new Activity("POST /prices").Start();

        await topics[0].PublishAsync("prices", "tea");

        await AwaitAssertAsync(() => Assert.Equal(2, spans.Count(span => span.TraceId == request.TraceId)), WaitTimeout);
        var trace = spans.Where(span => span.TraceId == request.TraceId).OrderBy(span => span.OperationName).ToArray();
        Assert.Equal(
            [("publish prices", request.SpanId), ("receive prices", trace[0].SpanId)],
            trace.Select(span => (span.DisplayName, span.ParentSpanId)));
        Assert.All(trace, span => Assert.Equal("prices", span.GetTagItem("messaging.destination.name")));
        Assert.All(trace, AssertNamesItsOperation);
    }

    private static void AssertNamesItsOperation(Activity span) =>
        Assert.All(["messaging.operation", "messaging.operation.name"], tag => Assert.Equal(span.OperationName, span.GetTagItem(tag)));

    private static ActivityListener Listen(ConcurrentQueue<Activity> spans)
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == PeerMetrics.MeterName,
            Sample = static (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private static (string Name, string Peer) NameAndPeer(Activity span) =>
        (span.OperationName, (string)span.GetTagItem(PeerMetrics.PeerTag)!);
}
