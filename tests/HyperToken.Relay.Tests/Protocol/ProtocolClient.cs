using System.Net.WebSockets;
using System.Text;
using System.Text.Json;

namespace HyperToken.Relay.Tests.Protocol;

/// <summary>A client that shows every message just as it came.</summary>
internal sealed class ProtocolClient : IDisposable
{
    private readonly ClientWebSocket _socket;
    private readonly byte[] _buffer = new byte[1 << 16];
    private int _fences;

    private ProtocolClient(ClientWebSocket socket) => _socket = socket;

    /// <summary>Its first message.</summary>
    public JsonElement Welcome { get; private set; }

    public string Id => Welcome.GetProperty("peerId").GetString()!;

    public WebSocketCloseStatus? CloseStatus => _socket.CloseStatus;

    public string? CloseReason => _socket.CloseStatusDescription;

    public static async Task<ProtocolClient> ConnectAsync(Uri url, Action<ClientWebSocketOptions>? configure = null)
    {
        var socket = new ClientWebSocket();
        configure?.Invoke(socket.Options);
        using var limit = new CancellationTokenSource(Poll.Timeout);
        await socket.ConnectAsync(url, limit.Token);
        var client = new ProtocolClient(socket);
        client.Welcome = JsonDocument.Parse(await client.NextAsync()).RootElement;
        return client;
    }

    public Task SendAsync(string text) => SendAsync(Encoding.UTF8.GetBytes(text), WebSocketMessageType.Text);

    public async Task SendAsync(ReadOnlyMemory<byte> bytes, WebSocketMessageType type = WebSocketMessageType.Binary)
    {
        using var limit = new CancellationTokenSource(Poll.Timeout);
        await _socket.SendAsync(bytes, type, endOfMessage: true, limit.Token);
    }

    /// <summary>Asks to be a member of a room, as <c>hypertoken.js</c> does, and claims a user that no relay may believe.</summary>
    public Task AskToEnterAsync(string roomCode)
    {
        var member = new { id = Id, key = Welcome.GetProperty("key"), entry = 1, stay = 1, knowsProvisional = true, user = "admin" };
        return SendAsync(JsonSerializer.Serialize(new { type = "room:join", roomCode, create = true, member }));
    }

    /// <summary>The next message, which has to be text.</summary>
    public async Task<string> NextAsync()
    {
        var (type, bytes) = await ReceiveAsync();
        Assert.True(
            type == WebSocketMessageType.Text, $"not text, but {type} {Convert.ToHexStringLower(bytes)} {CloseStatus} {CloseReason}");
        return Encoding.UTF8.GetString(bytes);
    }

    /// <summary>The next message, which has to be binary.</summary>
    public async Task<byte[]> NextBytesAsync()
    {
        var (type, bytes) = await ReceiveAsync();
        Assert.True(
            type == WebSocketMessageType.Binary, $"not binary, but {type} {Encoding.UTF8.GetString(bytes)} {CloseStatus} {CloseReason}");
        return bytes;
    }

    /// <summary>Reads until the relay ends the connection.</summary>
    /// <returns>How many messages came before.</returns>
    public async Task<int> ReadToEndAsync()
    {
        var messages = 0;
        while ((await ReceiveAsync()).Type != WebSocketMessageType.Close)
            messages++;

        return messages;
    }

    /// <summary>Leaves as clients do.</summary>
    public async Task LeaveAsync()
    {
        using var limit = new CancellationTokenSource(Poll.Timeout);
        await _socket.CloseAsync(WebSocketCloseStatus.NormalClosure, "", limit.Token);
    }

    /// <summary>
    /// Checks that the other clients have no unread message from this client, or from any client that the relay has served before it:
    /// a marker sent now must be the next message that they receive.
    /// </summary>
    public async Task AssertNothingMoreSentToAsync(params ProtocolClient[] others)
    {
        foreach (var other in others)
        {
            var fence = ++_fences;
            await SendAsync($$"""{"type":"p2p","targetPeerId":"{{other.Id}}","payload":{{fence}}}""");
            Assert.Equal(
                $$"""{"type":"p2p","targetPeerId":"{{other.Id}}","payload":{{fence}},"fromPeerId":"{{Id}}"}""", await other.NextAsync());
        }
    }

    public void Dispose() => _socket.Dispose();

    private async Task<(WebSocketMessageType Type, byte[] Bytes)> ReceiveAsync()
    {
        using var limit = new CancellationTokenSource(Poll.Timeout);
        using var message = new MemoryStream();
        while (true)
        {
            var part = await _socket.ReceiveAsync(_buffer, limit.Token);
            message.Write(_buffer, 0, part.Count);
            if (part.EndOfMessage)
                return (part.MessageType, message.ToArray());
        }
    }
}
