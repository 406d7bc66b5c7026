using System.Net;
using System.Net.WebSockets;
using System.Security.Authentication;
using HyperToken.Configuration;

namespace HyperToken.Transport.Sockets;

/// <summary>Opens WebSockets to peers, through the proxy of the environment if there is one.</summary>
internal sealed class WebSocketDialler(TcpDialler tcp, LinkSettings settings)
{
    /// <summary>
    /// The WebSocket subprotocol by which a server distinguishes peers from clients of a relay, even if a proxy rewrites the path.
    /// </summary>
    public const string Protocol = "hypertoken-overlay";

    public async Task<WebSocketByteStream> OpenAsync(Uri uri, CancellationTokenSource deadline)
    {
        try
        {
            return new WebSocketByteStream(
                await ConnectAsync(uri, deadline).ConfigureAwait(false), uri.Authority, settings.PipeBytes, uri.Scheme == Uri.UriSchemeWss);
        }
        catch (WebSocketException failure) when (!deadline.IsCancellationRequested && Explain(failure, uri) is { } reason)
        {
            throw new DialException($"{uri} cannot be reached: {reason}", failure) { NeedsOperator = IsTlsFailure(failure) };
        }
    }

    private async Task<WebSocket> ConnectAsync(Uri uri, CancellationTokenSource deadline)
    {
        if (EnvironmentProxy.Instance.IsBypassed(uri))
            return await ConnectAsync(uri, proxy: null, deadline).ConfigureAwait(false);

        try
        {
            return await ConnectAsync(uri, EnvironmentProxy.Instance, deadline).ConfigureAwait(false);
        }
        catch (WebSocketException) when (!deadline.IsCancellationRequested)
        {
            // Retry directly: the host may be internal, unknown to the proxy, and missing from NO_PROXY.
            return await ConnectAsync(uri, proxy: null, deadline).ConfigureAwait(false);
        }
    }

    private async Task<WebSocket> ConnectAsync(Uri uri, IWebProxy? proxy, CancellationTokenSource deadline)
    {
        using var http = new HttpMessageInvoker(new SocketsHttpHandler
        {
            ConnectCallback = (context, _) => tcp.OpenAsync(context.DnsEndPoint, deadline),
            ConnectTimeout = tcp.ResolveTimeout + settings.HandshakeTimeout,
            PooledConnectionLifetime = TimeSpan.Zero,
            Proxy = proxy,
            UseProxy = proxy is not null,
            AllowAutoRedirect = false,
            UseCookies = false,
        });
        var socket = new ClientWebSocket();
        socket.Options.KeepAliveInterval = settings.KeepAlive;
        socket.Options.KeepAliveTimeout = settings.KeepAlive;
        socket.Options.CollectHttpResponseDetails = true;
        socket.Options.AddSubProtocol(Protocol);
        try
        {
            await socket.ConnectAsync(uri, http, deadline.Token).ConfigureAwait(false);
            return socket;
        }
        catch (Exception refused)
        {
            var status = socket.HttpStatusCode;
            socket.Dispose();
            if (Explain(status, uri) is { } reason)
                throw new DialException($"{uri} cannot be reached: {reason}", refused);

            throw;
        }
    }

    /// <summary>Explains an HTTP status. Returns null if the original error is more informative.</summary>
    private static string? Explain(HttpStatusCode status, Uri uri) => status switch
    {
        HttpStatusCode.BadRequest when uri.Scheme == Uri.UriSchemeWs => $"it answers with status 400. {TlsAdvice(uri)}",
        HttpStatusCode.Forbidden => $"it answers with status 403. {Admission.StrangerRefusal}",
        HttpStatusCode.NotFound => "there is no peer at this path. Most peers listen at /overlay.",
        HttpStatusCode.TooManyRequests => "it takes no more connections from this address.",
        HttpStatusCode.ServiceUnavailable => "it takes no more connections now.",
        _ => null,
    };

    private static string? Explain(WebSocketException failure, Uri uri)
    {
        var cause = $"{failure.GetBaseException().Message.TrimEnd('.')}.";
        return failure.InnerException switch
        {
            _ when IsTlsFailure(failure) => cause.Contains("certificate", StringComparison.Ordinal)
                ? cause
                : $"TLS has failed: {cause} If it has no certificate, write ws:// instead.",
            HttpRequestException { InnerException: IOException }
                or HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse }
                when uri.Scheme == Uri.UriSchemeWs => $"it has closed the connection without an answer. {TlsAdvice(uri)}",
            _ => null,
        };
    }

    private static bool IsTlsFailure(Exception failure) =>
        failure.InnerException is HttpRequestException { InnerException: AuthenticationException };

    private static string TlsAdvice(Uri uri) => $"If it expects HTTPS, write wss://NAME:{uri.Port} with the name in its certificate.";
}
