using System.Text;
using Akka.Actor;
using HyperToken.Inspection;
using HyperToken.Listeners.Admin;
using HyperToken.Metrics;
using HyperToken.Operations;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HyperToken.Relay.Admin;

/// <summary>
/// Answers queries about a process over HTTP. <c>GET /admin</c> lists the queries; <c>/admin/NAME</c> and <c>/admin/NAME/ARGUMENT</c>
/// answer one in JSON, and errors look like <c>{"error": "…"}</c>. <c>/metrics</c> is for Prometheus. Serve it with an
/// <see cref="AdminServer"/>, or map it into a web application with <see cref="AdminEndpointExtensions.MapHyperTokenAdmin"/>.
/// </summary>
public sealed class AdminEndpoint : IDisposable
{
    private const string RuntimeMeter = "System.Runtime";

    private readonly Dictionary<string, IInspectionQuery> _queries;
    private readonly AdminSettings _settings;
    private readonly AdminLimits _limits;
    private readonly PeerMetrics? _peer;
    private readonly MetricsCollector _metrics;
    private readonly LocalToken _localToken = new();
    private volatile AdminGate _gate;

    /// <summary>
    /// Creates an endpoint for these queries, and for all metrics of the meter <see cref="PeerMetrics.MeterName"/> in this process.
    /// </summary>
    /// <param name="settings">The access rules and rate limits.</param>
    /// <param name="queries">The queries.</param>
    /// <param name="peer">Measures a peer, so that every request sees its latest figures. The endpoint disposes it.</param>
    /// <exception cref="AdminSettingsException">The settings are not allowed.</exception>
    /// <exception cref="ArgumentException">Two queries have the same name.</exception>
    public AdminEndpoint(AdminSettings settings, IEnumerable<IInspectionQuery> queries, PeerMetrics? peer = null)
    {
        ArgumentNullException.ThrowIfNull(settings);
        settings.Check();
        _settings = settings;

        // An application's query takes precedence over one of these that has its name.
        var byIsReplaceable = queries.ToLookup(
            query => query is LogQuery or TopicsQuery or SubscriptionsQuery or LifeCycleQuery or BansQuery or ClaimsQuery or ChannelsQuery);
        _queries = byIsReplaceable[false].ToDictionary(query => query.Name);
        foreach (var replaceable in byIsReplaceable[true])
            _queries.TryAdd(replaceable.Name, replaceable);

        // Applications make an endpoint read-only by leaving out the query for subscriptions.
        var allowsChanges = byIsReplaceable[true].Any(query => query is SubscriptionsQuery);
        if (allowsChanges && _queries.GetValueOrDefault(LifeCycleQuery.QueryName) is LifeCycleQuery lifeCycle)
            _queries.TryAdd(DrainCommand.CommandName, new DrainCommand(lifeCycle));
        if (allowsChanges && byIsReplaceable[true].OfType<BansQuery>().FirstOrDefault() is { } bans)
            _queries.TryAdd(BanCommand.CommandName, new BanCommand(new BanEditor(bans.Peer)));
        if (allowsChanges && byIsReplaceable[true].OfType<ClaimsQuery>().FirstOrDefault() is { } claims)
        {
            _queries.TryAdd(AuthorCommand.DeleteName, new AuthorCommand(claims.Peer, deletes: true));
            _queries.TryAdd(AuthorCommand.AllowName, new AuthorCommand(claims.Peer, deletes: false));
        }

        if (_queries.Values.OfType<NetworkQuery>().FirstOrDefault() is { } network)
            _queries.TryAdd(TraceQuery.QueryName, new TraceQuery(network));

        _peer = peer;
        _metrics = new MetricsCollector(settings.ShowsRuntime ? [PeerMetrics.MeterName, RuntimeMeter] : [PeerMetrics.MeterName]);
        _gate = new AdminGate(settings);
        _limits = new AdminLimits(settings);
    }

    /// <summary>Logs a warning. By default, the web application's logger does.</summary>
    internal Action<string>? Warn { private get; init; }

    private IEnumerable<IInspectionQuery> ReadOnlyQueries => _queries.Values.Where(query => query is not IAdminCommand);

    /// <summary>Stops measuring. Remove the endpoint from its server first.</summary>
    public void Dispose()
    {
        WithdrawToken();
        _peer?.Dispose();
        _metrics.Dispose();
        _limits.Dispose();
    }

