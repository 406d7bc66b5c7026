using System.Net;
using Akka.Event;
using HyperToken.Links;
using HyperToken.Links.Sockets;
using HyperToken.Relay.Access;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Relay.Overlay;

/// <summary>Accepts the WebSockets of other peers. Both sides prove their ids before the peer gets the connection.</summary>
internal sealed class OverlayEndpoint
{
    /// <summary>How long the other side may take to close a connection when the web server stops.</summary>
    private static readonly TimeSpan LastFrames = TimeSpan.FromSeconds(2);

    private readonly HyperTokenPeer _peer;
    private readonly ILoggingAdapter _log;
    private readonly ConnectionCount _connections;
    private readonly ConnectionCount _handshakes;
    private readonly CallerAddress _callers;

    /// <exception cref="ArgumentException">The peer has no key.</exception>
    public OverlayEndpoint(HyperTokenPeer peer, OverlayListenerSettings? settings)
    {
        if (peer.Keys is null)
            throw new ArgumentException("A peer that others reach over a network needs a key: PeerOptions.Keys or PeerOptions.Address.", nameof(peer));

        settings ??= OverlayListenerSettings.Of(peer);
        _peer = peer;
        _log = Logging.GetLogger(peer.Extension.System, typeof(OverlayEndpoint));
        _connections = new ConnectionCount(settings.MaxConnections, settings.MaxConnectionsPerAddress);
        _handshakes = new ConnectionCount(settings.MaxHandshakes, settings.MaxHandshakes);
        _callers = new CallerAddress(settings.TrustedProxies);
    }

    /// <summary>Whether a request comes from a peer: to <see cref="OverlayListener.Path"/>, or to where a proxy has sent it instead.</summary>
    public static bool IsAskedFor(HttpContext context) => context.Request.Path == OverlayListener.Path || IsPeer(context);

    /// <summary>Whether a request comes from a peer that says so. Those of earlier versions do not.</summary>
    public static bool IsPeer(HttpContext context) =>
        context.WebSockets.IsWebSocketRequest && context.WebSockets.WebSocketRequestedProtocols.Contains(WebSocketDialler.Protocol);

    /// <summary>Answers a request. The task ends when the WebSocket that the request opened has closed.</summary>
    public async Task AnswerAsync(HttpContext context)
    {
        if (!context.WebSockets.IsWebSocketRequest)
        {
            await PlainAnswer.UpgradeAsync(context, "This is where HyperToken peers connect, by WebSocket.").ConfigureAwait(false);
            return;
        }

        var address = _callers.Of(context);
        switch (_connections.Enter(address))
        {
            case ConnectionCount.Verdict.Full:
                _peer.Extension.Limits.Warn("hypertoken.listener.max-connections", "further peers are refused with 503");
                await PlainAnswer.WriteAsync(context, StatusCodes.Status503ServiceUnavailable, "Too many connections.").ConfigureAwait(false);
                return;
            case ConnectionCount.Verdict.TooManyFromThere:
                _peer.Extension.Limits.Warn("hypertoken.listener.max-connections-per-address", $"further peers from {address} are refused with 429");
                await PlainAnswer.WriteAsync(context, StatusCodes.Status429TooManyRequests, "Too many connections from this address.").ConfigureAwait(false);
                return;
        }

        try
        {
            await ConnectAsync(context).ConfigureAwait(false);
        }
        finally
        {
            _connections.Leave(address);
        }
    }

    private async Task ConnectAsync(HttpContext context)
    {
        if (_handshakes.Enter(IPAddress.None) != ConnectionCount.Verdict.Welcome)
        {
            _peer.Extension.Limits.Warn("hypertoken.listener.max-handshakes", "further peers are refused with 503");
            await PlainAnswer.WriteAsync(context, StatusCodes.Status503ServiceUnavailable, "Too many handshakes in progress.").ConfigureAwait(false);
            return;
        }

        WebSocketChannel? channel;
        try
        {
            channel = await GreetAsync(context).ConfigureAwait(false);
        }
        finally
        {
            _handshakes.Leave(IPAddress.None);
        }

        // The server closes the connection when the request ends.
        if (channel is not null)
            await EndAsync(channel, context).ConfigureAwait(false);
    }

    /// <summary>Waits until the connection has ended, and ends it when a stopping web server has answered its last requests.</summary>
    private async Task EndAsync(WebSocketChannel channel, HttpContext context)
    {
        await channel.Ended.WaitAsync(HostStop.Of(context)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!channel.Ended.IsCompleted)
            await RunningRequests.WaitForOthersAsync(context, channel.Ended).ConfigureAwait(false);
        if (channel.Ended.IsCompleted)
            return;

        _peer.HangUp(channel);
        if (await Task.WhenAny(channel.Ended, Task.Delay(LastFrames)).ConfigureAwait(false) != channel.Ended)
            context.Abort();

        await channel.Ended.ConfigureAwait(false);
    }

    private async Task<WebSocketChannel?> GreetAsync(HttpContext context)
    {
        var link = _peer.Settings.Link;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_peer.Stopped, context.RequestAborted, HostStop.Of(context));
        limit.CancelAfter(link.HandshakeTimeout);
        var socket = await context.WebSockets.AcceptWebSocketAsync(
            new WebSocketAcceptContext { SubProtocol = IsPeer(context) ? WebSocketDialler.Protocol : null, KeepAliveInterval = link.KeepAlive, KeepAliveTimeout = link.KeepAlive }).ConfigureAwait(false);
        var connection = context.Connection;
        var channel = new WebSocketChannel(socket, $"{connection.RemoteIpAddress}:{connection.RemotePort}", link.PipeBytes);
        try
        {
            var remote = await _peer.Handshake.RunAsync(channel, isDialler: false, expected: null, limit.Token).ConfigureAwait(false);
            _peer.Accept(channel, remote);
        }
        catch (Exception failure) when (failure is DialException or OperationCanceledException or IOException or InvalidOperationException)
        {
            if (failure is DialException { IsTwin: true })
                _peer.Extension.Limits.WarnOfTwin(failure.Message);
            else
                _log.Debug("Peer {Peer} has refused a connection from {Remote}: {Cause}", _peer.Id.ShortId, channel.RemoteName, failure.Message);
            channel.Close(LinkCloseReason.Faulty);
        }

        return channel;
    }
}
