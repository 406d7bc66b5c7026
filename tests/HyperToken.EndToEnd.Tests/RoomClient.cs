using System.Collections.Concurrent;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;

namespace HyperToken.EndToEnd.Tests;

/// <summary>A client in a room: a member, as <c>hypertoken.js</c> is, or one of HyperToken's original clients.</summary>
internal sealed class RoomClient(string room, bool isMember) : IDisposable
{
    private readonly ClientWebSocket _socket = new();
    private readonly ConcurrentQueue<string> _received = new();
    private int _posts;

    public string Room => room;

    public bool IsMember => isMember;

    public TimeSpan KeepState { get; init; } = TimeSpan.FromSeconds(1000);

    public string Received => string.Join('\n', _received);

    public async Task EnterAsync(string relay)
    {
        await _socket.ConnectAsync(new Uri(isMember ? $"{relay}?hypertoken-client=2&hypertoken-start=room" : relay), default);
        _ = ReceiveAsync();
        await ExpectAsync("welcome");
        var welcome = JsonDocument.Parse(_received.First()).RootElement;
        if (isMember)
        {
            var keepState = KeepState.TotalMilliseconds;
            var id = welcome.GetProperty("peerId");
            var member = new { id, key = welcome.GetProperty("key"), entry = 1, stay = 1, keepState, knowsProvisional = true };
            await SendAsync(JsonSerializer.Serialize(new { type = "room:join", roomCode = room, create = true, member }));
        }
        else
        {
            await SendAsync(JsonSerializer.Serialize(new { type = "room:join", payload = new { roomCode = room } }));
        }

        await ExpectAsync("room:joined");
    }

    public async Task LeaveAsync()
    {
        await SendAsync("""{"type":"room:leave"}""");
        await ExpectAsync("room:left");
    }

    public Task WriteAsync(string key) => SendAsync($$"""{"type":"room:write","entries":[["{{key}}",1,"1"]]}""");

    public Task WriteAsync(string key, string text) => WriteAsync(key, text, stamp: 1);

    /// <summary>Does what <c>state.key ??= text</c> does in a page that has just entered.</summary>
    public Task FillInAsync(string key, string text)
    {
        if (Received.Contains($"\"{key}\""))
            return Task.CompletedTask;

        var member = JsonDocument.Parse(_received.First(each => each.Contains("room:joined"))).RootElement.GetProperty("member");
        var isProvisional = member.TryGetProperty("provisional", out var stamp);
        return WriteAsync(key, text, isProvisional ? stamp.GetDouble() : DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
    }

    public Task BroadcastAsync(string type) =>
        SendAsync(isMember ? $$"""{"type":"{{type}}","room:post":[1,{{_posts}},{{++_posts}}]}""" : $$"""{"type":"{{type}}"}""");

    /// <summary>Waits for a message that contains this JSON string.</summary>
    public Task ExpectAsync(string text) => Poll.UntilAsync(() => Received.Contains($"\"{text}\""), () => $"no {text} in {Received}");

    public void Dispose() => _socket.Dispose();

    private Task WriteAsync(string key, string text, double stamp) => SendAsync(JsonSerializer.Serialize(
        new { type = "room:write", entries = new object[][] { [key, stamp, JsonSerializer.Serialize(text)] } }));

    private Task SendAsync(string json) => _socket.SendAsync(Encoding.UTF8.GetBytes(json), WebSocketMessageType.Text, true, default);

    private async Task ReceiveAsync()
    {
        var buffer = new byte[1 << 16];
        var length = 0;
        try
        {
            while (await _socket.ReceiveAsync(buffer.AsMemory(length), default) is { MessageType: WebSocketMessageType.Text } received)
            {
                length += received.Count;
                if (!received.EndOfMessage)
                    continue;

                _received.Enqueue(Encoding.UTF8.GetString(buffer, 0, length));
                length = 0;
            }
        }
        catch (Exception over) when (over is WebSocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The relay is gone, or the test has ended.
        }
    }
}
