namespace HyperToken.Browser.Tests;

/// <summary>A page can await that a relay has its writes.</summary>
public sealed class SavingTests(Browser browser) : PageTests(browser)
{
    [BrowserFact]
    public async Task A_write_on_a_dead_line_should_be_saved_only_when_the_relay_has_it()
    {
        await Relays.StartAsync(1, "--rooms-in-memory");
        var writer = await Visitor.OpenAsync(Browser, Relays[0], "{ room: 'SAVE-2345', keepState: 600000 }");

        // The event makes the client probe its line.
        var outcome = await writer.Page.EvaluateAsync<string>("""
            async () => {
                visitor.cutLine();
                const saving = visitor.save('score', 41);
                const before = visitor.isSaving();
                dispatchEvent(new Event('online'));
                return [before, await saving, visitor.isSaving(), visitor.received().includes('away')].join();
            }
            """);
        await writer.Page.CloseAsync();

        Assert.Equal("true,saved,false,true", outcome);
        var reader = await Visitor.OpenAsync(Browser, Relays[0], "{ room: 'SAVE-2345' }");
        Assert.Equal(["score=41"], await reader.AskAsync<string[]>("entries()"));
    }

    [BrowserFact]
    public async Task A_write_that_the_validator_refuses_should_not_be_saved()
    {
        using var referee = Referee.Start(Browser);
        var player = await Visitor.OpenAsync(Browser, referee, "{ room: 'GAME' }");

        Assert.Equal("No junk.", await player.AskAsync<string>("save('name', 'junk')"));
        Assert.Equal("saved", await player.AskAsync<string>("save('score', 5)"));

        // This refusal arrives before the page asks.
        await player.DoAsync("writeEach(['score', 3])");
        await player.UntilReturnsAsync("entries()", "score=5");
        Assert.Equal("The score only rises.", await player.AskAsync<string>("outcomeOfSaving()"));
    }
}
