using System.Net.WebSockets;
using System.Text;
using Akka.Actor;
using HyperToken.Relay.Rooms;
using HyperToken.Relay.Validation;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Clients;

/// <summary>
/// Reads the messages of one client and passes them to the relay's actor. It reads no faster than the actor works, and enforces the
/// client's limits.
/// </summary>
internal sealed class ClientReader
{
    /// <summary>The initial size of the buffer. Few messages are longer, and thousands of clients have a buffer each.</summary>
    private const int BufferBytes = 512;
    private const int MaxKeptBytes = 64 << 10;
    private readonly SharedRelayState _shared;
    private readonly IActorRef _relay;
    private readonly ClientConnection _connection;
    private readonly RoomAuthorizer _authorizer;
    private readonly ClientValidation? _validation;
    private readonly int _maxBytes;
    private readonly MessageLimit? _limit;
    private readonly MessageRate? _rate;
    private byte[] _buffer = new byte[BufferBytes];
    private CloseReason? _refusal;

    public ClientReader(
        SharedRelayState shared, IActorRef relay, ClientConnection connection, RoomAuthorizer authorizer, ClientValidation? validation)
    {
        _authorizer = authorizer;
        _validation = validation;
        _shared = shared;
        _relay = relay;
        _connection = connection;
        _maxBytes = shared.Settings.MaxMessageBytes;
        _limit = shared.Settings.MessageLimit;
        _rate = _limit is null ? null : new MessageRate(_limit.MaxMessages, _limit.Window);
    }

    /// <summary>Reads until the client closes the connection or the connection breaks.</summary>
    public async Task<ReadEnd> RunAsync(WebSocket socket)
    {
        try
        {
            while (await ReadAsync(socket).ConfigureAwait(false) is { } length)
            {
                if (_refusal is { } reason)
                    return await RefuseAsync(socket, reason).ConfigureAwait(false);

                if (_rate is null || _rate.Admit(_shared.Clock.Now))
                    await DispatchAsync(Take(length)).ConfigureAwait(false);
                else if (_limit!.IsDropping)
                    _shared.Counters.CountRateLimited();
                else
                    return await RefuseAsync(socket, CloseReason.RateLimit).ConfigureAwait(false);

                if (_authorizer.MustReconnect)
                    return await RefuseAsync(socket, CloseReason.CheckFailed).ConfigureAwait(false);
            }

            return ReadEnd.Closed;
        }
        catch (WebSocketException exception)
            when (exception.WebSocketErrorCode == WebSocketError.Faulted && exception.InnerException is null or DecoderFallbackException)
        {
            return ReadEnd.ProtocolError;
        }
        catch (Exception lost) when (lost is WebSocketException or IOException or OperationCanceledException or ObjectDisposedException)
        {
            return ReadEnd.Lost;
        }
    }

    /// <summary>Reads one message into the buffer, or stops early and sets <c>_refusal</c>.</summary>
    /// <returns>Its length; null if the client has closed the connection.</returns>
    private async ValueTask<int?> ReadAsync(WebSocket socket)
    {
        for (var length = 0; ;)
        {
            // The WebSocket returns only when it has filled the memory, which would hide the progress of a slow upload.
            var free = _buffer.AsMemory(length, Math.Min(_buffer.Length - length, ClientKeepAlive.BytesPerConfirmation));
            var received = await socket.ReceiveAsync(free, default).ConfigureAwait(false);
            if (received.MessageType == WebSocketMessageType.Close)
                return null;

            _connection.KeepAlive.RecordUpload(received.Count);
            length += received.Count;
            _refusal = length > _maxBytes ? CloseReason.TooLong : null;
            if (received.EndOfMessage || _refusal is not null)
                return length;

            if (length == _buffer.Length && !TryGrow())
                return length;
        }
    }

    /// <summary>
    /// Doubles the buffer. Thousands of clients may send long messages at once, so a large buffer grows only while memory is available.
    /// </summary>
    private bool TryGrow()
    {
        if (_buffer.Length >= MaxKeptBytes && MemoryGuard.IsNearLimit())
        {
            _shared.Peer.Extension.LimitLog.WarnOfLimit(
                "the memory of this process", "clients that send long messages are disconnected with 1013");
            _refusal = CloseReason.Memory;
            return false;
        }

        Array.Resize(ref _buffer, 2 * _buffer.Length);
        return true;
    }

    /// <summary>Copies a message out of the buffer. A long message takes ownership of the buffer instead.</summary>
    private ReadOnlyMemory<byte> Take(int length)
    {
        if (_buffer.Length <= MaxKeptBytes)
            return _buffer.AsSpan(0, length).ToArray();

        var message = _buffer.AsMemory(0, length);
        _buffer = new byte[BufferBytes];
        return message;
    }

    private async ValueTask DispatchAsync(ReadOnlyMemory<byte> bytes)
    {
        await _connection.Credit.AcquireAsync(bytes.Length).ConfigureAwait(false);
        var error = ClientMessage.TryRead(bytes, _maxBytes, hasModule: _connection.ModuleVersion > 0, out var message);
        if (message is { } request && _authorizer.Concerns(request))
            (message, error) = await _authorizer.CheckAsync(request).ConfigureAwait(false);

        if (_authorizer.MustReconnect)
        {
            _connection.Credit.Release(bytes.Length);
            return;
        }

        _relay.Tell(
            new RelayMessages.Received(_connection, bytes.Length, ClientMessage.FormatOf(bytes.Span), message, error), ActorRefs.NoSender);
        if (_validation is null || message is null || !_validation.Concerns(message))
            return;

        var pausedAt = _shared.Clock.Now;
        await _validation.ValidateAsync().ConfigureAwait(false);
        _rate?.NotePause(pausedAt, _shared.Clock.Now);
    }

    /// <summary>Closes the connection and waits for the client's close frame. Further messages are ignored.</summary>
    private async Task<ReadEnd> RefuseAsync(WebSocket socket, CloseReason reason)
    {
        _relay.Tell(new RelayMessages.CloseConnection(_connection, reason), ActorRefs.NoSender);
        var received = default(ValueWebSocketReceiveResult);
        while (received.MessageType != WebSocketMessageType.Close)
            received = await socket.ReceiveAsync(_buffer.AsMemory(), default).ConfigureAwait(false);

        return ReadEnd.Closed;
    }
}
