namespace HyperToken.Browser.Tests;

/// <summary>Two pages in one room, each at a relay of its own, and what happens to the paths between them.</summary>
public sealed class PathTests(Browser browser) : PageTests(browser)
{
    [BrowserFact]
    public async Task Pages_should_find_a_direct_path_and_hear_each_other_in_order()
    {
        await Relays.StartAsync(2);
        var (first, second) = await Relays.MeetAsync("direct");

        await CountAsync(first, second);
    }

    [BrowserFact]
    [Trait("Run", "Nightly")]
    public async Task Relays_should_have_next_to_nothing_to_carry_where_paths_are_direct()
    {
        await Relays.StartAsync(2);
        var (first, second) = await Relays.MeetAsync("direct");
        var before = await FramesAsync();

        await LoseNothingAsync(first, second, () => Task.CompletedTask);

        var said = await first.SentCountAsync() + await second.SentCountAsync();
        Assert.InRange(await FramesAsync() - before, 0, said / 20);

        async Task<int> FramesAsync() => await first.FramesFromRelaysAsync() + await second.FramesFromRelaysAsync();
    }

    [BrowserFact]
    public async Task The_relays_should_stand_in_while_a_direct_path_is_silent()
    {
        await Relays.StartAsync(2);
        var (first, second) = await Relays.MeetAsync("direct");

        await LoseNothingAsync(first, second, async () =>
        {
            Browser.BlockDirectPaths();
            await Task.WhenAll(first.UsesAsync("relay", second), second.UsesAsync("relay", first));
        });
        await LoseNothingAsync(first, second, async () =>
        {
            Browser.UnblockDirectPaths();
            await Task.WhenAll(first.UsesAsync("direct", second), second.UsesAsync("direct", first));
        });
    }

    [BrowserFact(NeedsTurn = true)]
    public async Task A_turn_server_should_carry_messages_where_no_direct_path_exists()
    {
        using var turn = await LeaveOnlyTurnAsync();
        var (first, second) = await Relays.MeetAsync("turn");

        await CountAsync(first, second);
    }

    [BrowserFact(NeedsTurn = true)]
    [Trait("Run", "Nightly")]
    public async Task A_path_through_a_turn_server_should_be_called_turn_even_if_the_browser_knows_it_late()
    {
        using var turn = await LeaveOnlyTurnAsync();
        var first = await Visitor.OpenAsync(Browser, Relays[0]);
        await first.KnowsPathsLateAsync();
        var second = await Visitor.OpenAsync(Browser, Relays[1], $"{{ room: '{await first.CreateRoomAsync()}' }}");

        await first.UsesAsync("turn", second);
    }

    [BrowserFact(NeedsTurn = true)]
    [Trait("Run", "Nightly")]
    public async Task A_path_through_a_turn_server_should_be_called_turn_even_if_its_packets_overtake_the_candidates()
    {
        using var turn = await LeaveOnlyTurnAsync();
        var first = await Visitor.OpenAsync(Browser, Relays[0]);
        await first.TakesCandidatesLateAsync();
        var second = await Visitor.OpenAsync(Browser, Relays[1], $"{{ room: '{await first.CreateRoomAsync()}' }}");

        await Task.WhenAll(first.UsesAsync("turn", second), second.UsesAsync("turn", first));
    }

    [BrowserFact]
    public async Task Nothing_should_be_lost_when_the_relay_of_each_page_is_killed()
    {
        await Relays.StartAsync(3);
        var (first, second) = await Relays.MeetAsync("relay", "direct: false");

        foreach (var relay in (int[])[0, 1])
        {
            await LoseNothingAsync(first, second, () =>
            {
                Relays[relay].Kill();
                return Task.CompletedTask;
            });
        }

        Assert.DoesNotContain("left", await first.ReceivedAsync());
        Assert.DoesNotContain("left", await second.ReceivedAsync());
    }

    /// <summary>Starts two relays and a TURN server, and blocks all paths between pages that do not lead through one of them.</summary>
    private async Task<TurnServer> LeaveOnlyTurnAsync()
    {
        var turn = new TurnServer(Browser);
        await turn.ReadyAsync();
        Browser.BlockDirectPaths();
        await Relays.StartAsync(2, "--config", turn.SettingsOfRelays);
        return turn;
    }

    private static async Task CountAsync(Visitor first, Visitor second)
    {
        const int Numbers = 10_000;
        await Task.WhenAll(first.CountAsync(Numbers, second), second.CountAsync(Numbers, first));
        await Task.WhenAll(first.UntilReceivedAsync(second, Numbers), second.UntilReceivedAsync(first, Numbers));
    }

    /// <summary>
    /// During an action, the first page sends numbers to the second, which broadcasts its own. Each must arrive once and in order.
    /// </summary>
    private static async Task LoseNothingAsync(Visitor first, Visitor second, Func<Task> happens)
    {
        await Task.WhenAll(first.StartCountingAsync(second), second.StartCountingAsync());
        await HearAsync(more: 200);
        await happens();
        await HearAsync(more: 200);
        await Task.WhenAll(first.StopCountingAsync(), second.StopCountingAsync());
        await HearAsync(more: 0);

        async Task HearAsync(int more) =>
            await Task.WhenAll(
                first.UntilReceivedAsync(second, await second.SentCountAsync() + more),
                second.UntilReceivedAsync(first, await first.SentCountAsync() + more));
    }
}
