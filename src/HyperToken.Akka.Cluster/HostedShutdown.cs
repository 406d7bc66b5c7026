using System.Runtime.InteropServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Hosting;
using Microsoft.Extensions.Hosting;

namespace HyperToken.Clustering;

/// <summary>
/// Lets the host decide when the actor system stops: after the web server and the hosted services that use it. By default Akka.NET handles
/// SIGTERM itself, and stops the peer while requests still come in.
/// </summary>
internal static class HostedShutdown
{
    private const string Hook = "akka.coordinated-shutdown.run-by-clr-shutdown-hook";

    /// <summary>Adds the settings for a shutdown that the host controls. The application's own settings take precedence.</summary>
    public static AkkaConfigurationBuilder WithHostedShutdown(this AkkaConfigurationBuilder akka)
    {
        var config = akka.Configuration.GetOrElse(Config.Empty);
        akka.AddHocon(LeavePhase.TimeoutConfigFor(config), HoconAddMode.Append);
        return config.HasPath(Hook)
            ? akka
            : akka.AddHocon($"{Hook} = off", HoconAddMode.Append).AddStartup((system, _) => HandleHangUpAndExit(system));
    }

    /// <summary>Returns the lifetime of the host that has started an actor system; null if there is no host.</summary>
    public static IHostApplicationLifetime? HostOf(ActorSystem system) =>
        system.Settings.Setup.Get<DependencyResolverSetup>() is { HasValue: true } setup
            ? setup.Value.DependencyResolver.GetService<IHostApplicationLifetime>()
            : null;

    /// <summary>
    /// Shuts down gracefully on SIGHUP and <see cref="Environment.Exit"/>, as the disabled Akka.NET hook would. The host handles neither.
    /// </summary>
    private static void HandleHangUpAndExit(ActorSystem system)
    {
        var (host, shutdown) = (HostOf(system), CoordinatedShutdown.Get(system));
        var hangUp = host is null ? null : PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
        {
            signal.Cancel = true;
            host.StopApplication();
        });
        AppDomain.CurrentDomain.ProcessExit += ShutDown;
        system.RegisterOnTermination(() =>
        {
            hangUp?.Dispose();
            AppDomain.CurrentDomain.ProcessExit -= ShutDown;
        });

        // The process ends when this returns, so it has to block.
        void ShutDown(object? sender, EventArgs exit) =>
            Task.WaitAny([shutdown.Run(CoordinatedShutdown.ClrExitReason.Instance)], shutdown.TotalTimeout);
    }
}
