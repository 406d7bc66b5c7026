using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using HyperToken.Listeners;
using HyperToken.Listeners.Overlay;
using HyperToken.Listeners.Shutdown;
using HyperToken.Overlay.Broadcast;
using HyperToken.Relay.Access;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Overlay;
using HyperToken.Relay.Rooms;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Relay;

/// <summary>Makes a web application a relay.</summary>
public static class RelayMiddleware
{
    /// <summary>
    /// Accepts HyperToken's clients, such as browsers, at a path, and links from other peers at <see cref="OverlayListener.Path"/>. They
    /// connect to the peer that runs in the application's actor system, for example because of <c>WithHyperToken</c>. The application need
    /// not call <c>UseWebSockets</c>. Web pages find the client module below the path, at <c>/relay/hypertoken.js</c>, and there is a page
    /// to try it at <c>/relay/demo</c>. At SIGTERM the web server answers its last requests before the peer leaves. Peers from
    /// outside the cluster are refused unless there is a network secret or a list of allowed peers, or the network is open.
    /// </summary>
    /// <param name="application">The application. Its services have the <see cref="ActorSystem"/>, as with Akka.Hosting.</param>
    /// <param name="path">Where clients connect.</param>
    /// <param name="settings">
    /// Limits for clients, and how the relay works. By default, those of the actor system's configuration (<c>hypertoken.relay</c>).
    /// The configuration's token and origins apply unless the settings have their own, and so does its <c>public-lobby</c>.
    /// </param>
    public static IApplicationBuilder UseHyperTokenRelay(
        this IApplicationBuilder application, string path = "/relay", ClientSettings? settings = null) =>
        Use(application, path, config => settings ?? ClientSettings.Create(config));

    /// <summary>
    /// Accepts clients at a path and links from other peers, and authorizes each client with a callback. Call it after
    /// <c>UseAuthentication</c>, which identifies the user. The settings come from the actor system's configuration.
    /// </summary>
    /// <param name="application">The application. Its services have the <see cref="ActorSystem"/>, as with Akka.Hosting.</param>
    /// <param name="path">Where clients connect, such as <c>/relay</c>.</param>
    /// <param name="authorize">See <see cref="ClientSettings.Authorize"/>.</param>
    [OverloadResolutionPriority(-1)]
    public static IApplicationBuilder UseHyperTokenRelay(
        this IApplicationBuilder application, string path, Func<RoomAccessRequest, ValueTask<RoomAccess>> authorize)
    {
        ArgumentNullException.ThrowIfNull(authorize);
        return Use(application, path, config => ClientSettings.Create(config) with { Authorize = authorize });
    }

    /// <summary>
    /// Accepts clients at a path and links from other peers, and validates the clients' broadcasts and writes with a callback. Call it
    /// after <c>UseAuthentication</c>, which identifies the user. The settings come from the actor system's configuration.
    /// </summary>
    /// <param name="application">The application. Its services have the <see cref="ActorSystem"/>, as with Akka.Hosting.</param>
    /// <param name="path">Where clients connect, such as <c>/relay</c>.</param>
    /// <param name="authorize">See <see cref="ClientSettings.Authorize"/>. Null lets every client enter every room.</param>
    /// <param name="validator">See <see cref="ClientSettings.Validator"/>.</param>
    public static IApplicationBuilder UseHyperTokenRelay(
        this IApplicationBuilder application,
        string path,
        Func<RoomAccessRequest, ValueTask<RoomAccess>>? authorize,
        Func<ValidationRequest, CancellationToken, ValueTask<MessageVerdict>> validator)
    {
        ArgumentNullException.ThrowIfNull(validator);
        return Use(application, path, config => ClientSettings.Create(config) with { Authorize = authorize, Validator = validator });
    }

    private static IApplicationBuilder Use(IApplicationBuilder application, string path, Func<Config, ClientSettings> settings)
    {
        ArgumentNullException.ThrowIfNull(application);
        RequestDrain.Register(application.ApplicationServices, system: null);
        OfferedTokenObserver.Register(application.ApplicationServices);
        var edge = new Edge(application.ApplicationServices, path, settings);
        if (application.ApplicationServices.GetService<IHostApplicationLifetime>() is { } host)
            host.ApplicationStarted.Register(() => _ = edge.StartWithPeerAsync(host.ApplicationStopping));

        var filesPrefix = new PathString(path.TrimEnd('/'));
        return application.UseWebSockets().Use((context, next) =>
            context.Request.Path == path ? edge.HandleClientAsync(context)
            : OverlayEndpoint.Matches(context) ? edge.HandlePeerAsync(context)
            : context.Request.Path.StartsWithSegments(filesPrefix, out var name) && BrowserFile.Find(context.Request, name) is { } file
                ? file.ServeAsync(context)
            : next(context));
    }

    /// <summary>The relay and listener of the current peer, which does not run yet when the web application is built.</summary>
    private sealed class Edge(IServiceProvider services, string path, Func<Config, ClientSettings> settings)
    {
        private static readonly TimeSpan PeerPollInterval = TimeSpan.FromMilliseconds(250);
        private readonly Lock _lock = new();
        private HyperTokenPeer? _peer;
        private OverlayEndpoint? _overlay;
        private Task<ClientRelay>? _relay;

        /// <summary>Starts the relay as soon as a peer runs, because a relay without clients keeps copies of rooms too.</summary>
        public async Task StartWithPeerAsync(CancellationToken stopping)
        {
            if (services.GetService<ActorSystem>() is not { } system)
                return;

            try
            {
                Task? relay;
                while ((relay = EnsureStarted().Relay) is null)
                    await Task.Delay(PeerPollInterval, stopping).ConfigureAwait(false);

                await relay.ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                if (!stopping.IsCancellationRequested)
                    Logging.GetLogger(system, typeof(RelayMiddleware)).Error(failure, "The relay at {Path} cannot start", path);
            }
        }

        public async Task HandleClientAsync(HttpContext context)
        {
            if (EnsureStarted().Relay is { } relay)
                await (await relay.ConfigureAwait(false)).Endpoint.HandleAsync(context, isInline: false).ConfigureAwait(false);
            else
                await RefuseAsync(context).ConfigureAwait(false);
        }

        public Task HandlePeerAsync(HttpContext context) => EnsureStarted().Overlay?.HandleAsync(context) ?? RefuseAsync(context);

        private static Task RefuseAsync(HttpContext context) =>
            PlainTextResponse.WriteAsync(context, StatusCodes.Status503ServiceUnavailable, "No peer runs here yet.");

        /// <summary>Invalid settings fail the task, so that every client's request reports the cause.</summary>
        private async Task<ClientRelay> StartRelayAsync(HyperTokenPeer peer, Config config)
        {
            // Peers are served even if the settings turn out to be invalid.
            AccessRules.GuardLinks(peer);
            return await ClientRelay.StartAsync(peer, settings(config) with { ClientPath = path }).ConfigureAwait(false);
        }

        private (OverlayEndpoint? Overlay, Task<ClientRelay>? Relay) EnsureStarted()
        {
            lock (_lock)
            {
                if (_peer is not { Stopped.IsCancellationRequested: false })
                {
                    var system = services.GetRequiredService<ActorSystem>();
                    _peer = HyperTokenExtension.For(system).FindPeer();
                    _overlay = _peer is null ? null : new OverlayEndpoint(_peer, settings: null);
                    _relay = _peer is null ? null : StartRelayAsync(_peer, system.Settings.Config);
                }

                return (_overlay, _relay);
            }
        }
    }
}
