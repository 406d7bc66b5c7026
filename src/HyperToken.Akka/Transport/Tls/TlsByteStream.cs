using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Transport.ByteStreams;
using HyperToken.Transport.Sockets;

namespace HyperToken.Transport.Tls;

/// <summary>A byte stream secured by mutual TLS with the peers' keys, over a TCP connection or inside another stream.</summary>
internal sealed class TlsByteStream : SocketByteStream, IByteStream
{
    /// <summary>Large enough to send a whole pack in one write.</summary>
    private const int PieceBytes = 32 << 10;

    private readonly SslStream _tls;
    private readonly IByteStream? _inner;

    /// <param name="tls">An authenticated stream. This object owns it from now on.</param>
    /// <param name="remote">The id of the key in the other side's certificate.</param>
    /// <param name="inner">The underlying stream, which <paramref name="tls"/> closes; null over TCP.</param>
    /// <param name="remoteName">A name for the other side, for actors and logs.</param>
    /// <param name="bufferBytes">The approximate buffer size for each direction.</param>
    public TlsByteStream(SslStream tls, PeerId remote, IByteStream? inner, string remoteName, int bufferBytes)
        : base(remoteName, bufferBytes, PieceBytes)
    {
        _tls = tls;
        Remote = remote;
        _inner = inner;
        Medium = (inner?.Medium ?? Medium.Tcp) with { Encryption = tls.SslProtocol >= SslProtocols.Tls13 ? "tls1.3" : "tls1.2" };
        Start();
    }

    public PeerId Remote { get; }

    public Medium Medium { get; }

    /// <summary>Whether a member of this node's cluster has announced the other side's key.</summary>
    public bool IsClusterMember { get; set; }

    public LinkTrust Trust => IsClusterMember || _inner?.Trust == LinkTrust.Cluster ? LinkTrust.Cluster : LinkTrust.Authenticated;

    /// <summary>
    /// The bytes received, for the link's keep-alive over TCP. Null over WebSockets and Akka.Remote, which have their own.
    /// </summary>
    public long? BytesReceived => _inner is null ? Received : null;

    public void OnHelloReceived() => _inner?.OnHelloReceived();

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    protected override async ValueTask<int?> ReceiveAsync(Memory<byte> buffer, CancellationToken stop) =>
        await _tls.ReadAsync(buffer, stop).ConfigureAwait(false) is > 0 and var count ? count : null;

    protected override ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken stop) => _tls.WriteAsync(bytes, stop);

    protected override Task FlushAsync(CancellationToken stop) => _tls.FlushAsync(stop);

    protected override void DisposeConnection() => _tls.Dispose();

    protected override bool IsConnectionLost(Exception failure) => failure is AuthenticationException || base.IsConnectionLost(failure);
}
