using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Logging;

namespace HyperToken.SignalR;

/// <summary>A SignalR connection to this node. Other nodes do not wait for it, so it is closed when it falls too far behind.</summary>
internal sealed class Client(HubConnectionContext connection, ILogger log)
{
    public const int MaxBacklogBytes = 32 << 20;

    /// <summary>The approximate memory overhead of a pending write.</summary>
    private const int BytesPerWrite = 512;

    private long _backlogBytes;
    private int _isClosed;

    public HubConnectionContext Connection => connection;

    /// <summary>The <see cref="Target"/> names that address this connection. The lock of <see cref="ClientTable"/> guards them.</summary>
    public HashSet<string> Targets { get; } = [];

    /// <summary>Writes a message after all earlier ones. SignalR itself logs a failed write, and closes the connection.</summary>
    public Task WriteAsync(SerializedHubMessage message)
    {
        // Pass no token, because cancelling a write would close the connection.
        var write = connection.WriteAsync(message, CancellationToken.None);
        return write.IsCompletedSuccessfully ? Task.CompletedTask : TrackBacklogAsync(write, message);
    }

    /// <summary>Writes a message, and waits for the client's result. Returns false if the client disconnects first.</summary>
    public async Task<bool> InvokeAsync(SerializedHubMessage message, Task result, CancellationToken cancellation)
    {
        _ = WriteAsync(message);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, connection.ConnectionAborted);
        await result.WaitAsync(end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        return result.IsCompleted;
    }

    /// <summary>Counts a write as backlog until it completes, and closes the connection if the backlog exceeds its limit.</summary>
    private async Task TrackBacklogAsync(ValueTask write, SerializedHubMessage message)
    {
        var bytes = BytesPerWrite + message.GetSerializedMessage(connection.Protocol).Length;
        if (Interlocked.Add(ref _backlogBytes, bytes) > MaxBacklogBytes && Interlocked.Exchange(ref _isClosed, 1) == 0)
        {
            HubMetrics.SlowClients.Add(1);
            log.LogWarning(
                "Connection {ConnectionId} is too slow, and is closed: more than {Limit} MiB of messages wait for it",
                connection.ConnectionId,
                MaxBacklogBytes >> 20);
            connection.Abort();
        }

        await write.ConfigureAwait(false);
        Interlocked.Add(ref _backlogBytes, -bytes);
    }
}
