using Akka;
using Akka.Actor;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace HyperToken.Listeners.Shutdown;

/// <summary>
/// Lets a web application finish its requests before its peers leave. Akka.NET handles SIGTERM before the host does, and middleware is
/// configured too late to disable that. So the actor system's shutdown stops the web server, and waits for it.
/// </summary>
internal static class RequestDrain
{
    /// <summary>Registers the shutdown task once the application has started.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="system">The actor system; null to resolve it from the services.</param>
    public static void Register(IServiceProvider services, ActorSystem? system)
    {
        if (services.GetService<IHostApplicationLifetime>() is not { } host)
            return;

        RunningRequests.StartCounting(services, host);
        host.ApplicationStarted.Register(() =>
        {
            system ??= services.GetService<ActorSystem>();
            if (system is null || !system.Settings.Config.GetBoolean("akka.coordinated-shutdown.run-by-clr-shutdown-hook"))
                return;

            var shutdown = CoordinatedShutdown.Get(system);
            shutdown.AddTask(CoordinatedShutdown.PhaseServiceRequestsDone, "hypertoken-drain-requests", async () =>
            {
                // An application that stops only its actor system keeps its web server.
                if (shutdown.ShutdownReason is CoordinatedShutdown.ClrExitReason && !host.ApplicationStopped.IsCancellationRequested)
                    await Task.Run(() => DrainAsync(services, host)).ConfigureAwait(false);

                return Done.Instance;
            });
        });
    }

    private static async Task DrainAsync(IServiceProvider services, IHostApplicationLifetime host)
    {
        var server = services.GetRequiredService<IServer>();
        using var timeout = new CancellationTokenSource(services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout);
        host.StopApplication();

        // The host stops the server too. Both calls complete when the last request has finished.
        await server.StopAsync(timeout.Token).ConfigureAwait(false);
    }
}
