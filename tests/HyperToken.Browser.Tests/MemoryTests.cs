namespace HyperToken.Browser.Tests;

/// <summary>The memory that pages use for past messages.</summary>
public sealed class MemoryTests(Browser browser) : PageTests(browser)
{
    private const int Megabyte = 1 << 20;

    [BrowserFact(NotInFirefox = "only Chromium tells the size of its heap")]
    [Trait("Run", "Nightly")]
    public async Task Pages_should_forget_what_they_have_said_and_heard()
    {
        await Relays.StartAsync(2);
        var (first, second) = await Relays.MeetAsync("direct");
        var (ofFirst, ofSecond) = (await first.HeapAsync(), await second.HeapAsync());

        for (var said = 0; said < 32_000;)
        {
            await first.CountAsync(1000, length: 1000);
            await second.UntilReceivedAsync(first, said += 1000);
        }

        // Pages keep about the last two megabytes, for peers that have missed messages.
        Assert.InRange(await first.HeapAsync() - ofFirst, long.MinValue, 8 * Megabyte);
        Assert.InRange(await second.HeapAsync() - ofSecond, long.MinValue, 8 * Megabyte);
    }
}
