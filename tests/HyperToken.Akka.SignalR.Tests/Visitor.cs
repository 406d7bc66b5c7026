using System.Threading.Channels;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace HyperToken.SignalR.Tests;

/// <summary>SignalR's own client, connected to one node.</summary>
internal sealed class Visitor : IAsyncDisposable
{
    public const string Say = "say";

    private const string End = "end";

    private readonly Channel<string> _heard = Channel.CreateUnbounded<string>();

    private Visitor(HubConnection connection)
    {
        Connection = connection;
        connection.On<string>(Say, text => _heard.Writer.TryWrite(text));
    }

    public HubConnection Connection { get; }

    public string Id => Connection.ConnectionId!;

    public static async Task<Visitor> ConnectAsync(HubHost node, string user = "", bool speaksMessagePack = false)
    {
        var builder = new HubConnectionBuilder().WithUrl($"{node.Url}?user={user}").WithServerTimeout(Poll.Timeout);
        var visitor = new Visitor((speaksMessagePack ? builder.AddMessagePackProtocol() : builder).Build());
        visitor.Connection.HandshakeTimeout = Poll.Timeout;
        await visitor.Connection.StartAsync();
        await visitor.Connection.InvokeAsync(nameof(TestHub.Ready));
        return visitor;
    }

    public Task<string> NextAsync() => _heard.Reader.ReadAsync().AsTask().WaitAsync(Poll.Timeout);

    /// <summary>Returns the messages received since the last call, up to the latest message of one node.</summary>
    public async Task<List<string>> TakeReceivedAsync(HubHost sender)
    {
        await sender.Clients.Client(Id).SendAsync(Say, End);
        List<string> heard = [];
        while (await NextAsync() is var text and not End)
            heard.Add(text);

        return heard;
    }

    public ValueTask DisposeAsync() => Connection.DisposeAsync();
}
