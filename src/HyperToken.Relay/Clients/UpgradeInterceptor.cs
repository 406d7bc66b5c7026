using Microsoft.AspNetCore.Http.Features;

namespace HyperToken.Relay.Clients;

/// <summary>
/// Intercepts the framework's WebSocket handshake, so that the relay keeps the raw connection and the framework's WebSocket gets a wrapper
/// stream. Supports both the HTTP/1.1 upgrade and HTTP/2 extended CONNECT.
/// </summary>
internal sealed class UpgradeInterceptor : IHttpUpgradeFeature, IHttpExtendedConnectFeature
{
    private readonly IHttpUpgradeFeature? _upgrade;
    private readonly IHttpExtendedConnectFeature? _connect;
    private readonly Func<Stream, Stream> _wrap;

    private UpgradeInterceptor(IFeatureCollection features, Func<Stream, Stream> wrap)
    {
        _upgrade = features.Get<IHttpUpgradeFeature>();
        _connect = features.Get<IHttpExtendedConnectFeature>();
        _wrap = wrap;
    }

    public bool IsUpgradableRequest => _upgrade is { IsUpgradableRequest: true };

    public bool IsExtendedConnect => _connect is { IsExtendedConnect: true };

    public string? Protocol => _connect?.Protocol;

    /// <summary>Installs itself for one request.</summary>
    /// <param name="features">The features of the request.</param>
    /// <param name="wrap">Takes the connection, and returns the stream for the framework's WebSocket.</param>
    public static void Install(IFeatureCollection features, Func<Stream, Stream> wrap)
    {
        var installed = new UpgradeInterceptor(features, wrap);
        features.Set<IHttpUpgradeFeature>(installed);
        features.Set<IHttpExtendedConnectFeature>(installed);

        // The application's own WebSocket middleware may already have installed a WebSocket feature, which would bypass this class.
        features.Set<IHttpWebSocketFeature>(null);
    }

    public async Task<Stream> UpgradeAsync() => _wrap(await _upgrade!.UpgradeAsync().ConfigureAwait(false));

    public async ValueTask<Stream> AcceptAsync() => _wrap(await _connect!.AcceptAsync().ConfigureAwait(false));
}
