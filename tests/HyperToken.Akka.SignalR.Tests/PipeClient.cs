using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace HyperToken.SignalR.Tests;

/// <summary>A connection that reads only when a test says so, and never answers.</summary>
internal sealed class PipeClient : IDuplexPipe, IAsyncDisposable
{
    private readonly Pipe _pipe = new();
    private readonly HubLifetimeManager<TestHub> _manager;

    private PipeClient(HubLifetimeManager<TestHub> manager, string id)
    {
        var socket = new DefaultConnectionContext(id) { Transport = this };
        (_manager, Connection) = (manager, new HubConnectionContext(socket, new(), NullLoggerFactory.Instance));
        Connection.Protocol = new JsonHubProtocol();
    }

    public HubConnectionContext Connection { get; }

    public string Id => Connection.ConnectionId;

    PipeReader IDuplexPipe.Input { get; } = new Pipe().Reader;

    PipeWriter IDuplexPipe.Output => _pipe.Writer;

    public static Task<PipeClient> ConnectAsync(HubHost node) => ConnectAsync(node.Manager, $"{Guid.NewGuid()}", user: null);

    public static async Task<PipeClient> ConnectAsync(HubLifetimeManager<TestHub> manager, string id, string? user)
    {
        var client = new PipeClient(manager, id) { Connection = { UserIdentifier = user } };
        await manager.OnConnectedAsync(client.Connection);
        return client;
    }

    /// <summary>Returns the JSON received since the last call, up to the latest message of one sender.</summary>
    public async Task<string> TakeReceivedAsync(HubLifetimeManager<TestHub> sender)
    {
        var (marking, text, isLast) = (sender.SendConnectionAsync(Id, "end", ["end"]), new StringBuilder(), false);
        while (!isLast)
        {
            var read = await _pipe.Reader.ReadAsync().AsTask().WaitAsync(Poll.Timeout);
            var messages = Encoding.UTF8.GetString(read.Buffer);
            _pipe.Reader.AdvanceTo(read.Buffer.End);
            text.Append(messages);
            isLast = messages.Contains("[\"end\"]", StringComparison.Ordinal);
        }

        await marking;
        return text.ToString();
    }

    public async Task<string> ReadInvocationIdAsync()
    {
        var read = await _pipe.Reader.ReadAsync().AsTask().WaitAsync(Poll.Timeout);

        // The last byte separates messages.
        using var message = JsonDocument.Parse(read.Buffer.ToArray()[..^1]);
        _pipe.Reader.AdvanceTo(read.Buffer.End);
        return message.RootElement.GetProperty("invocationId").GetString()!;
    }

    public async ValueTask DisposeAsync() => await _manager.OnDisconnectedAsync(Connection);
}
