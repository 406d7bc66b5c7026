using System.Diagnostics;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Listeners;

/// <summary>Serves the liveness probe <c>/health</c> and the readiness probe <c>/ready</c> for a relay or a peer.</summary>
internal sealed class HealthProbes
{
    private readonly string _name;
    private readonly long _started = Stopwatch.GetTimestamp();

    /// <param name="name">"relay" or "peer".</param>
    public HealthProbes(string name) => _name = name;

    /// <summary>How many seconds ago the server started.</summary>
    public long Uptime => (long)Stopwatch.GetElapsedTime(_started).TotalSeconds;

    /// <summary>Whether a request asks for one of the probes. A request with a query string does not match.</summary>
    public static bool Matches(HttpContext context) =>
        (context.Request.Path + context.Request.QueryString.ToString()) is "/health" or "/health/" or "/ready" or "/ready/";

    public static bool AsksForReadiness(HttpContext context) => context.Request.Path.StartsWithSegments("/ready", StringComparison.Ordinal);

    /// <param name="context">The request.</param>
    /// <param name="peer">The peer; null until everything has started.</param>
    /// <param name="stopped">Cancelled when the relay or the peer has stopped.</param>
    /// <param name="createHealthBody">Creates the body of a successful <c>/health</c> response.</param>
    public Task HandleAsync(HttpContext context, HyperTokenPeer? peer, CancellationToken stopped, Func<object> createHealthBody)
    {
        if (peer is null)
            return RefuseAsync(context, $"The {_name} is starting.");
        if (stopped.IsCancellationRequested)
            return RefuseAsStoppedAsync(context);
        if (!AsksForReadiness(context))
            return WriteAsync(context, createHealthBody());

        return peer.LifeCycle.Probe() switch
        {
            { Obstacle: { } obstacle } => RefuseAsync(context, obstacle.Describe(_name)),
            { Warning: { } warning } => WriteAsync(context, new { ready = true, warning }),
            _ => WriteAsync(context, new { ready = true }),
        };
    }

    public Task RefuseAsStoppedAsync(HttpContext context) => RefuseAsync(context, $"The {_name} has stopped.");

    private static Task RefuseAsync(HttpContext context, string reason) =>
        PlainTextResponse.WriteAsync(context, StatusCodes.Status503ServiceUnavailable, reason);

    private static Task WriteAsync(HttpContext context, object body) =>
        context.Response.WriteAsJsonAsync(body, options: null, "application/json");
}
