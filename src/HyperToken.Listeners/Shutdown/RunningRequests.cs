using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace HyperToken.Listeners.Shutdown;

/// <summary>
/// Counts a web application's active requests, so that links to peers stay open while the last requests publish. It reads ASP.NET Core's
/// metrics, because a route sees only its own requests, and middleware misses those that earlier middleware answers.
/// </summary>
internal sealed class RunningRequests
{
    /// <summary>The share of the host's shutdown time-out spent waiting for requests. The rest is for closing the links.</summary>
    private const double ShareOfTimeout = 0.9;

    private static readonly ConditionalWeakTable<IHostApplicationLifetime, RunningRequests> OfHost = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _count;
    private volatile bool _isStopping;

    /// <summary>Begins to count, once for each application. Call it before the application starts.</summary>
    public static void StartCounting(IServiceProvider services, IHostApplicationLifetime host)
    {
        var requests = new RunningRequests();
        if (services.GetService<IMeterFactory>() is not { } meters || !OfHost.TryAdd(host, requests))
            return;

        var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "http.server.active_requests" && instrument.Meter.Scope == meters)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.MeasurementsCompleted = (_, _) => listener.Dispose();
        listener.SetMeasurementEventCallback<long>((_, change, _, _) => requests.Add(change));
        listener.Start();
    }

    /// <summary>Waits until the only active requests of a stopping application are those waiting in this method.</summary>
    /// <param name="context">The request that holds a link.</param>
    /// <param name="linkEnded">Ends the wait early.</param>
    public static async Task WaitForOthersAsync(HttpContext context, Task linkEnded)
    {
        if (context.RequestServices?.GetService<IHostApplicationLifetime>() is not { } host || !OfHost.TryGetValue(host, out var requests))
            return;

        var timeout = context.RequestServices.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        using var deadline = new CancellationTokenSource(timeout == Timeout.InfiniteTimeSpan ? timeout : timeout * ShareOfTimeout);
        var endedOrTimedOut = linkEnded.WaitAsync(deadline.Token);

        // Kestrel takes new requests until it asks its connections to close.
        if (context.Features.Get<IConnectionLifetimeNotificationFeature>() is { } connection)
            await endedOrTimedOut.WaitAsync(connection.ConnectionClosedRequested).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (endedOrTimedOut.IsCompleted)
            return;

        // Leave this request out of the count while it waits.
        requests._isStopping = true;
        requests.Add(-1);
        await Task.WhenAny(requests._ended.Task, endedOrTimedOut).ConfigureAwait(false);
        requests.Add(1);
    }

    private void Add(long change)
    {
        if (Interlocked.Add(ref _count, change) <= 0 && _isStopping)
            _ended.TrySetResult();
    }
}
