using System.Buffers;
using System.IO.Pipelines;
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
    private readonly HubHost _node;

    private PipeClient(HubHost node)
    {
        var socket = new DefaultConnectionContext { Transport = this };
        (_node, Connection) = (node, new HubConnectionContext(socket, new(), NullLoggerFactory.Instance));
        Connection.Protocol = new JsonHubProtocol();
    }

    public HubConnectionContext Connection { get; }

    public string Id => Connection.ConnectionId;

    PipeReader IDuplexPipe.Input { get; } = new Pipe().Reader;

    PipeWriter IDuplexPipe.Output => _pipe.Writer;

    public static async Task<PipeClient> ConnectAsync(HubHost node)
    {
        var client = new PipeClient(node);
        await node.Manager.OnConnectedAsync(client.Connection);
        return client;
    }

    public async Task<string> ReadInvocationIdAsync()
    {
        var read = await _pipe.Reader.ReadAsync().AsTask().WaitAsync(Poll.Timeout);

        // The last byte separates messages.
        using var message = JsonDocument.Parse(read.Buffer.ToArray()[..^1]);
        _pipe.Reader.AdvanceTo(read.Buffer.End);
        return message.RootElement.GetProperty("invocationId").GetString()!;
    }

    public async ValueTask DisposeAsync() => await _node.Manager.OnDisconnectedAsync(Connection);
}
