using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.LifeCycle;
using static HyperToken.Overlay.Durations;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// The order in which a peer stops, and how its steps share the time. It first <i>drains</i>: other peers take over what it keeps, while
/// it still works. Then it <i>stops</i>: it refuses messages, sends its last ones, and says goodbye.
/// </summary>
internal static class GracefulStop
{
    /// <summary>The longest wait for messages that make progress. The largest message takes half of it at 1 Mbit/s.</summary>
    public static readonly TimeSpan MaxSendTime = TimeSpan.FromMinutes(5);

    /// <summary>The time that the application's handlers get unless their host allows more.</summary>
    public static readonly TimeSpan DefaultDrainTime = TimeSpan.FromSeconds(3);

    public static readonly TimeSpan MaxDrainTime = TimeSpan.FromHours(1);

    /// <summary>The time after the handlers have ended, in which to save how far they have come.</summary>
    public static readonly TimeSpan SaveTime = TimeSpan.FromSeconds(1.5);

    /// <summary>
    /// Does all that takes long ahead of <see cref="Stop"/>, for a host whose time to stop is short. The application may go on
    /// publishing. The steps run side by side, and the host waits for all of them.
    /// </summary>
    /// <param name="host">Carries out the steps.</param>
    /// <param name="limit">How long the drain and the backlog may take.</param>
    public static IEnumerable<TWait> Drain<TWait>(IStopHost<TWait> host, TimeSpan limit)
    {
        yield return host.Drain(limit);

        // A time that the user has set fits into the stop itself.
        if (host.ConfiguredWait is null)
            yield return host.SendBacklog(Shorter(limit, MaxSendTime));

        yield return host.StopHandlers();
    }

    /// <summary>Stops a peer, and first drains it unless it has. The host waits for each step before it takes the next.</summary>
    /// <param name="host">Carries out the steps.</param>
    /// <param name="wait">About how long the peer waits for the acknowledgements of its last messages.</param>
    /// <param name="drainLimit">How long it may drain before that. It may use the rest for messages that make progress.</param>
    public static IEnumerable<TWait> Stop<TWait>(IStopHost<TWait> host, TimeSpan wait, TimeSpan drainLimit)
    {
        var began = host.Now;
        var draining = host.Drain(drainLimit);

        // First, because handlers may publish while they handle their last messages.
        yield return host.StopHandlers();

        if (!host.DoProtocolsStillPublish)
            host.RefuseMessages();

        yield return draining;
        if (host.ConfiguredWait - host.DrainTime is { } rest && rest < wait)
            wait = StopWait.TimeLeft(wait, used: wait - rest);

        var protocolsBegan = host.Now;
        foreach (var step in host.FinishProtocols(wait))
            yield return step;

        wait = StopWait.TimeLeft(wait, used: host.Now - protocolsBegan);
        yield return host.AnnounceStop();
        host.RefuseMessages();
        var timeLeft = drainLimit - Longer(host.DrainTime, host.Now - began);
        yield return host.StopPeer(wait, sendLimit: host.ConfiguredWait is null ? Longer(wait, Shorter(timeLeft, MaxSendTime)) : wait);
    }
}

/// <summary>Carries out the steps of a <see cref="GracefulStop"/>, for a peer and the protocols on top of it.</summary>
/// <typeparam name="TWait">The host's means of waiting for a step, such as a task.</typeparam>
internal interface IStopHost<out TWait>
{
    Instant Now { get; }

    /// <inheritdoc cref="PublishSettings.ConfiguredLeaveWait"/>
    TimeSpan? ConfiguredWait { get; }

    /// <summary>Whether a protocol needs broadcasts for its own last steps.</summary>
    bool DoProtocolsStillPublish { get; }

    /// <summary>How long the drain took, once it has ended. It may have begun before the stop.</summary>
    TimeSpan DrainTime { get; }

    /// <summary>Begins a <see cref="SuccessorSearch"/> and a <see cref="DrainWait"/>. A second call waits for the first.</summary>
    TWait Drain(TimeSpan limit);

    /// <summary>Waits while <see cref="SendWait.HasBacklog"/> holds.</summary>
    TWait SendBacklog(TimeSpan limit);

    /// <summary>Gives the application's handlers no further messages, and waits for those that run.</summary>
    TWait StopHandlers();

    /// <summary>Refuses all further messages of the application.</summary>
    void RefuseMessages();

    /// <summary>Returns the steps in which the protocols send what they have accepted, and end their sessions.</summary>
    IEnumerable<TWait> FinishProtocols(TimeSpan limit);

    /// <summary>Tells those who watch the network that this peer stops on purpose.</summary>
    TWait AnnounceStop();

    /// <summary>Runs the <see cref="StopWait"/>, and then says goodbye to the neighbours.</summary>
    TWait StopPeer(TimeSpan wait, TimeSpan sendLimit);
}
