using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Peers;

namespace HyperToken.LifeCycle;

/// <summary>Drains a peer, for an operator or because it stops, and waits for the hand-over. Any thread may call it.</summary>
internal sealed class PeerDrain(HyperTokenPeer peer, PeerRequester requester)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan MaxDialTime = TimeSpan.FromSeconds(30);

    /// <summary>The wait after a dial: long enough to hear a relay's heartbeat, or to dial again.</summary>
    private static readonly TimeSpan RediscoveryTime = TimeSpan.FromSeconds(4);

    private readonly PeerLifeCycle _lifeCycle = peer.Memory.LifeCycle;
    private readonly Lock _lock = new();
    private Task<TimeSpan>? _beforeStop;
    private Task _search = Task.CompletedTask;

    /// <summary>Begins to drain, or tries again. The task ends when the peer's actor knows.</summary>
    public Task BeginAsync()
    {
        LookForSuccessors();
        return SetDrainingAsync(true);
    }

    /// <summary>
    /// Dials the bootstrap peers now, if this node knows nobody who could take its last copies. One that has just been replaced knows
    /// nobody, and the back-off may delay the next dial for many seconds.
    /// </summary>
    public void LookForSuccessors()
    {
        if (peer.DialSeedsNow is not { } dial
            || !_lifeCycle.Report().Holdings.Any(each => each is { LastCopies: > 0, Successors: Successors.None }))
            return;

        lock (_lock)
        {
            if (_search.IsCompleted)
                _search = ExpectSuccessorsAsync(dial());
        }
    }

    /// <inheritdoc cref="HyperTokenPeer.UndoDrainAsync"/>
    public Task UndoAsync()
    {
        lock (_lock)
            return _beforeStop is null ? SetDrainingAsync(false) : throw new PeerUnavailableException("The peer is stopping.");
    }

    /// <inheritdoc cref="HyperTokenPeer.DrainAsync(IProgress{DrainProgress}, CancellationToken)"/>
    public async Task DrainAsync(IProgress<DrainProgress>? progress, CancellationToken stop)
    {
        await BeginAsync().ConfigureAwait(false);
        var clock = peer.Extension.Clock;
        for (var reportAt = clock.Now; ; await Task.Delay(PollInterval, stop).ConfigureAwait(false))
        {
            var report = _lifeCycle.Report();
            if (peer.Stopped.IsCancellationRequested)
                throw new PeerUnavailableException($"Peer {peer.Id.ShortId} has stopped before it was drained.");
            if (report.Stage == LifeStage.Drained)
            {
                if (report.StopWarning is { } warning)
                    peer.Extension.LimitLog.WarnOf(nameof(DrainAsync), $"Peer {peer.Id.ShortId} is drained. {warning}");

                return;
            }

            if (report.Stage != LifeStage.Draining || report.Failure is not null)
                throw new DrainException($"The node is not drained: {report.Failure ?? "the drain was undone"}.");
            if (clock.Now < reportAt)
                continue;

            reportAt = clock.Now + ProgressInterval;
            progress?.Report(new DrainProgress(report.Holdings.Sum(each => each.Missing), LifeCycleText.OfCopying(report.Holdings)));
        }
    }

    /// <summary>
    /// Hands over because the peer stops. It never fails: each part logs what is left when it ends. Later calls share the first one's task.
    /// </summary>
    /// <returns>The time that it has taken.</returns>
    public Task<TimeSpan> HandOverBeforeStopAsync(TimeSpan limit)
    {
        lock (_lock)
            return _beforeStop ??= HandOverAsync(limit);
    }

    /// <summary>Makes the peer a holder again, because a crash has ended its attempt to stop.</summary>
    public void OnStopFailed()
    {
        lock (_lock)
            _beforeStop = null;
        _lifeCycle.SetDraining(false);
        peer.Actor.Tell(PeerRequests.FollowDrain.Instance, ActorRefs.NoSender);
    }

    /// <summary>A dial can take seconds, because a process that has just started is slow.</summary>
    private async Task ExpectSuccessorsAsync(Task dialling)
    {
        _lifeCycle.ExpectSuccessors(MaxDialTime);
        await dialling.WaitAsync(MaxDialTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _lifeCycle.ExpectSuccessors(RediscoveryTime);
    }

    private Task SetDrainingAsync(bool isDraining)
    {
        _lifeCycle.SetDraining(isDraining);
        return requester.AskAsync<PeerRequests.Done>(PeerRequests.FollowDrain.Instance);
    }

    private async Task<TimeSpan> HandOverAsync(TimeSpan limit)
    {
        var clock = peer.Extension.Clock;
        var began = clock.Now;

        // A peer that has crashed or stopped fails the next step of its shutdown too, which reports that.
        await BeginAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var logAt = began + ProgressInterval;
        while (_lifeCycle.HandOver() is { Outcome: HandOverOutcome.Running } state && MayWait(clock.Now - began))
        {
            if (clock.Now >= logAt)
            {
                logAt = clock.Now + LogInterval;
                Logging.GetLogger(peer.Extension.System, this)
                    .Info("Peer {Peer} hands over before it stops: {State}", peer.Id.ShortId, state.Detail);
            }

            await Task.Delay(PollInterval).ConfigureAwait(false);
        }

        return clock.Now - began;

        // The members of a cluster have replaced the copies of a node that they have expelled.
        bool MayWait(TimeSpan waited) => waited < limit && !peer.Stopped.IsCancellationRequested
            && (peer.ExpulsionReason is null || waited < peer.Settings.Publish.LeaveWait);
    }
}
