namespace HyperToken.Browser.Tests;

/// <summary>A page talks to the server code of the <see cref="Referee"/>, which sends each message back.</summary>
public sealed class ServerCodeTests(Browser browser) : PageTests(browser)
{
    [BrowserFact]
    public async Task Messages_should_arrive_once_and_in_order_both_ways_although_the_connection_breaks()
    {
        using var referee = Referee.Start(Browser);
        var page = await Visitor.OpenAsync(Browser, referee, $"{{ room: '{Referee.EchoRoom}' }}");
        var server = Assert.Single(await page.AskAsync<string[]>("peers()"));

        // The answers to the first numbers and the later numbers themselves go into a dead line. The event makes the client probe it.
        await page.Page.EvaluateAsync("""
            async server => {
                await visitor.count(20, server);
                visitor.cutLine();
                visitor.count(20, server);
                dispatchEvent(new Event('online'));
            }
            """, server);
        await page.DoAsync($"count(20, '{server}')");

        await page.UntilReceivedAsync(server, 60);
        Assert.Contains("away", await page.ReceivedAsync());
    }
}
