using Akka.Actor;
using Akka.Event;
using HyperToken.Relay.Admin;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Listeners.Admin;

/// <summary>
/// Starts an <see cref="AdminServer"/> after all other hosted services and stops it before them, in any order of registration.
/// </summary>
internal sealed class HostedAdmin(IServiceProvider services, AdminSettings settings)
    : IHostedLifecycleService, IAsyncDisposable, IDisposable
{
    private AdminServer? _server;

    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        var system = services.GetRequiredService<ActorSystem>();
        var peer = HyperTokenExtension.For(system).FindPeer()
            ?? throw new InvalidOperationException($"AddHyperTokenAdmin finds no peer on {system.Name}. AddHyperToken starts one.");
        _server = await AdminServer.StartAsync(settings, peer).ConfigureAwait(false);
        Logging.GetLogger(system, typeof(AdminServer)).Info("The admin endpoint listens at {Address}", _server.Address);
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => DisposeAsync().AsTask();

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _server, null)?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>
    /// Stops the server. Needed because a service container that is disposed synchronously throws if a service is only
    /// <see cref="IAsyncDisposable"/>.
    /// </summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
}
