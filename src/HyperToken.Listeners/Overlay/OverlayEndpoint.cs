using System.Net;
using HyperToken.Listeners.Access;
using HyperToken.Listeners.Shutdown;
using HyperToken.Relay.Overlay;
using HyperToken.Transport;
using HyperToken.Transport.ByteStreams;
using HyperToken.Transport.Sockets;
using HyperToken.Transport.Tls;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Listeners.Overlay;

/// <summary>
/// Accepts the TLS connections and WebSockets of other peers. Both sides prove their ids before the peer gets the connection.
/// </summary>
internal sealed class OverlayEndpoint
{
    private const string BrowserRefusal = "Only peers connect at /overlay. Web pages connect to a relay's address for clients.";

    /// <summary>How long the other side may take to close a connection when the web server stops.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);

    private readonly HyperTokenPeer _peer;
    private readonly ConnectionLimiter _connections = new();
    private readonly ConnectionLimiter _handshakes = new();

    /// <exception cref="ArgumentException">The peer has no key.</exception>
    public OverlayEndpoint(HyperTokenPeer peer, OverlayListenerSettings? settings)
    {
        if (peer.Keys is null)
            throw new ArgumentException(
                "A peer that others reach over a network needs a key: PeerOptions.Keys or PeerOptions.Address.", nameof(peer));

        _peer = peer;
        Settings = settings ?? OverlayListenerSettings.Of(peer);
    }

    /// <summary>The limits for the next connections.</summary>
    public OverlayListenerSettings Settings { get; set; }

    /// <summary>
    /// Whether a request is for this endpoint: by <see cref="OverlayListener.Path"/>, or by subprotocol if a proxy has rewritten the path.
    /// </summary>
    public static bool Matches(HttpContext context) => context.Request.Path == OverlayListener.Path || OffersPeerProtocol(context);

    /// <summary>Whether a request offers the peers' subprotocol.</summary>
    public static bool OffersPeerProtocol(HttpContext context) =>
        context.WebSockets.IsWebSocketRequest && context.WebSockets.WebSocketRequestedProtocols.Contains(WebSocketDialler.Protocol);

    /// <summary>Handles a request. The task completes when the request's WebSocket has closed.</summary>
    public async Task HandleAsync(HttpContext context)
    {
        if (!context.WebSockets.IsWebSocketRequest)
        {
            await PlainTextResponse.UpgradeRequiredAsync(context, "This is where HyperToken peers connect, by WebSocket.")
                .ConfigureAwait(false);
            return;
        }

        // Browsers always send this header, and peers never do. A page of any site could otherwise reach a peer on loopback.
        if (context.Request.Headers.Origin.Count > 0)
        {
            _peer.Extension.LimitLog.WarnOf(nameof(BrowserRefusal), $"A request with an Origin header is refused. {BrowserRefusal}");
            await PlainTextResponse.WriteAsync(context, StatusCodes.Status403Forbidden, BrowserRefusal).ConfigureAwait(false);
            return;
        }

        // Finding the caller's address consumes the headers of a trusted proxy, so this comes first.
        var isLocal = Exposure.IsLocal(context);
        var refusal = await AdmitAsync(
            new CallerAddress(Settings.TrustedProxies).Of(context),
            isLocal,
            () => HandshakeAsync(context),
            link => WaitForEndAsync(link, context)).ConfigureAwait(false);
        if (refusal is var (status, reason))
            await PlainTextResponse.WriteAsync(context, status, reason).ConfigureAwait(false);
    }

    /// <summary>
    /// Accepts a connection that begins with a peer's TLS. A peer that is refused tries a WebSocket next, and learns the reason there.
    /// </summary>
    public Task AcceptTlsAsync(ConnectionContext connection)
    {
        if (!_peer.Settings.Link.IsEncrypted)
            return Task.CompletedTask;

        var remote = ((IPEndPoint)connection.RemoteEndPoint!).Address;
        return AdmitAsync(
            CallerAddress.Of(remote), IPAddress.IsLoopback(remote), () => HandshakeAsync(connection), static link => link.Socket.Ended);
    }

