using System.Diagnostics;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Cluster;
using HyperToken.Metrics;
using HyperToken.Serialization;
using HyperToken.Topics;

namespace HyperToken.Clustering.Tests;

/// <summary>These tests run alone, because a listener turns tracing on for the whole process.</summary>
[Collection(nameof(PublishOptionsTests))]
[CollectionDefinition(nameof(PublishOptionsTests), DisableParallelization = true)]
public sealed class PublishOptionsTests
{
    private const string Config = $$"""
        hypertoken.topics.durable = [{topic = durable, {{ClusterNode.Anywhere}} }]
        hypertoken { topics.selective = [selective], publish.max-wait = 1 m }
        """;

    private static readonly string[] Topics = ["plain", "selective", "durable"];

    [Fact]
    public async Task Every_kind_of_handler_should_see_the_id_the_headers_and_the_trace()
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == PeerMetrics.MeterName,
            Sample = (ref _) => ActivitySamplingResult.AllData,
        };
        ActivitySource.AddActivityListener(listener);
        await using var first = await ClusterNode.StartAsync(config: Config);
        await using var second = await ClusterNode.StartAsync(first, config: Config);
        SubscriptionOptions<string>[] kinds = [new(), new() { Name = "name" }, new() { Group = "group" }];
        var options = new PublishOptions { CallerId = "row 7", Headers = new Dictionary<string, string> { ["a"] = "größe", ["A"] = "" } };
        foreach (var topic in Topics)
        {
            var handlers = await Task.WhenAll(
                kinds.Select(kind => HandleAsync(first.Peer.Topics, topic, kind)).Append(HandleAsync(second.Peer.Topics, topic, new())));
            using (var request = new Activity("request") { TraceStateString = "vendor=1" }.Start())
            {
                request.AddBaggage("tenant", "old").AddBaggage("tenant", "acme").AddBaggage("huge", new string('x', 9000));
                await second.Peer.Topics.PublishAsync(topic, "with", options, CancellationToken.None);
            }

            await second.Peer.Topics.PublishAsync(topic, "without");
            foreach (var next in handlers)
            {
                var (message, span) = await next();
                Assert.Equal(("row 7", "vendor=1"), (message.CallerId, span!.TraceStateString));
                Assert.Equal(options.Headers, message.Headers);
                Assert.Equal([new("tenant", "acme")], span.Baggage);

                (message, span) = await next();
                Assert.Equal((null, 0, null, 0), (message.CallerId, message.Headers.Count, span!.TraceStateString, span.Baggage.Count()));
            }
        }
    }

    [Fact]
    public async Task Cancellation_should_withdraw_an_object_that_waits()
    {
        using var system = ActorSystem.Create("shop", $"{ClusterNode.Config}\n{Config}");
        var topics = (await ClusterPeer.StartAsync(system)).Topics;
        using var stop = new CancellationTokenSource();
        var subscribing = Array.ConvertAll(Topics, topic => HandleAsync(topics, topic, new()));

        // Objects wait until the node has joined.
        var calls = Array.ConvertAll(Topics, topic => topics.PublishAsync(topic, "withdrawn", default, stop.Token));
        await stop.CancelAsync();
        foreach (var call in calls)
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);

        await Cluster.Get(system).JoinAsync(Cluster.Get(system).SelfAddress);
        foreach (var (topic, next) in Topics.Zip(await Task.WhenAll(subscribing)))
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => topics.PublishAsync(topic, "too late", default, stop.Token));
            await topics.PublishAsync(topic, "wanted");
            Assert.Equal("wanted", (await next()).Message.Message);
        }
    }

    [Theory]
    [InlineData(256, 64, 126, true)]
    [InlineData(257, 0, 0, false)]
    [InlineData(0, 0, 0, false)]
    [InlineData(1, 65, 0, false)]
    [InlineData(1, 1, 8191, false)]
    public void Options_should_be_bounded(int idLength, int headers, int valueLength, bool fits)
    {
        var options = new PublishOptions
        {
            CallerId = new string('€', idLength),
            Headers = Enumerable.Range(10, headers).ToDictionary(name => $"{name}", _ => new string('x', valueLength)),
        };
        if (fits)
            Assert.Equal(headers, ObjectMetadata.Read(ObjectMetadata.Write(options, span: null))!.Headers.Count);
        else
            Assert.Throws<ArgumentException>(() => ObjectMetadata.Write(options, span: null));
    }

    [Fact]
    public void Empty_or_malformed_metadata_should_count_as_none()
    {
        Assert.Null(ObjectMetadata.Write(new PublishOptions { Headers = new Dictionary<string, string>() }, span: null));
        Assert.Null(ObjectMetadata.Read([0x0a, 0x7f]));
    }

    /// <summary>Subscribes, and returns a function that waits for the next message.</summary>
    private static async Task<Func<Task<(Confirmable Message, Activity? Span)>>> HandleAsync(
        HyperTokenTopics topics, string topic, SubscriptionOptions<string> options)
    {
        var seen = Channel.CreateUnbounded<(Confirmable, Activity?)>();
        await topics.HandleAsync(topic, options, (message, stop) => seen.Writer.WriteAsync((message, Activity.Current), stop).AsTask());
        return () => seen.Reader.ReadAsync().AsTask().WaitAsync(Poll.Timeout);
    }
}
