using Microsoft.Extensions.Hosting;

namespace HyperToken.Listeners.Shutdown;

/// <summary>Keeps a web server from reacting to SIGTERM and SIGINT, which are for the process to handle.</summary>
internal sealed class NoLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
