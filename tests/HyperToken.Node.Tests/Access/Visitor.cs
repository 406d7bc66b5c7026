using System.Net.WebSockets;
using System.Text.Json;
using HyperToken.Relay.Tests.Protocol;

namespace HyperToken.Node.Tests.Access;

/// <summary>A client that sends whatever a test wants, without the checks of <c>hypertoken.js</c>.</summary>
internal sealed class Visitor(ProtocolClient socket) : IDisposable
{
    /// <summary>The query strings of the kinds of client.</summary>
    public const string Page = "hypertoken-client=2&hypertoken-start=room", OlderPage = "hypertoken-client=1", Original = "";

    public ProtocolClient Socket => socket;

    public List<string> Received { get; } = [];

    /// <returns>Null if the relay refuses the token.</returns>
    public static async Task<Visitor?> TryConnectAsync(HostedRelay relay, string? token, string kind = Page)
    {
        try
        {
            var address = new Uri($"{relay.Address}/relay?{kind}{(token is null ? "" : $"&token={token}")}");
            return new Visitor(await ProtocolClient.ConnectAsync(address, options => options.Proxy = null));
        }
        catch (WebSocketException refused) when (refused.Message.Contains("'401'", StringComparison.Ordinal))
        {
            return null;
        }
    }

    public static async Task<Visitor> EnterAsync(HostedRelay relay, string? token, string room, string kind = Page)
    {
        var visitor = await TryConnectAsync(relay, token, kind);
        Assert.NotNull(visitor);
        Assert.True(await visitor.TryEnterAsync(room), visitor.Received[^1]);
        return visitor;
    }

    public async Task<bool> TryEnterAsync(string roomCode)
    {
        await (socket.Welcome.TryGetProperty("key", out _)
            ? socket.AskToEnterAsync(roomCode)
            : SendAsync(new { type = "room:join", roomCode, create = true }));
        return (await ReadUntilAsync("room:joined", "room:error")).Contains("room:joined", StringComparison.Ordinal);
    }

    public Task SendAsync(object message) => socket.SendAsync(JsonSerializer.Serialize(message));

    public Task WriteAsync(string key) => SendAsync(new { type = "room:write", entries = new object[][] { [key, 1, "1"] } });

    /// <summary>Waits until the relay has handled this client's messages, and reads all that it has sent until then.</summary>
    public async Task CatchUpAsync()
    {
        await SendAsync(new { type = "the-echo", targetPeerId = socket.Id });
        await ReadUntilAsync("the-echo");
    }

    public async Task<string> ReadUntilAsync(params string[] texts)
    {
        do
            Received.Add(await socket.NextAsync());
        while (!texts.Any(Received[^1].Contains));
        return Received[^1];
    }

    public bool HasReceived(string text) => Received.Any(message => message.Contains(text, StringComparison.Ordinal));

    public void Dispose() => socket.Dispose();
}
