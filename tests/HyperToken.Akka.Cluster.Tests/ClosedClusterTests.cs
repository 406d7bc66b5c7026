using Akka.Streams;
using Akka.Streams.Dsl;
using HyperToken.Messaging.Payloads;

namespace HyperToken.Clustering.Tests;

/// <summary>Members of a closed cluster send no signatures. A node that needs them later still gets every message.</summary>
[Trait("Category", "Slow")]
public sealed class ClosedClusterTests : IAsyncLifetime
{
    private const string Required = "hypertoken.signatures = required";

    private static readonly string[] Numbers = [.. Enumerable.Range(1, 50).Select(number => $"{number}")];

    private readonly string _folder = Directory.CreateTempSubdirectory("hypertoken-").FullName;
    private readonly List<ClusterNode> _nodes = [];

    [Fact]
    public async Task Members_should_hear_everything_without_a_signature()
    {
        _nodes.AddRange(await ClusterNode.StartAsync(count: 3));

        await AllPublishAsync();

        foreach (var node in _nodes)
            Assert.Equal(0, (await node.Peer.Peer.InspectAsync()).Counters.SignatureChecks);

        Assert.Equal((Signed: 0, Unsigned: 3 * Numbers.Length), await StopAndCountAsync(_nodes[0]));
    }

    [Theory]
    [InlineData(Required, Required)]
    [InlineData("", Required)]
    [InlineData("hypertoken.network-secret = 0123456789abcdef", "hypertoken.network-secret = 0123456789abcdef")]
    public async Task All_members_should_sign_if_one_needs_signatures(string ofTwo, string ofThird)
    {
        _nodes.AddRange(await ClusterNode.StartAsync(count: 2, ofTwo));
        await JoinAsync(ofThird);

        await AllPublishAsync();

        Assert.Equal((Signed: 3 * Numbers.Length, Unsigned: 0), await StopAndCountAsync(_nodes[0]));
    }

    /// <summary>The file may outlast all publishers, and then nobody could sign for them.</summary>
    [Fact]
    public async Task All_members_should_sign_if_one_has_a_log_file()
    {
        _nodes.AddRange(await ClusterNode.StartAsync(count: 2));
        await JoinAsync($"hypertoken.log.path = \"{Path.Combine(_folder, "log.db").Replace('\\', '/')}\"");

        await AllPublishAsync();

        Assert.Equal((Signed: 3 * Numbers.Length, Unsigned: 0), await StopAndCountAsync(_nodes[2]));
    }

    [Fact]
    public async Task A_late_node_that_requires_signatures_should_catch_up_once()
    {
        await PublishUnsignedAsync();

        var late = await JoinAsync($"{Required}\nhypertoken.broadcast.catch-up = on");
        await Poll.UntilAsync(() => late.Received.Count >= Numbers.Length, "the late node has caught up");
        await _nodes[1].PublishAsync("last");
        await Poll.UntilAsync(() => late.Received.Contains("last"), "the last object has arrived");

        Assert.Equal([.. Numbers, "last"], late.Received.Cast<string>());
        Assert.Equal(0, (await late.Peer.Peer.InspectAsync()).Counters.UnsignedRefused);
    }

    [Fact]
    public async Task A_late_node_that_requires_signatures_should_replay_the_log_in_memory()
    {
        await PublishUnsignedAsync();

        Assert.Equal(Numbers, await ReplayAsync(await JoinAsync(Required)));
    }

    [Fact]
    public async Task A_late_member_should_replay_what_a_publisher_has_left_behind()
    {
        var publisher = await PublishUnsignedAsync();
        _nodes.Remove(publisher);
        await Akka.Cluster.Cluster.Get(publisher.System).LeaveAsync().WaitAsync(Poll.Timeout);
        await publisher.DisposeAsync();

        Assert.Equal(Numbers, await ReplayAsync(await JoinAsync(config: "")));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>
    /// Counts the objects that a node keeps. Stops the peer first, because a running peer's memory is private to it.
    /// </summary>
    private static async Task<(int Signed, int Unsigned)> StopAndCountAsync(ClusterNode node)
    {
        await node.Peer.Peer.KillAsync();
        var isSigned = node.Peer.Peer.Memory.Messages.RecentEnvelopes().Select(envelope => envelope.OpenAll())
            .SelectMany(pack => pack.Where(message => message.Type == TopicMessage.MessageType).Select(_ => pack[0].Proof is not null))
            .ToArray();
        return (isSigned.Count(each => each), isSigned.Count(each => !each));
    }

    /// <summary>Returns the first objects of a named subscription from the beginning. A gap is among them as text.</summary>
    private static async Task<List<string>> ReplayAsync(ClusterNode node)
    {
        var gap = new TaskCompletionSource<SubscriptionGap>();
        var replayed = node.Peer.Topics.NamedSource<string>("topic", "late", SubscriptionStart.Beginning, each => gap.TrySetResult(each))
            .Select(each =>
            {
                each.Confirm();
                return each.Message;
            })
            .Take(Numbers.Length).RunWith(Sink.Seq<string>(), node.System.Materializer());
        await Task.WhenAny(replayed, gap.Task).WaitAsync(Poll.Timeout);
        return gap.Task.IsCompleted ? [$"{await gap.Task}"] : [.. await replayed];
    }

    private async Task<ClusterNode> JoinAsync(string config)
    {
        _nodes.Add(await ClusterNode.StartAsync(_nodes[0], config: config));
        await ClusterNode.UntilLinkedAsync(_nodes);
        return _nodes[^1];
    }

    /// <summary>Starts a closed cluster of two, and returns the node that has published the numbers in it.</summary>
    private async Task<ClusterNode> PublishUnsignedAsync()
    {
        _nodes.AddRange(await ClusterNode.StartAsync(count: 2));
        foreach (var number in Numbers)
            await _nodes[1].PublishAsync(number);

        await Poll.UntilAsync(() => _nodes[0].Received.Count >= Numbers.Length, "the other member has heard everything");
        return _nodes[1];
    }

    /// <summary>Lets each node publish the numbers, and checks that each hears all of them once and in order.</summary>
    private async Task AllPublishAsync()
    {
        await ClusterNode.UntilLinkedAsync(_nodes);
        await Task.WhenAll(_nodes.Select(async node =>
        {
            foreach (var number in Numbers)
                await node.PublishAsync($"{node.Address} {number}");
        }));

        await Poll.UntilAsync(() => _nodes.All(node => node.Received.Count >= _nodes.Count * Numbers.Length), "all have heard everything");
        foreach (var heard in _nodes.Select(node => node.Received.Cast<string>().Select(text => text.Split(' '))))
            Assert.All(heard.GroupBy(words => words[0], words => words[1]), numbers => Assert.Equal(Numbers, numbers));
    }
}
