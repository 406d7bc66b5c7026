using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using Akka.Actor;
using HyperToken.Listeners;
using HyperToken.Listeners.Access;
using HyperToken.Listeners.Overlay;
using HyperToken.Listeners.Shutdown;
using HyperToken.Relay.Access;
using HyperToken.Relay.Overlay;
using HyperToken.Relay.Rooms;
using HyperToken.Relay.Validation;
using HyperToken.Rooms.Relaying;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.AspNetCore.WebSockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Net.Http.Headers;

namespace HyperToken.Relay.Clients;

/// <summary>Accepts the WebSockets of clients and connects them to the relay's actor.</summary>
internal sealed class ClientEndpoint
{
    /// <summary>
    /// The minimum length of the secret with which a client resumes its session. Anybody who guesses it can impersonate the client.
    /// </summary>
    private const int MinSessionLength = 16;

    private const int MaxSessionLength = 128;

    /// <summary>The web server waits for the pages to move, and the host's other services stop only after it.</summary>
    private const double ShareOfShutdownTimeout = 0.5;

    private static readonly TimeSpan FinalSendTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan JoinPollInterval = TimeSpan.FromMilliseconds(100);
    private readonly SharedRelayState _shared;
    private readonly IActorRef _relay;
    private readonly ConnectionLimiter _connections = new();
    private volatile AdmissionChecks _admission;

    public ClientEndpoint(SharedRelayState shared, IActorRef relay)
    {
        _shared = shared;
        _relay = relay;
        _admission = CreateAdmissionChecks(shared.Settings, OverlayListenerSettings.Of(shared.Peer));
    }

    /// <summary>How many clients are connected.</summary>
    public int Clients => _connections.Count;

    /// <summary>Applies new tokens, origins and proxies to future clients.</summary>
    public void Reload(ClientSettings settings, OverlayListenerSettings listener) => _admission = CreateAdmissionChecks(settings, listener);

