namespace HyperToken.Browser.Tests;

/// <summary>A message does not overtake its sender's earlier writes.</summary>
public sealed class OrderTests(Browser browser) : PageTests(browser)
{
    private const int Turns = 50;

    [BrowserFact]
    public async Task The_receiver_of_a_message_should_have_the_writes_before_it_on_one_relay_and_on_two()
    {
        await Relays.StartAsync(2);
        const string Options = "{ room: 'TURN-2345', direct: false }";
        var sender = await Visitor.OpenAsync(Browser, Relays[0], Options);
        foreach (var relay in (int[])[0, 1])
        {
            var receiver = await Visitor.OpenAsync(Browser, Relays[relay], Options);
            await sender.UsesAsync("relay", receiver);

            await sender.DoAsync($"takeTurns({Turns}, '{receiver.Id}')");

            Assert.Equal(Enumerable.Repeat(0, Turns), await receiver.AskAsync<int[]>("turnsBehind"));
        }
    }
}