    /// <summary>Replaces the accepted tokens.</summary>
    internal void Reload(AdminSettings settings) => _gate = new AdminGate(settings);

    /// <inheritdoc cref="LocalToken.Dispose"/>
    internal void WithdrawToken() => _localToken.Dispose();

    internal void Map(IEndpointRouteBuilder routes)
    {
        routes.Map("/metrics", http => AnswerAsync(http, MeasureAsync));
        routes.Map("/admin", http => AnswerAsync(http, ListAsync));
        routes.Map("/admin/view", http => ShowAsync(http, AdminPage.Document));
        foreach (var file in AdminPage.Files)
            routes.Map($"/admin/view/{file}", http => ShowAsync(http, file));

        routes.Map("/admin/{query}/{argument?}", http => AnswerAsync(http, QueryAsync));
        if (_settings.Token is null)
            OfferTokenWhileListening(routes.ServiceProvider);
    }

    private void OfferTokenWhileListening(IServiceProvider services)
    {
        var logger = services.GetRequiredService<ILogger<AdminEndpoint>>();
        var warn = Warn ?? (text => logger.LogWarning("{Warning}", text));
        var lifetime = services.GetRequiredService<IHostApplicationLifetime>();
        lifetime.ApplicationStarted.Register(() =>
            _localToken.Offer(services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()?.Addresses ?? [], warn));
        lifetime.ApplicationStopping.Register(WithdrawToken);
    }

    /// <summary>
    /// Sends a file of the network's page. It needs no token, because it holds no data: it prompts for the token for its queries.
    /// </summary>
    private Task ShowAsync(HttpContext http, string file) =>
        SendAsync(http, _gate.CheckOrigin(http) is { } refusal ? AdminResponse.Of(refusal) : AdminPage.Read(file));

    internal Task HandleUnknownPathAsync(HttpContext http) =>
        AnswerAsync(
            http, _ => throw new AdminException(StatusCodes.Status404NotFound, "there is nothing here; /admin lists what can be asked"));

    private async Task AnswerAsync(HttpContext http, Func<HttpContext, Task<AdminResponse>> answer) =>
        await SendAsync(http, await AnswerOrRefuseAsync(http, answer).ConfigureAwait(false)).ConfigureAwait(false);

    private static async Task SendAsync(HttpContext http, AdminResponse given)
    {
        var response = http.Response;
        response.StatusCode = given.Status;
        response.ContentType = given.ContentType;
        response.ContentLength = given.Content.Length;
        response.Headers.CacheControl = "no-store";
        response.Headers.XContentTypeOptions = "nosniff";
        foreach (var (name, value) in given.Headers)
            response.Headers[name] = value;

        await response.Body.WriteAsync(given.Content, http.RequestAborted).ConfigureAwait(false);
    }

    private async Task<AdminResponse> AnswerOrRefuseAsync(HttpContext http, Func<HttpContext, Task<AdminResponse>> answer)
    {
        try
        {
            if (_gate.Authorize(http) is { } refusal)
                return AdminResponse.Of(refusal);

            var method = IsChange(http) ? HttpMethods.Post : HttpMethods.Get;
            if (!HttpMethods.Equals(http.Request.Method, method))
            {
                http.Response.Headers.Allow = method;
                throw new AdminException(StatusCodes.Status405MethodNotAllowed, $"only {method} is answered");
            }

            if (NeedsToken(http) && !HasToken(http))
                throw new AdminException(
                    StatusCodes.Status401Unauthorized, $"{AdminGate.TokenRequired}; 'hypertoken admin-token' prints it");

            using var lease = _limits.Enter();
            if (!lease.IsAcquired)
                throw new AdminException(
                    StatusCodes.Status503ServiceUnavailable, $"{_settings.MaxRequests} requests are being answered already");

            return await answer(http).WaitAsync(_settings.AnswerTimeout, http.RequestAborted).ConfigureAwait(false);
        }
        catch (AdminException refused)
        {
            return AdminResponse.Of(new AdminRefusal(refused.Status, refused.Message));
        }
        catch (InspectionException wrong)
        {
            return AdminResponse.Of(new AdminRefusal(StatusCodes.Status400BadRequest, wrong.Message));
        }
        catch (PeerUnavailableException stopped)
        {
            return AdminResponse.Of(new AdminRefusal(StatusCodes.Status503ServiceUnavailable, stopped.Message));
        }
        catch (Exception late) when (late is TimeoutException or AskTimeoutException)
        {
            return AdminResponse.Of(new AdminRefusal(StatusCodes.Status504GatewayTimeout, "the peer did not answer in time"));
        }
        catch (Exception failed) when (failed is not OperationCanceledException)
        {
            return AdminResponse.Of(new AdminRefusal(StatusCodes.Status500InternalServerError, $"the answer failed: {failed.Message}"));
        }
    }

