using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using HyperToken.Configuration;
using HyperToken.Overlay.Identity;
using HyperToken.Runtime;
using static HyperToken.Overlay.Durations;

namespace HyperToken.Stopping;

/// <summary>
/// A phase of <see cref="CoordinatedShutdown"/> in which peers stop. When it times out, the shutdown continues regardless.
/// </summary>
internal sealed record StopPhase(string Name)
{
    public static readonly StopPhase OfPeers = new(CoordinatedShutdown.PhaseServiceStop);

    /// <summary>The first phase after the hand-over of shards and singletons, which may publish until then.</summary>
    public static readonly StopPhase OfMembers = new(CoordinatedShutdown.PhaseClusterExitingDone);

    private const string WaitSetting = "hypertoken.publish.leave-wait";

    /// <summary>The time kept free at the end of the phase: half to send the goodbye, half to stop.</summary>
    private static readonly TimeSpan Reserve = TimeSpan.FromSeconds(2);

    private string TimeoutSetting => $"akka.coordinated-shutdown.phases.{Name}.timeout";

    /// <summary>Returns the longest time that a peer needs to stop.</summary>
    public static TimeSpan MaxStopTime(HyperTokenSettings settings) => settings.Publish.LeaveWait + Reserve;

    /// <summary>
    /// Chooses the phase for a cluster member's peer: <see cref="OfMembers"/>, unless its time-out is too short and that of
    /// <see cref="OfPeers"/> is longer.
    /// </summary>
    public static StopPhase ForMember(HyperTokenSettings settings, PeerRuntime runtime)
    {
        var shutdown = CoordinatedShutdown.Get(runtime.System);
        var needed = MaxStopTime(settings);
        if (shutdown.Timeout(OfMembers.Name) >= Shorter(needed, shutdown.Timeout(OfPeers.Name)))
            return OfMembers;

        runtime.LimitLog.WarnOf(
            nameof(StopPhase),
            $"The peer will leave before shards and singletons hand over. Set {OfMembers.TimeoutSetting} to {needed.TotalSeconds} s.");
        return OfPeers;
    }

    /// <summary>
    /// Returns the settings that make both phases long enough for <c>publish.leave-wait</c>; empty if the default time-out is enough.
    /// </summary>
    public static Config TimeoutConfigFor(Config config)
    {
        try
        {
            var needed = MaxStopTime(HyperTokenSettings.Create(config));
            var time = $"{(long)needed.TotalMilliseconds} ms";
            return needed > config.WithFallback(ConfigurationFactory.Default())
                .GetTimeSpan("akka.coordinated-shutdown.default-phase-timeout")
                ? ConfigurationFactory.ParseString($"{OfPeers.TimeoutSetting} = {time}\n{OfMembers.TimeoutSetting} = {time}")
                : Config.Empty;
        }
        catch (HyperTokenConfigurationException)
        {
            // The application may still add settings. If the configuration stays invalid, starting the peer reports the error.
            return Config.Empty;
        }
    }

    /// <summary>Stops a peer within the time of this phase. Returns false if that is nearly over, and the peer still runs.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="settings">Its settings.</param>
    /// <param name="runtime">Its actor system and its clock.</param>
    /// <param name="stop">Stops it, with the given wait for its last acknowledgements.</param>
    public async Task<bool> TryRunAsync(PeerId peer, HyperTokenSettings settings, PeerRuntime runtime, Func<TimeSpan, Task> stop)
    {
        var system = runtime.System;
        var clock = runtime.Clock;
        var log = Logging.GetLogger(system, typeof(StopPhase));
        var phaseTimeout = CoordinatedShutdown.Get(system).Timeout(Name);
        var reserve = Shorter(Reserve, phaseTimeout / 2);
        var wanted = settings.Publish.LeaveWait;
        var wait = Shorter(wanted, phaseTimeout - reserve);
        var began = clock.Now;
        var hasStopped = true;
        try
        {
            await stop(wait).WaitAsync(phaseTimeout - (reserve / 2)).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            log.Info("Peer {Peer} stops although some neighbours have not answered; they may lack its last messages", peer.ShortId);
            hasStopped = false;
        }

        if (wait < wanted && clock.Now - began >= wait)
        {
            log.Warning(
                "Peer {Peer} could not wait as long as {Wait} says. Set {Timeout} to {Needed} s",
                peer.ShortId,
                WaitSetting,
                TimeoutSetting,
                (wanted + Reserve).TotalSeconds);
        }

        return hasStopped;
    }
}
