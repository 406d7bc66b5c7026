using System.Net.WebSockets;
using System.Runtime.CompilerServices;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Transport.Sockets;

/// <summary>A byte stream that consists of the binary messages of a WebSocket.</summary>
internal sealed class WebSocketByteStream : SocketByteStream, IByteStream
{
    private const int PieceBytes = 16 << 10;

    private readonly WebSocket _socket;

    /// <param name="socket">An open socket. The stream owns it from now on.</param>
    /// <param name="remoteName">A name for the other side, for actors and logs.</param>
    /// <param name="bufferBytes">The approximate buffer size for each direction.</param>
    /// <param name="isSecure">Whether this end of the socket uses <c>wss://</c>.</param>
    public WebSocketByteStream(WebSocket socket, string remoteName, int bufferBytes, bool isSecure)
        : base(remoteName, bufferBytes, PieceBytes)
    {
        _socket = socket;
        Medium = Medium.WebSocket(isSecure);
        Start();
    }

    public Medium Medium { get; }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    protected override async ValueTask<int?> ReceiveAsync(Memory<byte> buffer, CancellationToken stop) =>
        await _socket.ReceiveAsync(buffer, stop).ConfigureAwait(false) is { MessageType: WebSocketMessageType.Binary } received
            ? received.Count
            : null;

    protected override ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken stop) =>
        _socket.SendAsync(bytes, WebSocketMessageType.Binary, endOfMessage: true, stop);

    protected override Task EndSendingAsync(CancellationToken stop) =>
        _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, stop);

    protected override void DisposeConnection() => _socket.Dispose();

    protected override bool IsConnectionLost(Exception failure) => failure is WebSocketException || base.IsConnectionLost(failure);
}
