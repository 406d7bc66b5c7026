namespace HyperToken.Browser.Tests;

/// <summary>
/// Relays that act as one. They have the usual settings, also the limit for messages of a client.
/// </summary>
/// <param name="browser">The browser whose pages use them.</param>
/// <param name="address">Where they listen.</param>
/// <param name="machine">Where they run. The browser runs on machine 0.</param>
internal sealed class Relays(Browser browser, string address, int machine = 0) : IDisposable
{
    private readonly List<NodeProcess> _relays = [];

    public NodeProcess this[int relay] => _relays[relay];

    /// <summary>Starts relays, one after the other. Each of them joins the first.</summary>
    public async Task StartAsync(int count, params string[] options)
    {
        for (var i = 0; i < count; i++)
        {
            string[] join = _relays.Count == 0 ? [] : ["--join", (await _relays[0].ReadyAsync()).GetProperty("address").GetString()!];
            string[] arguments = ["relay", "--open", "--listen", $"{address}:0", .. join, .. options];
            _relays.Add(NodeProcess.StartOn(browser.Machines.On(machine), arguments));
            await _relays[^1].ReadyAsync();
        }

        // Pages are told of other relays when they connect.
        await Poll.UntilAsync(
            () => _relays.TrueForAll(relay => relay.OtherRelays == _relays.Count - 1), () => "the relays do not know each other");
    }

    /// <summary>Opens two pages, at the first two relays and in one room, and waits until their messages take a path.</summary>
    /// <param name="path"><c>relay</c>, <c>direct</c> or <c>turn</c>.</param>
    /// <param name="options">Options of their clients, as fields of an object in JavaScript.</param>
    public async Task<(Visitor First, Visitor Second)> MeetAsync(string path, string options = "")
    {
        var first = await Visitor.OpenAsync(browser, _relays[0], $"{{ {options} }}");
        var second = await Visitor.OpenAsync(browser, _relays[1], $"{{ room: '{await first.CreateRoomAsync()}', {options} }}");
        await Task.WhenAll(first.UsesAsync(path, second), second.UsesAsync(path, first));
        return (first, second);
    }

    public void Dispose() => _relays.ForEach(relay => relay.Dispose());
}
