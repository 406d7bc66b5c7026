using System.Diagnostics;
using Microsoft.Playwright;

namespace HyperToken.Browser.Tests;

/// <summary>The sample in <c>src/samples/Auction</c>, with the SignalR client from npm in place of the CDN's copy.</summary>
public sealed class AuctionTests(Browser browser) : PageTests(browser)
{
    [BrowserFact(NeedsNodePackages = true, NotInFirefox = "The backplanes do not depend on the browser.")]
    [Trait("Run", "Nightly")]
    public async Task Bidders_on_three_nodes_should_see_each_others_bids_and_no_stale_list()
    {
        string[] command = [.. Browser.Machine, "dotnet", Path.Combine(AppContext.BaseDirectory, "Auction.dll")];
        using var auction = Process.Start(new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true })!;
        try
        {
            var pages = await Task.WhenAll((await AddressesAsync(auction).WaitAsync(Poll.Timeout)).Select(OpenAsync));
            var cached = await pages[2].TextContentAsync("footer");
            Assert.Equal(cached, await ReloadAsync(pages[2]));

            var outdated = await pages[2].WaitForSelectorAsync("text=Bid 45");
            await pages[0].ClickAsync("text=Bid 45");
            await pages[1].ClickAsync("text=Bid 50");

            foreach (var page in pages)
                await page.WaitForSelectorAsync("tr:has-text('Clock'):has-text('<b>1'):has-text('Bid 55')");

            await pages[0].WaitForSelectorAsync("text=Bidder <b>1 has outbid you on the Clock.");
            Assert.Equal("", await pages[2].TextContentAsync("#notice"));
            await outdated!.EvaluateAsync("button => button.click()");
            Assert.Equal("Your bid is too low.", await pages[2].TextContentAsync("#notice:not(:empty)"));
            await Poll.UntilAsync(
                async () => await ReloadAsync(pages[2]) != cached && await pages[2].IsVisibleAsync("text=Bid 55"),
                () => "the third node serves a stale list");
        }
        finally
        {
            auction.Kill();
            await auction.WaitForExitAsync();
        }

        Assert.DoesNotMatch("FUSION|HubException", await auction.StandardOutput.ReadToEndAsync());
    }

    private static async Task<string[]> AddressesAsync(Process auction)
    {
        while (await auction.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line.Split("Each node has the page: ") is [_, var addresses])
                return addresses.Split(' ');
        }

        throw new InvalidOperationException("The auction has ended before it was open.");
    }

    /// <summary>Returns the line that names the database's query.</summary>
    private static async Task<string?> ReloadAsync(IPage page)
    {
        await page.ReloadAsync();
        return await page.TextContentAsync("footer:has-text('query')");
    }

    private async Task<IPage> OpenAsync(string address, int bidder)
    {
        var page = await Browser.NewPageAsync();
        await page.RouteAsync("https://cdn.jsdelivr.net/npm/@microsoft/signalr*/**", route => route.FulfillAsync(new()
        {
            Path = Path.Combine(BrowserFactAttribute.NodePackages!, "@microsoft/signalr/dist/browser/signalr.min.js"),
            Headers = new Dictionary<string, string> { ["Access-Control-Allow-Origin"] = "*" },
        }));
        await page.GotoAsync($"{address}/?bidder=<b>{bidder}");
        await page.WaitForSelectorAsync("footer:has-text('query')");
        return page;
    }
}
