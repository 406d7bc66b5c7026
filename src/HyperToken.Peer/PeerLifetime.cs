using Microsoft.Extensions.Hosting;

namespace HyperToken.Online;

/// <summary>Joins before any service of a host starts, and leaves when the services that were added after the peer have stopped.</summary>
internal sealed class PeerLifetime(OnlinePeer online) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken) => online.JoinAsync(cancellationToken);

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>When the host's time is over, the actor system's shutdown ends the peer, and warns of what it has not sent.</summary>
    public async Task StopAsync(CancellationToken cancellationToken) =>
        await online.LeaveAsync().WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
