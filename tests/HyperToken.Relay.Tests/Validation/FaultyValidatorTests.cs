using System.Diagnostics;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Tests.Clients;
using HyperToken.Relay.Validation;

namespace HyperToken.Relay.Tests.Validation;

/// <summary>A validator that fails or is slow, and a page that keeps it busy, hold up nobody else.</summary>
public sealed class FaultyValidatorTests : IDisposable
{
    private const string Neutral = """{"cmd":"error","message":"The relay could not validate this.","refusedType":"say"}""";

    private readonly Rules _rules = new();

    public void Dispose() => _rules.Dispose();

    [Fact]
    public async Task Without_a_reason_the_page_gets_a_neutral_one_and_only_the_log_has_the_exception()
    {
        await using var relay = await TestRelay.StartAsync(_rules.Settings, config: RecordedLog.Config);
        var log = RecordedLog.Start(relay.Peer.Extension.System);
        using var observer = await relay.OpenAsync();
        using var client = await relay.OpenAsync();

        foreach (var text in (string[])["throw", "throw", "null", "ignore", "mute"])
        {
            await client.SayAsync(text);
            Assert.Equal(Neutral, await client.NextWithAsync("error"));
        }

        await client.SayAsync("the end");
        Assert.Single(await observer.ReadUpToAsync("the end"));
        Assert.Contains("The password is 1234.", Assert.Single(log.Warnings, warning => warning.Contains("validator")));
        Assert.Equal([1, 1, 1, 3, 0, 0], Enum.GetValues<ValidationOutcome>().Select(relay.Counters.ValidatedCount));
    }

    [Fact]
    public async Task Calls_that_block_their_threads_hold_up_only_their_pages_which_keep_their_order_and_connection()
    {
        await using var relay = await TestRelay.StartAsync(_rules.Settings);
        using var observer = await relay.EnterAsync("game");
        using var healthy = await relay.EnterAsync("game");
        var pages = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => relay.EnterAsync("game")));
        foreach (var page in pages)
            await page.SayAsync("block");

        await pages[0].SendAsync($$"""{"type":"p2p","targetPeerId":"{{observer.Id}}","payload":"behind"}""");
        await Poll.UntilAsync(() => _rules.Blocked == pages.Length, "all calls block");
        await healthy.SayAsync("meanwhile");
        Assert.DoesNotContain("behind", string.Concat(await observer.ReadUpToAsync("meanwhile")));
        await Poll.UntilAsync(async () => await pages[0].NextAsync() == "{}", "the relay shows that it is alive");

        _rules.Release();

        Assert.Contains($"\"block\",\"fromPeerId\":\"{pages[0].Id}\"", string.Concat(await observer.ReadUpToAsync("behind")));
        Array.ForEach(pages, page => page.Dispose());
    }

    [Fact]
    public async Task A_call_that_times_out_is_cancelled_and_the_backlog_behind_it_does_not_exceed_the_rate_limit()
    {
        await using var relay = await TestRelay.StartAsync(_rules.Settings with
        {
            ValidatorTimeout = TimeSpan.FromSeconds(1),
            MessageLimit = new MessageLimit { MaxMessages = 2, Window = TimeSpan.FromMilliseconds(100) },
        });
        using var client = await relay.OpenAsync();

        await client.SayAsync("hang");
        for (var i = 1; i <= 10; i++)
            await client.SendAsync($$"""{"type":"p2p","targetPeerId":"{{client.Id}}","payload":"echo {{i}}"}""");

        Assert.Equal(Neutral, (await client.ReadUpToAsync("echo 10"))[0]);
        Assert.Equal(1, relay.Counters.ValidatedCount(ValidationOutcome.TimedOut));
        await Poll.UntilAsync(() => _rules.Cancelled == _rules.Requests.Count, "the call is cancelled");
    }

    [Fact]
    public async Task A_client_cannot_block_more_than_four_threads()
    {
        await using var relay = await TestRelay.StartAsync(_rules.Settings with { ValidatorTimeout = TimeSpan.FromMilliseconds(100) });
        using var client = await relay.OpenAsync();

        await Poll.UntilAsync(() => HasOutcomeAsync(ValidationOutcome.Skipped), "a call is skipped");
        Assert.InRange(_rules.Requests.Count, 1, 4);

        _rules.Release();
        await Poll.UntilAsync(() => HasOutcomeAsync(ValidationOutcome.Accepted), "the validator is called again");

        async Task<bool> HasOutcomeAsync(ValidationOutcome outcome)
        {
            await client.SayAsync("block");
            await client.SendAsync($$"""{"type":"p2p","targetPeerId":"{{client.Id}}","payload":"echo"}""");
            await client.ReadUpToAsync("echo");
            return relay.Counters.ValidatedCount(outcome) > 0;
        }
    }

    [Fact]
    public async Task A_relay_that_stops_cancels_a_hanging_call()
    {
        await using var relay = await TestRelay.StartAsync(_rules.Settings);
        using var client = await relay.OpenAsync();
        await client.SayAsync("hang");
        await Poll.UntilAsync(() => !_rules.Requests.IsEmpty, "the call hangs");

        await relay.Relay.DisposeAsync();

        await Poll.UntilAsync(() => _rules.Cancelled == 1 && relay.Relay.Clients == 0, "the call and the connection end");
    }

    [Fact]
    public async Task Junk_in_batches_makes_its_page_wait()
    {
        await using var relay = await TestRelay.StartAsync(_rules.Settings);
        using var page = await relay.EnterAsync("game");
        var batch = string.Join(',', Enumerable.Repeat("""{"type":"say","payload":"junk"}""", 200));
        var watch = Stopwatch.StartNew();

        await page.SendAsync($$"""{"type":"hypertoken:broadcasts","payload":[{{batch}}]}""");
        await page.ReadUpToAsync("No junk.");

        Assert.InRange(watch.Elapsed, TimeSpan.FromSeconds(0.9), TimeSpan.MaxValue);
    }
}