    /// <summary>Handles a request. The task completes when the request's WebSocket has closed.</summary>
    /// <param name="context">The request.</param>
    /// <param name="isInline">
    /// Whether the web server writes to the socket before a write returns. If so, the relay can write to the socket itself after the
    /// handshake, which saves a third of the time.
    /// </param>
    public async Task HandleAsync(HttpContext context, bool isInline)
    {
        // A page that asks why it is refused sends its token in a header, for which the browser needs consent.
        if (HttpMethods.IsOptions(context.Request.Method))
        {
            context.Response.Headers.AccessControlAllowHeaders = HeaderNames.Authorization;
            await ExplainAsync(context, StatusCodes.Status200OK, "").ConfigureAwait(false);
            return;
        }

        // A page without another relay waits here, because after a refusal it would back off for up to 45 seconds.
        while (HasOtherRelays(context.Request) == false && IsTooEarly(context.Request) && !context.RequestAborted.IsCancellationRequested)
            await Task.Delay(JoinPollInterval).ConfigureAwait(false);

        // The web server keeps listening during the hand-over. A load balancer tries another relay only if the handshake fails.
        if (_shared.IsStopping)
        {
            await ExplainAsync(context, StatusCodes.Status503ServiceUnavailable, "The relay has stopped.").ConfigureAwait(false);
            return;
        }

        if (IsMoving(context.Request) == true && _shared.Peer.LifeCycle.IsDraining)
        {
            await ExplainAsync(context, StatusCodes.Status503ServiceUnavailable, "The relay is draining.").ConfigureAwait(false);
            return;
        }

        if (FileDescriptorLimit.IsNear(context.Features))
        {
            FileDescriptorLimit.Warn(_shared.Peer);
            context.Response.Headers.Connection = "close";
            await RefuseAsync(context, RefusalReason.Files, StatusCodes.Status503ServiceUnavailable, "Too many connections.")
                .ConfigureAwait(false);
            return;
        }

        if (MemoryGuard.IsNearLimit())
        {
            _shared.Peer.Extension.LimitLog.WarnOfLimit("the memory of this process", "further clients are refused with 503");
            await RefuseAsync(context, RefusalReason.Memory, StatusCodes.Status503ServiceUnavailable, "The relay has little memory left.")
                .ConfigureAwait(false);
            return;
        }

        OfferedCredentials.ShowTokenInQuery(context);
        var admission = _admission;
        var credentials = new ClientCredentials(_shared, context);
        context.Features.Set(credentials);
        if (await FindRefusalAsync(new PageOrigin(context, admission.Origins), credentials).ConfigureAwait(false) is { } refusal)
        {
            _shared.Peer.Extension.LimitLog.WarnOf(nameof(PageOrigin), $"A page is refused with 403. {refusal}");
            await RefuseAsync(context, RefusalReason.Origin, StatusCodes.Status403Forbidden, refusal).ConfigureAwait(false);
            return;
        }

        if (await credentials.TryAdmitAsync(admission.Token).ConfigureAwait(false) is { } cause)
        {
            _shared.Peer.Extension.LimitLog.WarnOf(nameof(ClientCredentials), $"A client is refused with 401. {cause}");
            await RefuseAsync(context, RefusalReason.Token, StatusCodes.Status401Unauthorized, cause).ConfigureAwait(false);
            return;
        }

        if (_shared.AreRemovalsUnknown && credentials.User.Length > 0)
        {
            const string reason = "The relay cannot read its list of removed users.";
            await RefuseAsync(context, RefusalReason.Disk, StatusCodes.Status503ServiceUnavailable, reason).ConfigureAwait(false);
            return;
        }

        if (IsTooEarly(context.Request))
        {
            const string reason = "The relay has not joined its network yet.";
            _shared.Peer.Extension.LimitLog.WarnOf(nameof(_shared.IsJoining), $"A page that wants a room is refused with 503. {reason}");
            await RefuseAsync(context, RefusalReason.Joining, StatusCodes.Status503ServiceUnavailable, reason).ConfigureAwait(false);
            return;
        }

        var address = admission.Callers.Of(context);
        switch (_connections.Enter(address, _shared.Settings.MaxClients, _shared.Settings.MaxClientsPerAddress))
        {
            case ConnectionLimiter.Verdict.Full:
                _shared.Peer.Extension.LimitLog.WarnOfLimit("hypertoken.relay.max-clients", "further clients are refused with 503");
                await RefuseAsync(context, RefusalReason.Full, StatusCodes.Status503ServiceUnavailable, "Too many connections.")
                    .ConfigureAwait(false);
                return;
            case ConnectionLimiter.Verdict.TooManyFromAddress:
                _shared.Peer.Extension.LimitLog.WarnOfLimit(
                    "hypertoken.relay.max-clients-per-address", $"further clients from {address} are refused with 429");
                await RefuseAsync(
                    context,
                    RefusalReason.Address,
                    StatusCodes.Status429TooManyRequests,
                    "Too many connections from this address.").ConfigureAwait(false);
                return;
        }

        var aborter = new RequestAborter(context);
        try
        {
            UpgradeInterceptor.Install(context.Features, stream => WrapStream(context, stream, isInline, aborter, address));
            await admission.Handshake.Invoke(context).ConfigureAwait(false);
        }
        finally
        {
            aborter.OnRequestEnding();
            _connections.Leave(address);
        }
    }

    private static async Task<string?> FindRefusalAsync(PageOrigin origin, ClientCredentials credentials)
    {
        if (origin.FindRefusal() is { } refusal)
            return refusal;

        return origin.IsTrusted || await credentials.TryDropAmbientCredentialsAsync().ConfigureAwait(false)
            ? null
            : $"A user's cookie counts only for the application's own pages. {origin.Remedy}";
    }

    /// <summary>Whether a page may find its room empty or stale, although this relay may join soon, or another may have it.</summary>
    private bool IsTooEarly(HttpRequest request) =>
        _shared is { IsJoining: true, IsStopping: false }
        && StartOf(request) == "room"
        && (!_shared.HasStoppedWaiting || HasOtherRelays(request) == true);

