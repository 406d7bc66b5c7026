using System.Net;
using Akka.Actor;
using HyperToken.Actors;
using HyperToken.Inspection;
using HyperToken.Relay.Admin;
using HyperToken.Relay.Overlay;

namespace HyperToken.Node.Tests;

/// <summary>The verbs with <c>--channel</c>, over sockets and beside an application's server with an admin endpoint.</summary>
[Collection("networks")]
public sealed class ChannelVerbTests : IAsyncLifetime
{
    /// <summary>It has what a path, a query string or a page could mistake for syntax.</summary>
    private const string Name = " ../<b>tïsch</b>?a=1&b#7+ ";

    private readonly ActorSystem _system = ActorSystem.Create("game", LongTimeouts.Sockets);
    private readonly TemporaryFile _config = new(LongTimeouts.Sockets);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private OverlayListener _listener = null!;
    private HyperTokenPeer _peer = null!;
    private AdminServer _admin = null!;

    private string[] InChannel => ["--channel", Name, $"--join={_listener.Endpoint}", $"--config={_config.Path}"];

    private string Admin => _admin.Address.Authority;

    public async Task InitializeAsync()
    {
        _listener = await OverlayListener.StartAsync(new IPEndPoint(IPAddress.Loopback, 0));
        _peer = await _system.HyperToken().StartPeerAsync(new PeerOptions { Address = $"ws://{_listener.Endpoint}{OverlayListener.Path}" });
        _listener.Serve(_peer);
        await _peer.JoinAsync();
        await NetworkStatus.StartAsync(_peer, "north");
        _admin = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0"), _peer);
    }

    public async Task DisposeAsync()
    {
        await _admin.DisposeAsync();
        await _listener.DisposeAsync();
        await _system.Terminate();
        _config.Dispose();
        _http.Dispose();
    }

    [Fact]
    public async Task Publish_should_fail_if_only_its_carrier_has_the_line_and_succeed_once_that_is_a_member()
    {
        var alone = await Verb.RunAsync(["publish", "too early", .. InChannel]);
        var channel = await _peer.JoinChannelAsync(Name);
        var together = await Verb.RunAsync(["publish", "I fold", .. InChannel]);

        Assert.Equal((1, "", $"hypertoken: no other member of the channel '{Name}' is known to have message 1.\n"), alone);
        Assert.Equal((0, $"1 line reached 1 peer in the channel '{Name}', carriers included\n", ""), together);
        var line = await channel.ReadAsync<ReadOnlyMemory<byte>>("line").FirstAsync().AsTask().WaitAsync(Poll.Timeout);
        Assert.Equal("I fold"u8, line.Message.Span);
    }

    [Fact]
    public async Task Publish_should_succeed_if_its_carrier_has_joined_without_being_listed_as_for_pages()
    {
        await using var seat = await _peer.Channels.JoinForOperatorAsync(Name, recipient: null, CancellationToken.None);

        Assert.Equal(0, (await Verb.RunAsync(["publish", "I fold", .. InChannel])).ExitCode);
    }

    [Fact]
    public async Task Publish_should_count_a_subscriber_that_ends_with_its_line()
    {
        using var subscribe = NodeProcess.Start(["subscribe", "--count", "1", .. InChannel]);
        await subscribe.LogsAsync("subscribed to the channel");

        var publish = await Verb.RunAsync(["publish", "I fold", .. InChannel]);

        Assert.Equal((0, $"1 line reached 2 peers in the channel '{Name}', carriers included\n", ""), publish);
        Assert.Equal(0, await subscribe.ExitAsync());
    }

    [Fact]
    public async Task Subscribe_should_print_only_its_channel_and_appear_in_a_trace_that_applications_do_not_see()
    {
        using var subscribe = NodeProcess.Start(["subscribe", "--count", "1", .. InChannel]);
        await subscribe.LogsAsync("subscribed to the channel");
        var channel = await _peer.JoinChannelAsync(Name);
        var other = await _peer.JoinChannelAsync(Name.Trim());

        var trace = await Verb.RunAsync(["trace", Admin, "--channel", Name]);
        await _peer.BroadcastAcknowledgedAsync("line", "for all"u8.ToArray(), TimeSpan.FromSeconds(5));
        await other.BroadcastAsync("line", "for others"u8.ToArray().AsMemory());
        await channel.BroadcastAsync("move", "for you"u8.ToArray().AsMemory());

        Assert.StartsWith($"0 of 1 other members and carriers reported the broadcast from north in the channel '{Name}'", trace.Output);
        Assert.Contains("did not report", trace.Output);
        Assert.Equal(0, await subscribe.ExitAsync());
        Assert.EndsWith("for you", subscribe.Output.Trim());
    }

    [Fact]
    public async Task A_trace_should_leave_the_channel_again()
    {
        var trace = await Verb.RunAsync(["trace", Admin, "--channel", Name]);

        Assert.StartsWith($"north is alone in the channel '{Name}'", trace.Output);
        Assert.Empty(ChannelsReport.In(await _peer.InspectAsync()).Joined);
    }

    [Fact]
    public async Task Figures_should_be_open_but_names_and_traces_should_need_the_token()
    {
        await _peer.JoinChannelAsync("poker");

        var listed = await _http.GetStringAsync($"http://{Admin}/admin/channels");
        var metrics = await _http.GetStringAsync($"http://{Admin}/metrics");
        using var trace = await _http.GetAsync($"http://{Admin}/admin/trace/channel?name=poker");
        var status = await Verb.RunAsync(["status", Admin, "--json"]);

        Assert.Contains("\"hash\"", listed);
        Assert.Matches($@"\nhypertoken_channel_joined\S*{_peer.Id.ShortId}\S* 1\n", metrics);
        Assert.Contains("\"channels\":{\"joined\":1,\"carried\":0,\"kept\":1,", status.Output);
        Assert.DoesNotContain("poker", listed + metrics + status.Output);
        Assert.Equal(HttpStatusCode.Unauthorized, trace.StatusCode);
        Assert.Contains("poker", (await Verb.RunAsync(["inspect", Admin, "channels"])).Output);
        Assert.Matches(@"channels at +joined +carried +kept +memory\nnorth +1 +0 +1 ", (await Verb.RunAsync(["status", Admin])).Output);
    }

    [Theory]
    [InlineData("publish --channel poker orders tea", "--channel takes one text and no topic")]
    [InlineData("publish --channel poker {} --type Order", "--type is for topics")]
    [InlineData("publish --channel --sideways hello", "the name is missing")]
    [InlineData("subscribe --channel poker orders", "give either TOPIC or --channel")]
    [InlineData("subscribe --channel ", "must have 1 to 256 bytes")]
    public async Task A_mistake_should_be_refused_before_the_network_is_joined(string arguments, string said) =>
        Assert.Contains(said, await Verb.RefusalOfAsync([.. arguments.Split(' '), $"--join={_listener.Endpoint}"]));
}
