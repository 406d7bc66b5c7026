namespace HyperToken.Browser.Tests;

/// <summary>Pages at a relay whose validator, the <see cref="Referee"/>, refuses some of their broadcasts and writes.</summary>
public sealed class ValidatorTests(Browser browser) : PageTests(browser)
{
    private static readonly string[] Errors = ["No junk.", "No junk.", "The score only rises.", "No junk.", "The score only rises."];

    [BrowserFact]
    public async Task A_page_hears_of_refusals_and_undoes_its_writes_and_the_others_notice_nothing()
    {
        using var referee = Referee.Start(Browser);

        await AssertOnlyThePlayerNoticesAsync(referee, source: referee);
    }

    [BrowserFact(NeedsRelease = true)]
    public async Task Pages_with_the_released_module_do_the_same()
    {
        using var referee = Referee.Start(Browser);
        using var released = NodeProcess.StartFrom(ReleasedPrograms.Latest, Browser.Machine, ["relay", "--listen", "127.0.0.1:0"]);

        await AssertOnlyThePlayerNoticesAsync(referee, source: released);
    }

    [BrowserFact]
    public async Task A_default_that_a_page_has_written_before_it_connected_is_validated_too()
    {
        using var referee = Referee.Start(Browser);
        var observer = await Visitor.OpenAsync(Browser, referee, "{ room: 'GAME' }");

        var player = await Visitor.OpenAsync(Browser, referee, "{ room: 'GAME', defaults: { name: 'junk', score: 1 } }");

        await player.UntilReturnsAsync("refusals()", "key name: No junk.");
        await Task.WhenAll(player.UntilReturnsAsync("entries()", "score=1"), observer.UntilReturnsAsync("entries()", "score=1"));
    }

    private async Task AssertOnlyThePlayerNoticesAsync(NodeProcess referee, NodeProcess source)
    {
        var (player, observer) = await PlayAsync(referee, source);

        string[] subjects = ["type text", "type text", "key score", "key name", "key score"];
        Assert.Equal(subjects.Zip(Errors, (subject, reason) => $"{subject}: {reason}"), await player.AskAsync<string[]>("refusals()"));
        Assert.Equal(["joined", "open", "text"], (await observer.ReceivedAsync()).Order());
    }

    /// <summary>Lets a page send good and bad content, in a room and then in the lobby.</summary>
    /// <param name="referee">The pages' relay.</param>
    /// <param name="source">The relay that serves their module.</param>
    private async Task<(Visitor Player, Visitor Observer)> PlayAsync(NodeProcess referee, NodeProcess source)
    {
        var relay = $"relay: '{(await referee.ReadyAsync()).GetProperty("clients")}'";
        var observer = await Visitor.OpenAsync(Browser, source, $"{{ {relay}, room: 'GAME' }}");
        var player = await Visitor.OpenAsync(Browser, source, $"{{ {relay}, room: 'GAME' }}");

        await player.DoAsync("sayAll('one', 'junk', 'three')");
        await player.DoAsync("sayAll('junk')");
        await player.DoAsync("sayAll('five')");
        await observer.UntilReturnsAsync("payloads()", "one", "three", "five");

        // Each write is sent before the refusal of the one before can arrive.
        await player.DoAsync("writeEach(['score', 5], ['score', 3], ['score', 6], ['name', 'junk'], ['score'], ['end', 1])");
        await player.UntilReturnsAsync("errors()", Errors);
        await player.UntilReturnsAsync("entries()", "end=1", "score=6");
        await observer.UntilReturnsAsync("entries()", "end=1", "score=6");
        Assert.Equal(["score=5", "score=6", "end=1"], await observer.AskAsync<string[]>("changes"));
        Assert.DoesNotContain("away", await player.ReceivedAsync());
        Assert.Equal(0, await player.AskAsync<int>("directConnections") + await observer.AskAsync<int>("directConnections"));

        var listener = await Visitor.OpenAsync(Browser, source, $"{{ {relay} }}");
        var speaker = await Visitor.OpenAsync(Browser, source, $"{{ {relay} }}");
        await speaker.DoAsync("sayAll('one', 'junk', 'three')");
        await listener.UntilReturnsAsync("payloads()", "one", "three");
        await speaker.UntilReturnsAsync("errors()", "No junk.");
        return (player, observer);
    }
}
