using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using HyperToken.Configuration;
using HyperToken.Overlay.Identity;
using HyperToken.Transport.ByteStreams;

namespace HyperToken.Transport.Sockets;

/// <summary>
/// Connects to peers at <c>ws://</c> and <c>wss://</c> addresses. For <c>ws://</c>, it first tries TLS directly over TCP. Proxies and
/// application servers reject that, so it falls back to a WebSocket, inside which the handshake negotiates TLS.
/// </summary>
internal sealed class UrlDialler(PeerAuthentication authentication, LinkSettings settings) : IDialler
{
    private const int MaxWebSocketHosts = 1024;
    private static readonly TimeSpan DirectTlsRetryInterval = TimeSpan.FromMinutes(10);

    /// <summary>The hosts that accepted only a WebSocket, with timestamps. Further TLS attempts would only clutter their logs.</summary>
    private readonly ConcurrentDictionary<string, long> _webSocketHosts = new();

    public TcpDialler Tcp { get; init; } = new(settings.HandshakeTimeout);

    public static bool CanDial(string address) =>
        address.StartsWith("ws://", StringComparison.Ordinal) || address.StartsWith("wss://", StringComparison.Ordinal);

    bool IDialler.CanDial(string address) => CanDial(address);

    public async Task<(IByteStream Stream, PeerId Remote)> DialAsync(string address, PeerId? expected, CancellationToken stop)
    {
        // The part after a # is for members of the same Akka cluster.
        if (!Uri.TryCreate(address.Split('#')[0], UriKind.Absolute, out var uri) || !CanDial(address))
            throw new DialException($"{address} is not the address of a peer; those look like ws://host:port/overlay.");

        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(settings.HandshakeTimeout);
        try
        {
            return await authentication.RunAsync(
                await OpenAsync(uri, deadline).ConfigureAwait(false), isDialler: true, expected, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not DialException)
        {
            var cause = deadline.IsCancellationRequested
                ? $"it did not answer within {settings.HandshakeTimeout.TotalSeconds:0.#} s"
                : failure.GetBaseException().Message.TrimEnd('.');
            throw new DialException($"{address} cannot be reached: {cause}.", failure);
        }
    }

    private async Task<IByteStream> OpenAsync(Uri uri, CancellationTokenSource deadline)
    {
        var triesDirectTls = uri.Scheme == Uri.UriSchemeWs && settings.IsEncrypted
            && !(_webSocketHosts.TryGetValue(uri.Authority, out var since)
                && TimeProvider.System.GetElapsedTime(since) < DirectTlsRetryInterval);
        if (triesDirectTls && await TryDirectTlsAsync(uri, deadline).ConfigureAwait(false) is { } encrypted)
            return encrypted;

        var socket = await new WebSocketDialler(Tcp, settings).OpenAsync(uri, deadline).ConfigureAwait(false);
        if (_webSocketHosts.Count >= MaxWebSocketHosts)
            _webSocketHosts.Clear();
        if (triesDirectTls)
            _webSocketHosts[uri.Authority] = TimeProvider.System.GetTimestamp();

        return socket;
    }

    /// <summary>Returns null if the server accepts the connection but does not complete a peer's TLS handshake.</summary>
    private async Task<IByteStream?> TryDirectTlsAsync(Uri uri, CancellationTokenSource deadline)
    {
        var connection = await Tcp.OpenAsync(new DnsEndPoint(uri.IdnHost, uri.Port), deadline).ConfigureAwait(false);

        // Most web servers refuse TLS at once, but one may wait for the rest of a request.
        using var tlsDeadline = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token);
        tlsDeadline.CancelAfter(settings.HandshakeTimeout / 2);
        try
        {
            var endPoint = (connection as NetworkStream)?.Socket.RemoteEndPoint as IPEndPoint;
            var stream = await authentication.Tls.OpenAsync(connection, uri.Authority, isDialler: true, tlsDeadline.Token)
                .ConfigureAwait(false);
            stream.RemoteEndPoint = endPoint;
            return stream;
        }
        catch (Exception refused)
            when (refused is AuthenticationException or OperationCanceledException && !deadline.IsCancellationRequested)
        {
            return null;
        }
    }
}
