using System.Net;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Akka.Actor;
using HyperToken.Inspection;
using HyperToken.Relay.Admin;
using HyperToken.Topics;

namespace HyperToken.Node.Tests.Inspect;

/// <summary>The verb <c>subscriptions</c>, and what <c>status</c> says of failures, against the admin endpoint of a real peer.</summary>
[Collection("networks")]
public sealed class SubscriptionsVerbTests : IAsyncLifetime
{
    private const string Token = "correct-horse-battery";
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private readonly ActorSystem _system = ActorSystem.Create("shop", $"akka.loglevel = OFF\n{LongTimeouts.Queries}");
    private readonly Channel<string> _handled = Channel.CreateUnbounded<string>();
    private HyperTokenPeer _peer = null!;
    private HyperTokenTopics _topics = null!;
    private AdminServer _server = null!;
    private volatile bool _isMended;

    private string Address => $"127.0.0.1:{_server.Address.Port}";

    public async Task InitializeAsync()
    {
        _peer = await _system.HyperToken().StartPeerAsync();
        await _peer.JoinAsync();
        _topics = await HyperTokenTopics.StartAsync(_peer);
        var network = new NetworkQuery(await NetworkStatus.StartAsync(_peer, "shop"));
        _server = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0", Token) with { LookupsPerSecond = 1000 }, _peer, network);
    }

    public async Task DisposeAsync()
    {
        await _server.DisposeAsync();
        await _system.Terminate();
    }

    [Theory]
    [InlineData("billing", null, "named")]
    [InlineData(null, "billing", "group")]
    public async Task Parked_messages_should_be_found_shown_skipped_and_retried(string? name, string? group, string kind)
    {
        await HandleAsync("orders", new() { Name = name, Group = group, MaxAttempts = 1 });
        var ids = await ParkAsync("orders", "billing", "bad tea", "bad milk", "bad rum");

        Assert.Matches($@"billing +{kind} +orders +\w+ +running +\d+ +\d+ +0 +3\n", await TypeAsync());
        Assert.Matches($"{ids[0]} +parked +1 .*FormatException: bad tea", await TypeAsync("failed", "billing"));
        Assert.Matches("(?m)^text +bad milk$", await TypeAsync("show", "billing", ids[1][^6..].ToUpperInvariant()));
        Assert.Contains("has 3 parked messages", await RunAsync("status"));

        _isMended = true;
        Assert.Matches($"skipped +1\nid +{ids[0]}", await TypeAsync("skip", "billing", ids[0]));
        Assert.Matches("retried +1", await TypeAsync("retry", "billing", ids[1]));
        Assert.Equal("bad milk", await NextAsync());
        Assert.Equal(1, (await JsonAsync("retry", "billing", "all")).GetProperty("retried").GetInt32());
        Assert.Equal("bad rum", await NextAsync());
        Assert.Contains("has no failed message whose id begins or ends with", await RefusalAsync("show", "billing", ids[0]));
    }

    [Fact]
    public async Task A_stall_should_be_a_trouble_whose_remedy_works()
    {
        await HandleAsync("orders", new() { Name = "billing", Backoff = TimeSpan.FromMilliseconds(1) });
        await PublishAsync("orders", "bad tea", "milk");

        var status = await UntilAsync(() => RunAsync("status"), text => text.Contains("trouble at shop: Subscription 'billing'"));
        var remedy = status.Split('\'').Single(part => part.Contains("hypertoken subscriptions skip")).Split(' ');
        Assert.Matches($@"oldest failed message of billing on shop: {remedy[^1]}, \d+ attempts: FormatException: bad tea", status);
        Assert.Matches($@"{remedy[^1]} +\d+ +FormatException: bad tea", await RunAsync("inspect", "log"));

        await TypeAsync(remedy[2..]);
        Assert.Equal("milk", await NextAsync());
    }

    [Fact]
    public async Task A_name_that_is_not_unique_should_be_refused_with_the_ways_to_choose()
    {
        await HandleAsync("orders", new() { Name = "billing" });
        await HandleAsync("refunds", new() { Name = "billing" });
        var listed = (await JsonAsync("--topic", "refunds")).GetProperty("subscriptions");
        var key = Assert.Single(listed.EnumerateArray()).GetProperty("key").GetString()!;

        Assert.Contains($"{key} (subscription 'billing' of topic 'refunds')", await RefusalAsync("failed", "billing"));
        Assert.Contains("of topic 'refunds'", await TypeAsync("failed", key));
        Assert.Contains("of topic 'orders'", await TypeAsync("failed", "billing", "--topic", "orders"));
        Assert.Contains("No 'billing' has that topic and node", await RefusalAsync("failed", "billing", "--node", "elsewhere"));
        Assert.Contains("No subscription or group is named 'biling'", await RefusalAsync("delete", "biling"));
    }

