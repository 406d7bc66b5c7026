using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using HyperToken.Metrics;
using HyperToken.Topics;

namespace HyperToken.Clustering.Tests;

public sealed class PublishSpanTests : IDisposable
{
    private const string Durable = "traced-durable", Ordinary = "traced";
    private const string Config = $$"""
        hypertoken.topics.durable = [{topic = {{Durable}}, {{ClusterNode.Anywhere}} }]
        hypertoken { publish.max-wait = 5 m, ask-timeout = 10 m }
        """;

    private readonly ConcurrentQueue<Activity> _ended = [];
    private readonly ActivityListener _listener;

    public PublishSpanTests() => ActivitySource.AddActivityListener(_listener = new ActivityListener
    {
        ShouldListenTo = static source => source.Name == PeerMetrics.MeterName,

        // Other tests may publish meanwhile.
        Sample = static (ref _) =>
            Activity.Current?.OperationName == nameof(PublishSpanTests) ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
        ActivityStopped = span =>
        {
            if (span.Parent?.OperationName == nameof(PublishSpanTests))
                _ended.Enqueue(span);
        },
    });

    public void Dispose() => _listener.Dispose();

    [Theory]
    [InlineData(Durable)]
    [InlineData(Ordinary)]
    public async Task A_failed_publish_should_have_its_error_in_its_span(string topic)
    {
        await using var node = await ClusterNode.StartAsync(config: Config);
        var topics = node.Peer.Topics;
        await node.Peer.Peer.LeaveAsync();
        using var request = new Activity(nameof(PublishSpanTests)).Start();

        await EndsWithAsync(Assert.ThrowsAny<ArgumentException>(() => { _ = topics.PublishAsync(topic, null!); }));
        await EndsWithAsync(await Assert.ThrowsAsync<PeerUnavailableException>(() => topics.PublishAsync(topic, "tea")));
        Assert.Same(request, Activity.Current);
    }

    [Fact]
    public async Task A_span_should_last_as_long_as_its_call_and_not_stay_current()
    {
        // A durable topic waits for the cluster, which this node never joins.
        using var system = ActorSystem.Create("shop", $"{ClusterNode.Config}\n{Config}");
        var topics = (await ClusterPeer.StartAsync(system)).Topics;
        using var stop = new CancellationTokenSource();
        using var request = new Activity(nameof(PublishSpanTests)).Start();

        var publishing = topics.PublishAsync(Durable, "tea", new PublishOptions(), stop.Token);
        Assert.Same(request, Activity.Current);
        Assert.Empty(_ended);
        await stop.CancelAsync();
        await EndsWithAsync(await Assert.ThrowsAnyAsync<OperationCanceledException>(() => publishing));
    }

    private async Task EndsWithAsync(Exception failure)
    {
        await Poll.UntilAsync(() => !_ended.IsEmpty, "the span has ended");
        Assert.True(_ended.TryDequeue(out var span));
        Assert.Equal(
            (ActivityStatusCode.Error, failure.Message, failure.GetType().FullName),
            (span.Status, span.StatusDescription, span.GetTagItem("error.type") as string));
    }
}
