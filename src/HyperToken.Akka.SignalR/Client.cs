using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Logging;

namespace HyperToken.SignalR;

/// <summary>A SignalR connection to this node. Other nodes do not wait for it, so it is closed when it falls too far behind.</summary>
internal sealed class Client(HubConnectionContext connection, TimeProvider clock, ILogger log)
{
    public const int MaxBacklogBytes = 32 << 20;

    /// <summary>The approximate memory overhead of a pending write.</summary>
    private const int BytesPerWrite = 512;

    /// <summary>A connection that has completed no write for this long has stalled, and no sender waits for it.</summary>
    private static readonly TimeSpan StallTime = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private volatile Task _catchingUp = Task.CompletedTask;
    private long _progressedAt;
    private long _backlogBytes;
    private int _isClosed;

    public HubConnectionContext Connection => connection;

    /// <summary>The <see cref="Target"/> names that address this connection. The lock of <see cref="ClientTable"/> guards them.</summary>
    public HashSet<string> Targets { get; } = [];

    private bool IsBehindButReading =>
        Volatile.Read(ref _backlogBytes) > MaxBacklogBytes / 2 && clock.GetElapsedTime(Volatile.Read(ref _progressedAt)) < StallTime;

    /// <summary>
    /// Queues a message that has other receivers too. The task waits only while the client is far behind and still reads, so that a fast
    /// loop neither closes a healthy client nor stops for a stalled one.
    /// </summary>
    public Task QueueAsync(SerializedHubMessage message)
    {
        if (WriteAsync(message).IsCompleted || !IsBehindButReading)
            return Task.CompletedTask;

        return _catchingUp.IsCompleted ? _catchingUp = CatchUpAsync() : _catchingUp;
    }

    /// <summary>Closes the connection. Unlike <c>Abort</c>, a request to close lets the client reconnect.</summary>
    public void Close()
    {
        if (connection.Features.Get<IConnectionLifetimeNotificationFeature>() is { } lifetime)
            lifetime.RequestClose();
        else
            connection.Abort();
    }

    /// <summary>Writes a message after all earlier ones. SignalR itself logs a failed write, and closes the connection.</summary>
    public Task WriteAsync(SerializedHubMessage message)
    {
        if (Volatile.Read(ref _isClosed) == 1)
            return Task.CompletedTask;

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
        var backlog = Interlocked.Add(ref _backlogBytes, bytes);
        if (backlog == bytes)
            Volatile.Write(ref _progressedAt, clock.GetTimestamp());

        if (backlog > MaxBacklogBytes && Interlocked.Exchange(ref _isClosed, 1) == 0)
        {
            HubMetrics.SlowClients.Add(1);
            log.LogWarning(
                "Connection {ConnectionId} is too slow, and is closed: more than {Limit} MiB of messages wait for it",
                connection.ConnectionId,
                MaxBacklogBytes >> 20);
            Close();
        }

        await write.ConfigureAwait(false);
        Volatile.Write(ref _progressedAt, clock.GetTimestamp());
        Interlocked.Add(ref _backlogBytes, -bytes);
    }

    private async Task CatchUpAsync()
    {
        while (IsBehindButReading)
            await Task.Delay(PollInterval, clock).ConfigureAwait(false);
    }
}
