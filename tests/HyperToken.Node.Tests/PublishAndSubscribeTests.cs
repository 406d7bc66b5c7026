using System.Net;
using System.Text;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using HyperToken.Node.Messages;
using HyperToken.Node.Reporting;
using HyperToken.Peers;
using HyperToken.Relay.Overlay;
using HyperToken.Topics;

namespace HyperToken.Node.Tests;

/// <summary>The verbs <c>publish</c> and <c>subscribe</c>, beside an application's peer.</summary>
[Collection("networks")]
public sealed class PublishAndSubscribeTests : IAsyncLifetime
{
    private const string Secret = "hypertoken.network-secret = correct-horse-battery";

    private readonly ActorSystem _system = ActorSystem.Create(
        "shop",
        ConfigurationFactory.ParseString($"{Secret}\nhypertoken.topics.selective = [prices.tea]").WithFallback(LongTimeouts.Sockets));

    private readonly TemporaryFile _config = new($"{LongTimeouts.Sockets}\n{Secret}");
    private OverlayListener _listener = null!;
    private HyperTokenPeer _peer = null!;

    private string[] Join => [$"--join={_listener.Endpoint}", $"--config={_config.Path}"];

    public async Task InitializeAsync()
    {
        _listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        _peer = await _system.HyperToken().StartPeerAsync(new PeerOptions { Address = $"ws://{_listener.Endpoint}{OverlayListener.Path}" });
        _listener.Serve(_peer);
        await _peer.JoinAsync();
    }

    public async Task DisposeAsync()
    {
        await _listener.DisposeAsync();
        await _system.Terminate();
        _config.Dispose();
    }

    [Fact]
    public async Task Publish_should_exit_when_another_peer_has_every_line_of_its_input()
    {
        var lines = Channel.CreateUnbounded<string>();
        await _peer.SubscribeAsync(peerEvent =>
        {
            if (peerEvent is MessageReceived { Body: { Type: "line" } line })
                lines.Writer.TryWrite(Encoding.UTF8.GetString(line.Payload.Span));
        });
        string[] sent = [.. Enumerable.Range(0, 1_000).Select(number => $"line {number}".PadRight(LengthOf(number), '.'))];

        using var publish = await NodeProcess.RunAsync(sent, ["publish", .. Join]);

        Assert.Equal((0, "1000 lines reached 1 peer"), (publish.ExitCode, publish.Output.Trim()));
        var received = await lines.Reader.ReadAllAsync().Take(sent.Length).ToArrayAsync().AsTask().WaitAsync(Poll.Timeout);
        Assert.Equal(sent.Order(), received.Order());

        // The lines share packs, travel alone, or in chunks.
        static int LengthOf(int number) => number % 300 == 0 ? 50_000 : number % 70 == 0 ? 9_000 : number < 500 ? 10 : 1_100;
    }

    [Fact]
    public async Task Publish_should_report_a_lost_network_while_its_input_is_still_open()
    {
        var arrived = new TaskCompletionSource();
        await _peer.SubscribeAsync(peerEvent => _ = peerEvent is MessageReceived && arrived.TrySetResult());
        using var publish = NodeProcess.Start(["publish", .. Join]);
        await publish.Input.WriteLineAsync("first");
        await arrived.Task.WaitAsync(Poll.Timeout);

        await _peer.KillAsync();
        await _listener.DisposeAsync();

        await publish.LogsAsync("the network is out of reach");
    }

    [Fact]
    public async Task Handlers_should_get_a_published_string_and_a_published_object()
    {
        var topics = await HyperTokenTopics.StartAsync(_peer);
        var handled = Channel.CreateUnbounded<object>();
        await topics.HandleAsync<object>("orders", new(), (order, stop) => handled.Writer.WriteAsync(order.Message, stop).AsTask());
        var type = $"{typeof(Order).FullName}, {typeof(Order).Assembly.GetName().Name}";

        Assert.Equal((0, "1 message for orders reached 1 peer\n", ""), await Verb.RunAsync(["publish", "orders", "tëa", .. Join]));
        Assert.Equal(0, (await Verb.RunAsync(["publish", "orders", """{"item":"tea","Count":2}""", "--type", type, .. Join])).ExitCode);

        Assert.Equal("tëa", await handled.Reader.ReadAsync().AsTask().WaitAsync(Poll.Timeout));
        Assert.Equal(new Order("tea", Count: 2), await handled.Reader.ReadAsync().AsTask().WaitAsync(Poll.Timeout));
    }