    [Fact]
    public async Task Names_causes_and_contents_should_stay_harmless_text()
    {
        const string Name = "a/b?c=%20&d;\u001b[2J\nforged", Topic = "or#ders\a", Content = "bad\u001b[31m\nforged";
        await HandleAsync(Topic, new() { Name = Name, MaxAttempts = 1 });
        var id = (await ParkAsync(Topic, Name, Content))[0];

        string[] outputs =
        [
            await TypeAsync(), await TypeAsync("failed", Name, "--topic", Topic), await TypeAsync("show", Name, id),
            await RefusalAsync("delete", Name), await RunAsync("status"), await RunAsync("inspect", "log"),
        ];

        Assert.All(outputs, text => Assert.Contains("·[2J·forged", text));
        Assert.All(outputs, text => Assert.DoesNotContain(text.ReplaceLineEndings(""), char.IsControl));
        Assert.Contains("'hypertoken subscriptions retry NAME all'", outputs[^1]);
        Assert.Equal(Content, (await JsonAsync("show", Name, id)).GetProperty("text").GetString());
    }

    [Fact]
    public async Task A_subscription_should_be_rewound()
    {
        await HandleAsync("orders", new() { Name = "billing" });
        await PublishAsync("orders", "tea");
        Assert.Equal("tea", await NextAsync());

        Assert.Matches("rewoundTo +1970-01-01T00:00:00.000Z", await TypeAsync("rewind", "billing", "all"));

        Assert.Equal("tea", await NextAsync());
    }

    [Fact]
    public async Task A_subscription_should_be_deleted_only_without_a_subscriber()
    {
        var subscriber = await HandleAsync("orders", new() { Name = "billing" });
        Assert.Contains("has a subscriber", await RefusalAsync("delete", "billing"));
        await subscriber.DisposeAsync();

        Assert.Matches("deleted +yes", await TypeAsync("delete", "billing"));

        Assert.Contains("subscriptions: 0", await TypeAsync());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_backlog_without_a_subscriber_should_be_a_trouble()
    {
        await (await HandleAsync("orders", new() { Name = "billing" })).DisposeAsync();
        await PublishAsync("orders", "tea");

        var status = await UntilAsync(() => RunAsync("status"), text => text.Contains("'hypertoken subscriptions delete billing'"));

        Assert.Matches(@"(?m)^unattended .*\nbilling +orders +[1-9]", status.ReplaceLineEndings("\n"));
        Assert.Contains("unattended: 1", await RunAsync("inspect", "log"));
    }

    [Theory]
    [InlineData("retry?name=billing&id=all")]
    [InlineData("skip?name=billing&id=all")]
    [InlineData("%20skip?name=billing&id=all")]
    [InlineData("rewind?name=billing&since=all")]
    [InlineData("delete?name=billing")]
    public async Task A_change_should_need_the_token_and_a_post_that_no_foreign_page_has_sent(string path)
    {
        await HandleAsync("orders", new() { Name = "billing", MaxAttempts = 1 });
        var ids = await ParkAsync("orders", "billing", "bad tea");
        _isMended = true;
        var url = new Uri(_server.Address, $"admin/subscriptions/{path}");
        using var http = new HttpClient();

        Assert.Equal(HttpStatusCode.Unauthorized, (await http.PostAsync(url, content: null)).StatusCode);
        http.DefaultRequestHeaders.Add("Authorization", $"Bearer {Token}");
        using var wrongMethod = await http.GetAsync(url);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, wrongMethod.StatusCode);
        Assert.Equal(["POST"], wrongMethod.Content.Headers.Allow);
        http.DefaultRequestHeaders.Add("Sec-Fetch-Site", "cross-site");
        Assert.Equal(HttpStatusCode.Forbidden, (await http.PostAsync(url, content: null)).StatusCode);

        Assert.Contains($"{ids[0]}  parked", await TypeAsync("failed", "billing"));
    }

    [Theory]
    [InlineData("log")]
    [InlineData("network")]
    public async Task A_request_without_the_token_should_not_get_a_cause_which_may_quote_the_payload(string query)
    {
        await HandleAsync("orders", new() { Name = "billing", MaxAttempts = 1 });
        var ids = await ParkAsync("orders", "billing", "bad tea");
        var network = new NetworkQuery(await NetworkStatus.StartAsync(_peer, "shop"));
        await using var server = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0"), _peer, network);
        using var http = new HttpClient();

        var anonymous = await http.GetStringAsync(new Uri(server.Address, $"admin/{query}"));

        Assert.Contains(ids[0], anonymous);
        Assert.DoesNotContain("bad tea", anonymous);
        Assert.Contains("bad tea", (await Verb.RunAsync(["inspect", $"{server.Address}", query, "--json"])).Output);
    }