    private Task<AdminResponse> ListAsync(HttpContext http) => Task.FromResult(AdminResponse.Of(new QueryList(
        [.. ReadOnlyQueries.Select(query => new QueryLine(query.Name, query.Argument, query.Does))])));

    private async Task<AdminResponse> QueryAsync(HttpContext http)
    {
        var name = NameIn(http);
        if (!_queries.TryGetValue(name, out var query))
        {
            throw new AdminException(
                StatusCodes.Status404NotFound, $"'{name}' is not a query; available: {string.Join(", ", ReadOnlyQueries.Select(UsageOf))}");
        }

        var isWithinRateLimit = _limits.TryTakeToken(query);
        if (!isWithinRateLimit)
            throw new AdminException(
                StatusCodes.Status429TooManyRequests,
                $"'{name}' was refused: queries that ask other peers share a limit of {_settings.LookupsPerSecond} a second");

        if (query is IQueryWithPayload drawing && !HasToken(http))
            return AdminResponse.Of(drawing.AnswerWithoutPayload());

        var answer = query is SubscriptionsQuery subscriptions && SubscriptionVerb.Find(ArgumentIn(http)) is { } verb
            ? subscriptions.RunAsync(SubscriptionCommand.Of(verb, key => http.Request.Query[key].ToString()), http.RequestAborted)
            : query is IAdminCommand command ? command.RunAsync(http.Request.Query, http.RequestAborted)
            : query is ITraceQuery trace && ArgumentIn(http) == ITraceQuery.ChannelArgument
                ? trace.TraceChannelAsync(http.Request.Query[ITraceQuery.NameParameter].ToString(), http.RequestAborted)
            : query.AnswerAsync(ArgumentIn(http), http.RequestAborted);
        return AdminResponse.Of(await answer.ConfigureAwait(false), HasToken(http) ? null : ViewFormat.PublicJson);
    }

    private bool IsChange(HttpContext http) => _queries.GetValueOrDefault(NameIn(http)) switch
    {
        SubscriptionsQuery => SubscriptionVerb.Find(ArgumentIn(http)) is { IsChange: true },
        var query => query is IAdminCommand,
    };

    /// <summary>Whether a request changes something, joins a channel, or shows payloads or the codes of rooms.</summary>
    private bool NeedsToken(HttpContext http) => IsChange(http) || _queries.GetValueOrDefault(NameIn(http)) switch
    {
        SubscriptionsQuery => SubscriptionVerb.Find(ArgumentIn(http)) is { ShowsMessages: true },
        ITraceQuery => ArgumentIn(http) == ITraceQuery.ChannelArgument,
        IQueryWithPrivateDetails => ArgumentIn(http).Length > 0,
        _ => false,
    };

    private bool HasToken(HttpContext http) => _gate.HasConfiguredToken(http) || _localToken.IsInHeaderOf(http.Request);

    private async Task<AdminResponse> MeasureAsync(HttpContext http)
    {
        if (_peer is not null)
            await _peer.RefreshAsync().ConfigureAwait(false);

        var text = new StringBuilder();
        PrometheusText.Write(text, _metrics.Collect());
        return AdminResponse.Of(PrometheusText.ContentType, Encoding.UTF8.GetBytes(text.ToString()));
    }

    private static string NameIn(HttpContext http) => http.GetRouteValue("query") as string ?? "";

    private static string ArgumentIn(HttpContext http) => (http.GetRouteValue("argument") as string ?? "").Trim();

    private static string UsageOf(IInspectionQuery query) => query.Argument is null ? query.Name : $"{query.Name} {query.Argument}";

    private sealed record QueryList(IReadOnlyList<QueryLine> Queries);

    private sealed record QueryLine(string Name, string? Argument, string Does);
}
