using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace HyperToken.Listeners.Shutdown;

/// <summary>
/// Signals open connections that their web server is about to stop. The server waits for them, by default for 30 seconds.
/// </summary>
internal static class HostStop
{
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromHours(1);

    /// <summary>Cancelled when the web server that took this request begins to stop.</summary>
    public static CancellationToken TokenOf(HttpContext context) =>
        context.RequestServices?.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? CancellationToken.None;

    /// <summary>Returns the time that the host of this request allows for its whole shutdown, but at most an hour.</summary>
    public static TimeSpan TimeoutOf(HttpContext context)
    {
        var timeout = (context.RequestServices?.GetService<IOptions<HostOptions>>()?.Value ?? new HostOptions()).ShutdownTimeout;
        return timeout == Timeout.InfiniteTimeSpan || timeout > MaxTimeout ? MaxTimeout : timeout;
    }
}
