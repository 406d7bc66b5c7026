using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Relay.Shutdown;

/// <summary>
/// Signals open connections that their web server is about to stop. The server waits for them, by default for 30 seconds.
/// </summary>
internal static class HostStoppingToken
{
    /// <summary>Cancelled when the web server that took this request begins to stop.</summary>
    public static CancellationToken Of(HttpContext context) =>
        context.RequestServices?.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? CancellationToken.None;
}
