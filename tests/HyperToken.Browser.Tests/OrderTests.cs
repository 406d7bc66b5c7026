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

    [BrowserFact]
    public async Task A_message_over_a_direct_connection_should_not_overtake_a_write_in_a_provisional_room()
    {
        // A relay whose bootstrap peer has gone cannot join, so its rooms stay provisional.
        string[] arguments = ["relay", "--open", "--listen", "127.0.0.1:0"];
        string address;
        using (var gone = NodeProcess.StartOn(Browser.Machine, arguments))
            address = (await gone.ReadyAsync()).GetProperty("address").GetString()!;

        using var relay = NodeProcess.StartOn(Browser.Machine, [.. arguments, "--join", address]);
        var sender = await Visitor.OpenAsync(Browser, relay, "{ room: 'TURN-2345' }");
        var receiver = await Visitor.OpenAsync(Browser, relay, "{ room: 'TURN-2345' }");
        await sender.UsesAsync("direct", receiver);

        await sender.DoAsync($"takeTurns({Turns}, '{receiver.Id}')");

        Assert.Equal(Enumerable.Repeat(0, Turns), await receiver.AskAsync<int[]>("turnsBehind"));
    }
}
