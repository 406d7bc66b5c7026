using System.Text.Json;

namespace HyperToken.Browser.Tests;

/// <summary>Pages whose line needs longer for one message than they, or their relay, wait for a sign of life.</summary>
public sealed class SlowLineTests(Browser browser) : PageTests(browser, Machines.AddressOf(RelayMachine), RelayMachine), IDisposable
{
    private const int PageMachine = 0;
    private const int RelayMachine = 1;
    private const int StateLength = 250_000;
    private const string InRoom = "{ room: 'SLOW', direct: false }";

    private int? _slowMachine;

    [BrowserFact]
    [Trait("Category", "Slow")]
    public Task A_long_broadcast_and_the_chat_behind_it_should_reach_a_slow_page() => BroadcastAsync(1_200_000, PageMachine);

    [BrowserFact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public Task The_longest_broadcast_should_reach_a_slow_page() => BroadcastAsync(5_200_000, PageMachine);

    [BrowserFact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public Task A_slow_page_should_send_a_long_broadcast() => BroadcastAsync(1_500_000, RelayMachine);

    [BrowserFact]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    public async Task A_slow_page_should_enter_a_room_with_much_state()
    {
        await Relays.StartAsync(1);
        var writer = await Visitor.OpenAsync(Browser, Relays[0], InRoom);
        var reader = await Visitor.OpenAsync(Browser, Relays[0], InRoom);
        await writer.AskAsync<JsonElement?>($"write('board', {StateLength})");
        await UntilAsync(() => HasStateAsync(reader), reader);

        SlowDown(PageMachine, kilobits: 96);
        var newcomer = await Visitor.OpenAsync(Browser, Relays[0], InRoom);

        Assert.True(await HasStateAsync(newcomer));
        Assert.DoesNotContain("away", await newcomer.ReceivedAsync());
    }

    public void Dispose()
    {
        if (_slowMachine is { } machine)
            Browser.Machines.SpeedUp(machine);
    }

    private static async Task<bool> HasStateAsync(Visitor page) => await page.AskAsync<int>("lengthOf('board')") == StateLength;

    /// <summary>Waits for a condition, and fails as soon as one of the pages loses its connection.</summary>
    private static Task UntilAsync(Func<Task<bool>> holds, params Visitor[] pages) => Poll.UntilAsync(
        async () =>
        {
            var isDone = await holds();
            foreach (var page in pages)
                Assert.DoesNotContain("away", await page.ReceivedAsync());

            return isDone;
        },
        () => "it has not arrived");

    private async Task BroadcastAsync(int length, int slowMachine)
    {
        await Relays.StartAsync(1);
        var sender = await Visitor.OpenAsync(Browser, Relays[0], InRoom);
        var receiver = await Visitor.OpenAsync(Browser, Relays[0], InRoom);
        await sender.UsesAsync("relay", receiver);

        SlowDown(slowMachine, kilobits: 400);
        await sender.CountAsync(1, length: length);
        await sender.CountAsync(3);

        await UntilAsync(() => receiver.AskAsync<bool>($"heardFrom('{sender.Id}').inOrder === 4"), sender, receiver);
    }

    private void SlowDown(int machine, int kilobits)
    {
        Browser.Machines.SlowDown(machine, kilobits);
        _slowMachine = machine;
    }
}
