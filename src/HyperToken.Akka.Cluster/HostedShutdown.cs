using System.Runtime.InteropServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Hosting;
using HyperToken.Common;
using HyperToken.Stopping;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace HyperToken.Clustering;

/// <summary>
/// Lets the host decide when the actor system stops: after the web server and the hosted services that use it. By default Akka.NET handles
/// SIGTERM itself, and stops the peer while requests still come in.
/// </summary>
internal static class HostedShutdown
{
    private const string Hook = "akka.coordinated-shutdown.run-by-clr-shutdown-hook";

    private static readonly DrainPhase.HostSetup DrainSetup = new(ShutdownTimeoutOf);

    /// <summary>Adds the settings for a shutdown that the host controls. The application's own settings take precedence.</summary>
    public static AkkaConfigurationBuilder WithHostedShutdown(this AkkaConfigurationBuilder akka)
    {
        var config = akka.Configuration.GetOrElse(Config.Empty);
        akka.AddHocon(StopPhase.TimeoutConfigFor(config), HoconAddMode.Append);
        akka.AddHocon(DrainPhase.ConfigFor(config), HoconAddMode.Prepend).AddSetup(DrainSetup);
        return config.HasPath(Hook)
            ? akka
            : akka.AddHocon($"{Hook} = off", HoconAddMode.Append).AddStartup((system, _) => HandleHangUpAndExit(system));
    }

    /// <summary>Returns the lifetime of the host that has started an actor system; null if there is no host.</summary>
    public static IHostApplicationLifetime? HostOf(ActorSystem system) => ServicesOf(system)?.GetService<IHostApplicationLifetime>();

    private static IDependencyResolver? ServicesOf(ActorSystem system) =>
        system.Settings.Setup.Get<DependencyResolverSetup>().GetOrElse(null!)?.DependencyResolver;

    /// <summary>
    /// Reads <c>HostOptions.ShutdownTimeout</c> by name. Akka.Hosting depends only on the host's abstractions, and a reference to the host
    /// itself would add its configuration and logging providers to every application.
    /// </summary>
    private static TimeSpan? ShutdownTimeoutOf(ActorSystem system) =>
        HostOf(system) is not null
        && Type.GetType("Microsoft.Extensions.Hosting.HostOptions, Microsoft.Extensions.Hosting") is { } type
        && ServicesOf(system)!.GetService(typeof(IOptions<>).MakeGenericType(type)) is IOptions<object> options
            ? type.GetProperty("ShutdownTimeout")?.GetValue(options.Value) as TimeSpan?
            : null;

    /// <summary>
    /// Shuts down gracefully on SIGHUP and <see cref="Environment.Exit"/>, as the disabled Akka.NET hook would. The host handles neither.
    /// </summary>
    private static void HandleHangUpAndExit(ActorSystem system)
    {
        var host = HostOf(system);
        var shutdown = CoordinatedShutdown.Get(system);
        var hangUp = host is null ? null : new TerminationSignal(PosixSignal.SIGHUP, signal =>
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
