using Akka.Actor;

namespace HyperToken.Relay.Clients;

/// <summary>
/// Sits between the framework's WebSocket and the connection. The relay uses that WebSocket only for reading. The WebSocket still writes
/// control frames, and this stream queues them behind the relay's messages.
/// </summary>
internal sealed class ClientStream : Stream
{
    private const int HeadBytes = 2;
    private readonly Stream _stream;
    private readonly ClientConnection _connection;
    private readonly IActorRef _relay;

    /// <param name="stream">The connection, to read from.</param>
    /// <param name="connection">Sends to the same client.</param>
    /// <param name="relay">The relay's actor, which owns <paramref name="connection"/>.</param>
    public ClientStream(Stream stream, ClientConnection connection, IActorRef relay)
    {
        _stream = stream;
        _connection = connection;
        _relay = relay;
    }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // A new read means that the previous one has returned data. This also catches pongs, which the WebSocket does not report.
        _connection.KeepAlive.RecordActivity();
        return _stream.ReadAsync(buffer, cancellationToken);
    }

    /// <summary>
    /// Discards input after the close frame has been sent. Otherwise the operating system would reset the connection, and the client could
    /// lose that frame.
    /// </summary>
    /// <param name="timeout">The time-out.</param>
    public async Task DrainAsync(TimeSpan timeout)
    {
        using var stop = new CancellationTokenSource(timeout);
        var buffer = new byte[512];
        try
        {
            while (await _stream.ReadAsync(buffer, stop.Token).ConfigureAwait(false) > 0)
            {
                // Discard the bytes.
            }
        }
        catch (Exception ended) when (ended is OperationCanceledException or IOException or ObjectDisposedException)
        {
            // The time-out has passed, or the client has disconnected.
        }
    }

    /// <summary>
    /// Queues one control frame, whose header has two bytes. Applies back-pressure to a client that pings faster than the relay responds.
    /// </summary>
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        const byte opcodeMask = 0x0f;
        var frame = new RelayMessages.ControlFrame(_connection, (Opcode)(buffer.Span[0] & opcodeMask), buffer[HeadBytes..].ToArray());
        await _connection.Credit.AcquireAsync(frame.Content.Length).ConfigureAwait(false);
        _relay.Tell(frame, ActorRefs.NoSender);
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
