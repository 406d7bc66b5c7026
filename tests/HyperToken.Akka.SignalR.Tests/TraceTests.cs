using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.AspNetCore.SignalR;

namespace HyperToken.SignalR.Tests;

public sealed class TraceTests(ThreeNodes cluster) : ClusterTests(cluster)
{
    [Fact]
    public async Task Span_names_should_contain_no_ids()
    {
        var visitor = await ConnectAsync(1, "ann");
        ConcurrentQueue<Activity> spans = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "HyperToken",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStarted = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        using var request = new Activity("request").Start();

        var clients = Nodes[0].Clients;
        foreach (var to in (IClientProxy[])[clients.All, clients.User("ann"), clients.Group("a/b"), clients.Client(visitor.Id)])
            await to.SendAsync(Visitor.Say, "traced");

        string[] targets = ["all", "user/{id}", "group/{id}", "connection/{id}"];
        Assert.Equal(
            targets.Select(target => $"publish hypertoken.signalr/{typeof(TestHub)}/{target}"),
            spans.Where(span => span.Parent == request).Select(span => span.DisplayName));
        Assert.Equal(3, (await visitor.TakeReceivedAsync(Nodes[0])).Count);
    }
}