    /// <summary>Runs a connection within the limits. Returns the status and the reason if it is refused.</summary>
    private async Task<(int Status, string Reason)?> AdmitAsync(
        IPAddress address, bool isLocal, Func<Task<AcceptedLink?>> handshake, Func<AcceptedLink, Task> waitForEnd)
    {
        if (!Exposure.Admits(_peer, isLocal))
        {
            _peer.Extension.LimitLog.WarnOf(nameof(Admission), $"A peer at {address} is refused. {Admission.StrangerRefusal}");
            return (StatusCodes.Status403Forbidden, Admission.StrangerRefusal);
        }

        switch (_connections.Enter(address, Settings.MaxConnections, Settings.MaxConnectionsPerAddress))
        {
            case ConnectionLimiter.Verdict.Full:
                _peer.Extension.LimitLog.WarnOfLimit("hypertoken.listener.max-connections", "further peers are refused with 503");
                return (StatusCodes.Status503ServiceUnavailable, "Too many connections.");
            case ConnectionLimiter.Verdict.TooManyFromAddress:
                _peer.Extension.LimitLog.WarnOfLimit(
                    "hypertoken.listener.max-connections-per-address", $"further peers from {address} are refused with 429");
                return (StatusCodes.Status429TooManyRequests, "Too many connections from this address.");
        }

        try
        {
            // Handshakes have no limit per address, so all are counted under one placeholder.
            if (_handshakes.Enter(IPAddress.None, Settings.MaxHandshakes, Settings.MaxHandshakes) != ConnectionLimiter.Verdict.Accepted)
            {
                _peer.Extension.LimitLog.WarnOfLimit("hypertoken.listener.max-handshakes", "further peers are refused with 503");
                return (StatusCodes.Status503ServiceUnavailable, "Too many handshakes in progress.");
            }

            AcceptedLink? accepted;
            try
            {
                accepted = await handshake().ConfigureAwait(false);
            }
            finally
            {
                _handshakes.Leave(IPAddress.None);
            }

            // The server closes the connection when this method returns.
            if (accepted is not null)
                await waitForEnd(accepted).ConfigureAwait(false);

            return null;
        }
        finally
        {
            _connections.Leave(address);
        }
    }

    /// <summary>Waits until the connection has ended, and ends it when a stopping web server has answered its last requests.</summary>
    private async Task WaitForEndAsync(AcceptedLink link, HttpContext context)
    {
        var ended = link.Socket.Ended;
        await ended.WaitAsync(HostStop.TokenOf(context)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!ended.IsCompleted)
            await RunningRequests.WaitForOthersAsync(context, ended).ConfigureAwait(false);
        if (ended.IsCompleted)
            return;

        _peer.Connections.HangUp(link.Stream);
        if (await Task.WhenAny(ended, Task.Delay(CloseTimeout)).ConfigureAwait(false) != ended)
            context.Abort();

        await ended.ConfigureAwait(false);
    }

    private async Task<AcceptedLink?> HandshakeAsync(HttpContext context)
    {
        var link = _peer.Settings.Link;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(
            _peer.Stopped, context.RequestAborted, HostStop.TokenOf(context));
        timeout.CancelAfter(link.HandshakeTimeout);
        var socket = await context.WebSockets.AcceptWebSocketAsync(
            new WebSocketAcceptContext
            {
                SubProtocol = OffersPeerProtocol(context) ? WebSocketDialler.Protocol : null,
                KeepAliveInterval = link.KeepAlive,
                KeepAliveTimeout = link.KeepAlive,
            }).ConfigureAwait(false);
        var connection = context.Connection;
        var remote = new IPEndPoint(connection.RemoteIpAddress ?? IPAddress.Loopback, connection.RemotePort);
        var stream = new WebSocketByteStream(socket, $"{remote}", link.PipeBytes, context.Request.IsHttps);
        var accepted = await _peer.Connections.AcceptAsync(stream, timeout.Token).ConfigureAwait(false);
        return new AcceptedLink(stream, accepted?.Stream ?? stream);
    }

    private async Task<AcceptedLink?> HandshakeAsync(ConnectionContext connection)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_peer.Stopped);
        timeout.CancelAfter(_peer.Settings.Link.HandshakeTimeout);
        var bytes = new PipeStream(connection.Transport.Input, connection.Transport.Output, close: null);
        var stream = await _peer.Connections.AcceptTlsAsync(bytes, $"{connection.RemoteEndPoint}", timeout.Token).ConfigureAwait(false);
        if (stream is null)
            return null;

        await _peer.Connections.AcceptAsync(stream, timeout.Token).ConfigureAwait(false);
        return new AcceptedLink(stream, stream);
    }

    /// <summary>A connection after its handshake, whether that has succeeded or not.</summary>
    /// <param name="Socket">The stream on the server's connection.</param>
    /// <param name="Stream">The link's stream, which may be TLS on top of <paramref name="Socket"/>.</param>
    private sealed record AcceptedLink(SocketByteStream Socket, IByteStream Stream);
}