    private AdmissionChecks CreateAdmissionChecks(ClientSettings settings, OverlayListenerSettings listener)
    {
        // The relay pings its clients itself, with one timer for all of them.
        var options = new WebSocketOptions { KeepAliveInterval = Timeout.InfiniteTimeSpan };
        return new AdmissionChecks(
            AccessToken.Of(settings.ClientToken, settings.OtherTokens),
            [.. settings.AllowedOrigins.Select(origin => WebOrigin.Parse(origin) ?? origin)],
            new CallerAddress(listener.TrustedProxies),
            new WebSocketMiddleware(ConnectAsync, Options.Create(options), NullLoggerFactory.Instance));
    }

    private async Task ConnectAsync(HttpContext context)
    {
        if (!context.WebSockets.IsWebSocketRequest)
        {
            await PlainTextResponse.UpgradeRequiredAsync(context).ConfigureAwait(false);
            return;
        }

        if (OfferedCredentials.SessionSecretOf(context.Request) is { Length: < MinSessionLength or > MaxSessionLength })
        {
            await PlainTextResponse.WriteAsync(
                context,
                StatusCodes.Status400BadRequest,
                $"A session has {MinSessionLength} to {MaxSessionLength} characters.").ConfigureAwait(false);
            return;
        }

        // The relay has its own limits for slow clients.
        if (context.Features.Get<IHttpMinResponseDataRateFeature>() is { } rate)
            rate.MinDataRate = null;

        var credentials = context.Features.GetRequiredFeature<ClientCredentials>();
        var authorizer = new RoomAuthorizer(_shared, context, credentials);
        var start = StartOf(context.Request);

        // The access check may authenticate the client itself.
        var lobbyPermit = await authorizer.AuthorizeLobbyAsync().ConfigureAwait(false);
        var traits = new ClientTraits
        {
            CanBeMember = start is not null && ModuleVersionOf(context.Request) > 0,
            CanMove = IsMoving(context.Request) is not null,
            SkipsLobby = start == "room",
            Forwarding = context.Request.Query["hypertoken-forwarding"].FirstOrDefault() switch
            {
                "forward" => ForwardingRole.Forward,
                "receive" => ForwardingRole.Receive,
                _ => ForwardingRole.None,
            },
            User = authorizer.User,
            RemovableUser = _shared.Settings.AuthorizeChannel is null ? "" : credentials.User,
            ExpiresAt = credentials.ExpiresAt,
            HasOfferedToken = OfferedCredentials.TokenOf(context.Request) is not null,
            RenewsToken = credentials.IsRenewable,
            IsValidated = _shared.Settings.Validator is not null,
            LobbyPermit = lobbyPermit,
            IsVisitor = !credentials.IsAuthenticated && AccessRules.GuardsPeers(_shared.Peer, _shared.Settings),
        };

        // Browsers drop a connection if they have offered subprotocols and the server names none of them.
        var socket = await context.WebSockets.AcceptWebSocketAsync(context.WebSockets.WebSocketRequestedProtocols.FirstOrDefault())
            .ConfigureAwait(false);
        var connection = context.Features.GetRequiredFeature<ClientConnection>();
        connection.Traits = traits;
        connection.ModuleVersion = ModuleVersionOf(context.Request);
        connection.JoinsParts = context.Request.Query["hypertoken-parts"].FirstOrDefault() == "1";
        connection.SessionSecret = OfferedCredentials.SessionSecretOf(context.Request);
        connection.SharedToken = _admission.Token is null ? null : AccessToken.ReadFrom(context.Request);
        connection.HasClaims = context.Request.Query["hypertoken-claims"].FirstOrDefault() == "1";
        _relay.Tell(new RelayMessages.Connected(connection), ActorRefs.NoSender);
        var end = await ReadAsync(socket, connection, authorizer, context).ConfigureAwait(false);
        _relay.Tell(new RelayMessages.Disconnected(connection, end, CloseFramePayload.Of(socket)), ActorRefs.NoSender);

        // Give the client time to read the last frames. A relay that has stopped sends nothing more.
        if (end != ReadEnd.Lost)
            await connection.Ended.WaitAsync(FinalSendTimeout, _shared.Stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Check Ended, not the outcome of the wait: a relay that is shutting down cancels Stopped right after its last connection has
        // ended, which may cancel the wait although everything was sent.
        if (end == ReadEnd.Lost || !connection.Ended.IsCompleted)
            connection.Abort();
        else if (end == ReadEnd.ProtocolError)
            await context.Features.GetRequiredFeature<ClientStream>().DrainAsync(DrainTimeout).ConfigureAwait(false);

        // After an error, disposing the socket resets the connection, and the client could lose its close frame.
        if (end != ReadEnd.ProtocolError)
            socket.Dispose();
    }

    /// <summary>Reads where a page starts: <c>room</c> or <c>lobby</c>. Null for other clients.</summary>
    private static string? StartOf(HttpRequest request) => request.Query["hypertoken-start"].FirstOrDefault();

    /// <summary>Reads whether a page has relays left to try. Null for a client that does not say.</summary>
    private static bool? HasOtherRelays(HttpRequest request) => FlagOf(request, "hypertoken-others");

    /// <summary>Reads whether a page is still connected to a relay that has asked it to move. Null for a page that cannot.</summary>
    private static bool? IsMoving(HttpRequest request) => FlagOf(request, "hypertoken-moving");

    private static bool? FlagOf(HttpRequest request, string name) => request.Query[name].FirstOrDefault() is { } flag ? flag == "1" : null;

    /// <summary>Reads the version of <c>hypertoken.js</c> from the query string; 0 if there is none.</summary>
    internal static int ModuleVersionOf(HttpRequest request) =>
        int.TryParse(request.Query["hypertoken-client"].FirstOrDefault(), NumberStyles.None, CultureInfo.InvariantCulture, out var version)
            ? version
            : 0;

    /// <summary>
    /// Reads until the client disconnects. The connection is aborted if the relay has stopped, and closed gracefully if the web server
    /// stops.
    /// </summary>
    private async Task<ReadEnd> ReadAsync(WebSocket socket, ClientConnection connection, RoomAuthorizer authorizer, HttpContext context)
    {
        await using var abortOnStop = _shared.Stopped.Register(connection.Abort).ConfigureAwait(false);
        var timeToMove = HostStop.TimeoutOf(context) * ShareOfShutdownTimeout;
        await using var close = HostStop.TokenOf(context)
            .Register(() => _relay.Tell(new RelayMessages.WebServerStopping(connection, timeToMove), ActorRefs.NoSender))
            .ConfigureAwait(false);
        var validation = connection.Traits.IsValidated ? new ClientValidation(_shared, _relay, connection, context) : null;
        return await new ClientReader(_shared, _relay, connection, authorizer, validation).RunAsync(socket).ConfigureAwait(false);
    }

    private ClientStream WrapStream(HttpContext context, Stream stream, bool isInline, RequestAborter aborter, IPAddress address)
    {
        var socket = isInline && !context.Request.IsHttps ? context.Features.Get<IConnectionSocketFeature>()?.Socket : null;
        var connection = new ClientConnection(_shared, socket is null ? stream : new NetworkStream(socket), aborter.Abort)
        {
            Address = address,
        };
        context.Features.Set(connection);
        var wrapper = new ClientStream(stream, connection, _relay);
        context.Features.Set(wrapper);
        return wrapper;
    }

    private Task RefuseAsync(HttpContext context, RefusalReason reason, int status, string message)
    {
        _shared.Counters.Count(reason);
        return ExplainAsync(context, status, message);
    }

    /// <summary>A page cannot see why its WebSocket has failed, and asks again with a plain request. Lets it read the response.</summary>
    private static Task ExplainAsync(HttpContext context, int status, string message)
    {
        context.Response.Headers.AccessControlAllowOrigin = "*";
        return PlainTextResponse.WriteAsync(context, status, message);
    }

    /// <summary>The checks that a new client has to pass.</summary>
    private sealed record AdmissionChecks(AccessToken? Token, string[] Origins, CallerAddress Callers, WebSocketMiddleware Handshake);
}
