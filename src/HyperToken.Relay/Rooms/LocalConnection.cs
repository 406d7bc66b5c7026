using System.Threading.Channels;
using Akka.Actor;
using HyperToken.Overlay;
using HyperToken.Overlay.Clients;
using HyperToken.Relay.Clients;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// Connects server code to the relay in its process, as a WebSocket connects a page. The connection ends if its queue overflows.
/// </summary>
internal sealed class LocalConnection : IClientPort, IClientTraits
{
    /// <summary>The approximate memory of a queued message in bytes, apart from its content.</summary>
    private const int MessageCost = 64;

    private readonly Channel<ReadOnlyMemory<byte>> _inbox = Channel.CreateUnbounded<ReadOnlyMemory<byte>>(new() { SingleReader = true });
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ClientRelay _relay;
    private readonly CancellationTokenRegistration _stop;
    private long _bytes;

    public LocalConnection(ClientRelay relay, string user)
    {
        _relay = relay;
        Traits = new ClientTraits { CanBeMember = true, SkipsLobby = true, IsInProcess = true, User = user };
        _stop = relay.Stopped.Register(End);
        relay.Actor.Tell(new Opened(this), ActorRefs.NoSender);
    }

    public ClientTraits Traits { get; }

    /// <summary>Whether the relay has evicted the member, so that its remaining messages are dropped.</summary>
    public bool IsEvicted { get; private set; }

    public void Send(ReadOnlyMemory<byte> message, MessageFormat format, Urgency urgency)
    {
        // While the queue is below its limit, it accepts a message of any length.
        if (Interlocked.Add(ref _bytes, message.Length + MessageCost) - message.Length <= _relay.Shared.Settings.QueueBytes)
            _inbox.Writer.TryWrite(message);
        else if (_inbox.Writer.TryComplete())
            _relay.Shared.Counters.Count(CloseReason.TooSlow);
    }

    public void Evict(EvictionReason reason, Instant now)
    {
        IsEvicted = true;
        Close(isGraceful: true);
    }

    /// <summary>Returns the relay's messages until the connection ends.</summary>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAllAsync()
    {
        await foreach (var message in _inbox.Reader.ReadAllAsync().ConfigureAwait(false))
        {
            Interlocked.Add(ref _bytes, -message.Length - MessageCost);
            yield return message;
        }
    }

    /// <summary>
    /// Submits a message to the relay. The task completes when the relay has handled it and can accept more, or when the connection ends.
    /// </summary>
    public Task SubmitAsync(ReadOnlyMemory<byte> json)
    {
        if (ClientMessage.TryRead(json, json.Length, hasModule: true, out var message) is { } error)
            throw new ArgumentException(error, nameof(json));

        var handled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _relay.Actor.Tell(new Submitted(this, message!, handled), ActorRefs.NoSender);
        return Task.WhenAny(handled.Task, _ended.Task);
    }

    /// <summary>Closes the connection. Unless the close is graceful, the relay expects the member to reconnect.</summary>
    public void Close(bool isGraceful)
    {
        if (!_ended.Task.IsCompleted)
            _relay.Actor.Tell(new Closed(this, isGraceful), ActorRefs.NoSender);

        _stop.Dispose();
        End();
    }

    /// <summary>Ends the connection without notifying the relay's actor.</summary>
    public void End()
    {
        _inbox.Writer.TryComplete();
        _ended.TrySetResult();
    }

    internal sealed record Opened(LocalConnection Connection) : RelayMessages.IClientEvent;

    internal sealed record Submitted(LocalConnection Connection, ClientMessage Message, TaskCompletionSource Handled)
        : RelayMessages.IClientEvent;

    internal sealed record Closed(LocalConnection Connection, bool IsGraceful) : RelayMessages.IClientEvent;
}
