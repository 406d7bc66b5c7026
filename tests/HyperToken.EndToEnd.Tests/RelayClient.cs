using System.Collections.Concurrent;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;

namespace HyperToken.EndToEnd.Tests;

/// <summary>A client of a relay that counts how often it receives each number that other clients broadcast.</summary>
internal sealed class RelayClient : IDisposable
{
    private readonly ClientWebSocket _socket = new();
    private readonly ConcurrentDictionary<(string From, int Number), int> _received = new();
    private readonly ConcurrentDictionary<string, bool> _others = new();
    private readonly TaskCompletionSource<string> _welcomed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _sentCount;

    public string Id { get; private set; } = "";

    /// <summary>How many numbers it has sent.</summary>
    public int SentCount => _sentCount;

    /// <summary>Ends with the connection.</summary>
    public Task Ended => _ended.Task;

    public static async Task<RelayClient> ConnectAsync(NodeProcess relay) =>
        await ConnectAsync(new Uri((await relay.ReadyAsync()).GetProperty("clients").GetString()!));

    public static async Task<RelayClient> ConnectAsync(Uri relay)
    {
        var client = new RelayClient();
        using var limit = new CancellationTokenSource(Poll.Timeout);
        await client._socket.ConnectAsync(relay, limit.Token);
        _ = client.HearAsync();
        client.Id = await client._welcomed.Task.WaitAsync(limit.Token);
        return client;
    }

    /// <summary>Whether it considers another client connected.</summary>
    public bool Sees(RelayClient other) => _others.GetValueOrDefault(other.Id);

    /// <summary>How many different numbers it has received from another client.</summary>
    public int ReceivedFrom(RelayClient other) => _received.Keys.Count(entry => entry.From == other.Id);

    /// <summary>The numbers that it has received more than once.</summary>
    public IEnumerable<string> Duplicates() =>
        _received.Where(entry => entry.Value > 1).Select(entry => $"{entry.Key}: {entry.Value} times");

    /// <summary>Broadcasts the next numbers.</summary>
    public async Task CountAsync(int numbers)
    {
        using var limit = new CancellationTokenSource(Poll.Timeout);
        for (var i = 0; i < numbers; i++)
            await _socket.SendAsync(
                Encoding.UTF8.GetBytes($$"""{"type":"count","n":{{_sentCount++}}}"""), WebSocketMessageType.Text, true, limit.Token);
    }

    public void Dispose() => _socket.Dispose();

    private async Task HearAsync()
    {
        var buffer = new byte[1 << 12];
        try
        {
            while (true)
            {
                var received = await _socket.ReceiveAsync(buffer, default);
                if (received.MessageType == WebSocketMessageType.Close)
                    return;

                Hear(JsonDocument.Parse(buffer.AsMemory(0, received.Count)).RootElement);
            }
        }
        catch (Exception over) when (over is WebSocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The relay is gone, or the test has ended.
        }
        finally
        {
            _ended.SetResult();
            _welcomed.TrySetCanceled();
        }
    }

    private void Hear(JsonElement message)
    {
        switch (message.GetProperty("type").GetString())
        {
            case "welcome":
                _welcomed.SetResult(message.GetProperty("peerId").GetString()!);
                break;
            case "peer:joined":
                _others[message.GetProperty("peerId").GetString()!] = true;
                break;
            case "peer:left":
                _others[message.GetProperty("peerId").GetString()!] = false;
                break;
            case "count":
                _received.AddOrUpdate(
                    (message.GetProperty("fromPeerId").GetString()!, message.GetProperty("n").GetInt32()), 1, (_, times) => times + 1);
                break;
        }
    }
}
