using System.Text.Json;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using HyperToken.Common;
using HyperToken.Configuration;
using static HyperToken.Overlay.Peer.GracefulStop;

namespace HyperToken.Stopping;

/// <summary>
/// The phase of <see cref="CoordinatedShutdown"/> that waits for running handlers, for a backlog of broadcasts, and for the hand-over of
/// what the node keeps for others. A host adds one for this alone: the phases are fixed before the host's time-out can be read, and a
/// longer phase of Akka.NET would also lift the limit on the application's own tasks.
/// </summary>
internal static class DrainPhase
{
    private const string OwnName = "hypertoken-drain";
    private const string Phases = "akka.coordinated-shutdown.phases";
    private const string BeforeServiceStop = $"{Phases}.{CoordinatedShutdown.PhaseServiceStop}.depends-on";

    /// <summary>The part of the host's time that is kept free to save how far the handlers have come, and to leave the cluster.</summary>
    private static readonly TimeSpan Reserve = TimeSpan.FromSeconds(5);

    /// <summary>Returns the settings that add the phase. They have to override <paramref name="config"/>, whose phases they keep.</summary>
    public static Config ConfigFor(Config config)
    {
        var earlier = config.WithFallback(ConfigurationFactory.Default()).GetStringList(BeforeServiceStop);
        return earlier.Contains(OwnName) ? Config.Empty : ConfigurationFactory.ParseString($"""
            {Phases}.{OwnName}.depends-on = [{CoordinatedShutdown.PhaseServiceRequestsDone}]
            {Phases}.{OwnName}.timeout = {(long)(MaxDrainTime + Reserve).TotalSeconds} s
            {BeforeServiceStop} = {JsonSerializer.Serialize(earlier.Prepend(OwnName))}
            """);
    }

    public static string NameIn(ActorSystem system) =>
        system.Settings.Config.GetStringList(BeforeServiceStop).Contains(OwnName) ? OwnName : CoordinatedShutdown.PhaseServiceRequestsDone;

    /// <summary>
    /// Returns the time for a peer's handlers. It has to fit into the phase, or the peer would have no time left to stop.
    /// </summary>
    public static TimeSpan HandlerTimeFor(TimeSpan? configured, HyperTokenSettings settings, ActorSystem system, LimitLog log)
    {
        var wanted = configured ?? AllowedByHost(settings, system) ?? DefaultDrainTime;
        var allowed = AllowedByPhase(system);
        if (wanted <= allowed)
            return wanted;

        log.WarnOf(
            nameof(DrainPhase),
            $"Handlers get only {SettingsReader.Describe(allowed)} to finish, less than hypertoken.log.drain-timeout. "
            + $"Set {Phases}.{NameIn(system)}.timeout to {Math.Ceiling((wanted + SaveTime).TotalSeconds)} s.");
        return allowed;
    }

    /// <summary>Returns how long a peer that stops now may drain. Without a host, only a lack of progress ends that earlier.</summary>
    public static TimeSpan LimitFor(HyperTokenSettings settings, ActorSystem system)
    {
        var wanted = settings.Publish.ConfiguredLeaveWait ?? AllowedByHost(settings, system) ?? MaxDrainTime;
        var allowed = CoordinatedShutdown.Get(system).ShutdownReason is null ? MaxDrainTime : AllowedByPhase(system);
        return wanted < allowed ? wanted : allowed;
    }

    /// <summary>Returns null if there is no host.</summary>
    private static TimeSpan? AllowedByHost(HyperTokenSettings settings, ActorSystem system) =>
        system.Settings.Setup.Get<HostSetup>().GetOrElse(null!)?.ShutdownTimeoutOf(system) is not { } timeout ? null
        : timeout == Timeout.InfiniteTimeSpan ? MaxDrainTime
        : Clamp(timeout - StopPhase.MaxStopTime(settings) - Reserve);

    private static TimeSpan AllowedByPhase(ActorSystem system) => Clamp(CoordinatedShutdown.Get(system).Timeout(NameIn(system)) - SaveTime);

    private static TimeSpan Clamp(TimeSpan time) => new(Math.Clamp(time.Ticks, DefaultDrainTime.Ticks, MaxDrainTime.Ticks));

    /// <summary>Tells how long the host of an actor system allows for its whole shutdown; null if there is no host.</summary>
    internal sealed class HostSetup(Func<ActorSystem, TimeSpan?> read) : Setup
    {
        public TimeSpan? ShutdownTimeoutOf(ActorSystem system) => read(system);
    }
}