    [Fact]
    public async Task An_endpoint_without_the_query_should_change_nothing_and_say_so()
    {
        var queries = PeerQueries.Of(_peer).Where(query => query.Name != "subscriptions");
        await using var server = await AdminServer.StartAsync(AdminSettings.Parse("127.0.0.1:0"), [.. queries]);

        foreach (var words in (string[][])[["list"], ["delete", "billing"]])
            Assert.Contains("cannot manage subscriptions", (await Verb.RunAsync(["subscriptions", $"{server.Address}", .. words])).Error);
    }

    [Theory]
    [InlineData("'rety' is neither HOST:PORT nor a verb", "rety", "billing")]
    [InlineData("'failed' needs the name", "failed")]
    [InlineData("The id is ''", "skip", "billing")]
    [InlineData("The id is 'all'", "show", "billing", "all")]
    [InlineData("The id is 'xyz'", "retry", "billing", "xyz")]
    [InlineData("The time is 'soon'; allowed: all, an age", "rewind", "billing", "soon")]
    [InlineData("is in the future", "rewind", "billing", "2999-01-01")]
    [InlineData("'--now' is not an option or argument of 'delete'", "delete", "billing", "--now")]
    [InlineData("'skip' cannot be forced", "skip", "billing", "all", "--force")]
    [InlineData("--watch would repeat 'skip'", "skip", "billing", "all", "--watch", "1")]
    public async Task Wrong_usage_should_be_explained(string refusal, params string[] words) =>
        Assert.Contains(refusal, await Verb.RefusalOfAsync(["subscriptions", Address, .. words]));

    private static async Task<T> UntilAsync<T>(Func<Task<T>> read, Func<T, bool> holds)
    {
        using var timeout = new CancellationTokenSource(WaitTimeout);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        var value = await read();
        for (; !holds(value); value = await read())
        {
            Assert.False(timeout.IsCancellationRequested, $"It has stayed at: {value}");
            await timer.WaitForNextTickAsync();
        }

        return value;
    }

    private Task<IAsyncDisposable> HandleAsync(string topic, SubscriptionOptions<byte[]> options) =>
        _topics.HandleAsync(topic, options, async (order, stop) =>
        {
            var text = Encoding.UTF8.GetString(order.Message);
            if (!_isMended && text.StartsWith("bad", StringComparison.Ordinal))
                throw new FormatException(text);

            await _handled.Writer.WriteAsync(text, stop);
        });

    private async Task PublishAsync(string topic, params string[] texts)
    {
        foreach (var text in texts)
            await _topics.PublishAsync(topic, Encoding.UTF8.GetBytes(text));
    }

    /// <summary>Returns the ids of the messages.</summary>
    private async Task<string[]> ParkAsync(string topic, string name, params string[] texts)
    {
        await PublishAsync(topic, texts);
        var messages = await UntilAsync(
            async () => (await JsonAsync("failed", name)).GetProperty("messages"), all => all.GetArrayLength() == texts.Length);
        await UntilAsync(() => RunAsync("status"), text => text.Contains($"has {texts.Length} parked"));
        return [.. messages.EnumerateArray().Select(each => each.GetProperty("id").GetString()!)];
    }

    private Task<string> NextAsync() => _handled.Reader.ReadAsync().AsTask().WaitAsync(WaitTimeout);

    private Task<string> TypeAsync(params string[] words) => RunAsync("subscriptions", words);

    private async Task<JsonElement> JsonAsync(params string[] words) =>
        JsonSerializer.Deserialize<JsonElement>(await TypeAsync([.. words, "--json"]));

    private async Task<string> RunAsync(string verb, params string[] words)
    {
        var (exitCode, output, error) = await Verb.RunAsync([verb, Address, .. words, "--token", Token]);
        Assert.Equal((ExitCode.Success, ""), (exitCode, error));
        return output.ReplaceLineEndings("\n");
    }

    private async Task<string> RefusalAsync(params string[] words)
    {
        var (exitCode, _, error) = await Verb.RunAsync(["subscriptions", Address, .. words, "--token", Token]);
        Assert.Equal(ExitCode.Failure, exitCode);
        return Assert.Single(error.Trim().Split('\n'));
    }
}
