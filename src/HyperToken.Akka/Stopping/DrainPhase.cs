using System.Text.Json;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using HyperToken.Configuration;
using HyperToken.Messaging.Log;

namespace HyperToken.Shutdown;

/// <summary>
/// The phase of <see cref="CoordinatedShutdown"/> that waits for running handlers, for a backlog of broadcasts, and for the hand-over of
/// what the node keeps for others. A host adds one for this alone: the phases are fixed before the host's time-out can be read, and a
/// longer phase of Akka.NET would also lift the limit on the application's own tasks.
/// </summary>
internal static class DrainPhase
{
    public static readonly TimeSpan MaxDrainTimeout = TimeSpan.FromHours(1);

    private const string OwnName = "hypertoken-drain";
    private const string Phases = "akka.coordinated-shutdown.phases";
    private const string BeforeServiceStop = $"{Phases}.{CoordinatedShutdown.PhaseServiceStop}.depends-on";

    /// <summary>The part of the host's time that is kept free to save the cursors and to leave the cluster.</summary>
    private static readonly TimeSpan Reserve = TimeSpan.FromSeconds(5);

    private static readonly LogSettings Defaults = new();

    /// <summary>The part of the phase that is kept free to save the cursors.</summary>
    private static readonly TimeSpan SaveTime = Defaults.StopTimeout - Defaults.DrainTimeout;

    /// <summary>Returns the settings that add the phase. They have to override <paramref name="config"/>, whose phases they keep.</summary>
    public static Config ConfigFor(Config config)
    {
        var earlier = config.WithFallback(ConfigurationFactory.Default()).GetStringList(BeforeServiceStop);
        return earlier.Contains(OwnName) ? Config.Empty : ConfigurationFactory.ParseString($"""
            {Phases}.{OwnName}.depends-on = [{CoordinatedShutdown.PhaseServiceRequestsDone}]
            {Phases}.{OwnName}.timeout = {(long)(MaxDrainTimeout + Reserve).TotalSeconds} s
            {BeforeServiceStop} = {JsonSerializer.Serialize(earlier.Prepend(OwnName))}
            """);
    }

    public static string NameIn(ActorSystem system) =>
        system.Settings.Config.GetStringList(BeforeServiceStop).Contains(OwnName) ? OwnName : CoordinatedShutdown.PhaseServiceRequestsDone;

    /// <summary>Returns a peer's time to drain. It has to fit into the phase, or the peer would have no time left to leave.</summary>
    public static TimeSpan DrainTimeoutFor(HyperTokenSettings settings, ActorSystem system, LimitLog log)
    {
        var wanted = settings.Log.WantedDrainTimeout ?? AllowedByHost(settings, system) ?? Defaults.DrainTimeout;
        var allowed = AllowedByPhase(system);
        if (wanted <= allowed)
            return wanted;

        log.WarnOf(
            nameof(DrainPhase),
            $"Handlers get only {SettingsReader.Describe(allowed)} to finish, less than hypertoken.log.drain-timeout. "
            + $"Set {Phases}.{NameIn(system)}.timeout to {Math.Ceiling((wanted + SaveTime).TotalSeconds)} s.");
        return allowed;
    }

    /// <summary>Returns how long a peer that stops now may hand over. Without a host, only a lack of progress ends that earlier.</summary>
    public static TimeSpan HandOverLimitOf(HyperTokenPeer peer)
    {
        var system = peer.Extension.System;
        var wanted = peer.Settings.Publish.ConfiguredLeaveWait ?? AllowedByHost(peer.Settings, system) ?? MaxDrainTimeout;
        var allowed = CoordinatedShutdown.Get(system).ShutdownReason is null ? MaxDrainTimeout : AllowedByPhase(system);
        return wanted < allowed ? wanted : allowed;
    }

    public static Task DrainAsync(HyperTokenPeer peer) => peer.LeavesAtShutdown
        ? Task.WhenAll(peer.HandOverBeforeStopAsync(), peer.SendBacklogAsync(HandOverLimitOf(peer)), StopSubscriptionsAsync(peer))
        : StopSubscriptionsAsync(peer);

    /// <summary>A node that its cluster has expelled waits briefly, because others redo its work.</summary>
    private static async Task StopSubscriptionsAsync(HyperTokenPeer peer)
    {
        var stopping = peer.StopSubscriptionsAsync();
        await stopping.WaitAsync(Defaults.StopTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (peer.ExpulsionReason is null || stopping.IsCompleted)
            await stopping.ConfigureAwait(false);
    }

    /// <summary>Returns null if there is no host.</summary>
    private static TimeSpan? AllowedByHost(HyperTokenSettings settings, ActorSystem system) =>
        system.Settings.Setup.Get<HostSetup>().GetOrElse(null!)?.ShutdownTimeoutOf(system) is not { } timeout ? null
        : timeout == Timeout.InfiniteTimeSpan ? MaxDrainTimeout
        : Clamp(timeout - LeavePhase.MaxLeaveDuration(settings) - Reserve);

    private static TimeSpan AllowedByPhase(ActorSystem system) => Clamp(CoordinatedShutdown.Get(system).Timeout(NameIn(system)) - SaveTime);

    private static TimeSpan Clamp(TimeSpan time) => new(Math.Clamp(time.Ticks, Defaults.DrainTimeout.Ticks, MaxDrainTimeout.Ticks));

    /// <summary>Tells how long the host of an actor system allows for its whole shutdown; null if there is no host.</summary>
    internal sealed class HostSetup(Func<ActorSystem, TimeSpan?> read) : Setup
    {
        public TimeSpan? ShutdownTimeoutOf(ActorSystem system) => read(system);
    }
}