    [Fact]
    public async Task Subscribe_should_print_the_objects_of_a_pattern_without_their_types_also_for_a_selective_topic()
    {
        var topics = await HyperTokenTopics.StartAsync(_peer);
        using var subscribe = NodeProcess.Start(["subscribe", "prices.*", "--count", "1", .. Join]);
        await subscribe.LogsAsync("subscribed to prices.*");

        await topics.PublishAsync("orders", new Order("cup", Count: 1));
        await topics.PublishAsync("prices.tea", new Order("tea", Count: 3));

        Assert.Equal(0, await subscribe.ExitAsync());
        Assert.Equal($$"""prices.tea: {{typeof(Order)}} {"item":"tea","count":3}""", subscribe.Output.Trim());
    }

    [Fact]
    public async Task Subscribe_should_print_lines_and_no_topics_without_an_argument()
    {
        var topics = await HyperTokenTopics.StartAsync(_peer);
        using var subscribe = NodeProcess.Start(["subscribe", "--count", "1", .. Join]);
        await subscribe.LogsAsync("subscribed to lines");

        await topics.PublishAsync("orders", new Order("cup", Count: 1));
        await _peer.BroadcastAsync("line", "hello"u8.ToArray());

        Assert.Equal(0, await subscribe.ExitAsync());
        Assert.Equal($"{_peer.Id.ShortId}: hello", subscribe.Output.Trim());
    }

    [Fact]
    public async Task Publish_should_fail_if_no_other_peer_has_the_message()
    {
        using var output = new CapturedText();
        using var error = new CapturedText();
        var lines = new MessageFormatter(Topic: null, ObjectType: null);
        var run = new PublishRun(lines, "hello", new EventWriter(output, isJson: false), error);

        Assert.Equal(ExitCode.Failure, await run.RunAsync(_peer, CancellationToken.None));

        Assert.Equal(("", "hypertoken: no other peer is known to have message 1.\n"), (output.ToString(), error.ToString()));
    }

    [Fact]
    public async Task Publish_should_warn_if_its_only_word_may_be_meant_as_the_topic_for_its_input()
    {
        using var publish = await NodeProcess.RunAsync([], ["publish", "orders", .. Join]);

        Assert.Equal((0, "1 line reached 1 peer"), (publish.ExitCode, publish.Output.Trim()));
        await publish.LogsAsync("write 'publish orders -'");
    }

    [Fact]
    public async Task Subscribe_should_report_missed_messages_at_once_and_end_with_a_failure()
    {
        using var output = new CapturedText();
        using var error = new CapturedText();
        var run = new SubscribeRun(topic: null, count: null, new EventWriter(output, isJson: false), error);

        run.OnPeerEvent(new MessagesMissed(Origin: null, First: 1, Last: 3, Count: 3));

        Assert.StartsWith("hypertoken: 3 of the network's broadcasts were missed", error.ToString());
        Assert.Equal(ExitCode.Failure, await run.RunAsync(_peer, new CancellationToken(canceled: true)));
    }

    [Theory]
    [InlineData("publish --type Order hello", "--type needs a topic")]
    [InlineData("publish orders.* hello", "'orders.*' is a pattern")]
    [InlineData("publish orders [1] --type Order", "--type needs a JSON object")]
    [InlineData("publish orders { --type Order", "--type needs a JSON object")]
    [InlineData("publish --sideways hello", "'--sideways' is not an option")]
    [InlineData("subscribe orders.>.eu", "a pattern has")]
    public async Task A_mistake_should_be_refused_before_anything_is_published(string arguments, string said) =>
        Assert.Contains(said, await Verb.RefusalOfAsync([.. arguments.Split(' '), .. Join]));

    public sealed record Order(string Item, int Count);
}
