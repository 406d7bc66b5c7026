using Akka.Event;
using HyperToken.Inspection;
using HyperToken.Listeners.Shutdown;
using HyperToken.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Relay.Admin;

/// <summary>Serves an admin endpoint on a port of its own, apart from everything else that the process serves.</summary>
public sealed class AdminServer : IAsyncDisposable
{
    private const int MaxConnections = 64;
    private static readonly TimeSpan HeadersTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(60);
    private readonly WebApplication _application;
    private readonly AdminEndpoint _endpoint;

    private AdminServer(WebApplication application, AdminEndpoint endpoint)
    {
        _application = application;
        _endpoint = endpoint;
    }

    /// <summary>The address of the endpoint, such as <c>http://127.0.0.1:9100/</c>.</summary>
    public Uri Address => new(_application.Urls.First());

    /// <summary>Starts the whole endpoint of a peer: its queries and metrics, the network's status, and its cluster.</summary>
    /// <param name="settings">Where to listen, and who may ask.</param>
    /// <param name="peer">The peer.</param>
    /// <param name="more">Further queries, such as a relay's. Their names must differ from those of the peer's queries.</param>
    /// <exception cref="AdminSettingsException">The settings are not allowed, or the address cannot be listened on.</exception>
    public static async Task<AdminServer> StartAsync(
        AdminSettings settings, HyperTokenPeer peer, params IReadOnlyList<IInspectionQuery> more)
    {
        ArgumentNullException.ThrowIfNull(settings);
        settings.Check();

        // A caller may pass its own queries for the network and the cluster.
        var aroundPeer = new[] { new NetworkQuery(peer), NetworkStatus.Of(peer)?.ClusterQuery }.OfType<IInspectionQuery>()
            .ExceptBy(more.Select(each => each.Name), each => each.Name);
        var metrics = await PeerMetrics.StartAsync(peer).ConfigureAwait(false);
        return await StartAsync(settings, [.. PeerQueries.Of(peer), .. aroundPeer, .. more], metrics).ConfigureAwait(false);
    }

    /// <summary>Starts an endpoint that answers these queries only.</summary>
    /// <param name="settings">Where to listen, and who may ask.</param>
    /// <param name="queries">The queries.</param>
    /// <param name="peer">A peer's metrics, refreshed for each request to <c>/metrics</c>. The server disposes them.</param>
    /// <exception cref="AdminSettingsException">The settings are not allowed, or the address cannot be listened on.</exception>
    public static async Task<AdminServer> StartAsync(
        AdminSettings settings, IReadOnlyList<IInspectionQuery> queries, PeerMetrics? peer = null)
    {
        ArgumentNullException.ThrowIfNull(settings);
        var log = peer is null ? null : Logging.GetLogger(peer.Peer.Extension.System, typeof(AdminServer));
        var endpoint = new AdminEndpoint(settings, queries, peer) { Warn = log is null ? null : text => log.Warning("{Warning}", text) };
        var server = new AdminServer(Build(settings, endpoint), endpoint);
        try
        {
            await server._application.StartAsync().ConfigureAwait(false);
            return server;
        }
        catch (IOException taken)
        {
            await server.DisposeAsync().ConfigureAwait(false);
            throw new AdminSettingsException($"{settings.Listen} cannot be listened on: {taken.Message.TrimEnd('.')}.", taken);
        }
        catch
        {
            await server.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Closes the port, and aborts the requests in flight.</summary>
    public async ValueTask DisposeAsync()
    {
        _endpoint.WithdrawToken();
        await _application.DisposeAsync().ConfigureAwait(false);
        _endpoint.Dispose();
    }

    /// <inheritdoc cref="AdminEndpoint.Reload"/>
    internal void Reload(AdminSettings settings) => _endpoint.Reload(settings);

    private static WebApplication Build(AdminSettings settings, AdminEndpoint endpoint)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRoutingCore();
        builder.Services.AddSingleton<IHostLifetime, NoLifetime>();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxConcurrentConnections = MaxConnections;
            kestrel.Limits.MaxRequestBodySize = 0;
            kestrel.Limits.RequestHeadersTimeout = HeadersTimeout;
            kestrel.Limits.KeepAliveTimeout = IdleTimeout;
            kestrel.Listen(settings.Listen, listen => listen.Protocols = HttpProtocols.Http1);
        });

        var application = builder.Build();
        application.MapHyperTokenAdmin(endpoint);
        application.MapGet("/", static http =>
        {
            http.Response.Redirect("/admin/view");
            return Task.CompletedTask;
        });
        application.MapFallback(endpoint.HandleUnknownPathAsync);
        return application;
    }
}
