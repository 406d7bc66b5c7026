using Akka.Actor;
using Akka.Event;
using HyperToken.Actors;
using HyperToken.LifeCycle;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Runtime;

namespace HyperToken.Stopping;

/// <summary>Drains a peer, for an operator or because it stops. Any thread may call it.</summary>
internal sealed class PeerDrain(PeerBlueprint peer, PeerRequester requester, Companions companions)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(5);

    private readonly PeerLifeCycle _lifeCycle = peer.LifeCycle;
    private readonly Lock _lock = new();
    private Task<TimeSpan>? _beforeStop;
    private bool _isStopping;

    /// <summary>Begins to drain, or tries again. The task ends when the peer's actor knows.</summary>
    public Task BeginAsync()
    {
        LookForSuccessors();
        return SetDrainingAsync(true);
    }

    /// <summary>Begins a drain that cannot be undone. It never fails: a peer that has crashed fails the next step of its stop.</summary>
    public async Task BeginForStopAsync()
    {
        lock (_lock)
            _isStopping = true;

        await BeginAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Begins a <see cref="SuccessorSearch"/> if the peer needs one, and has bootstrap peers.</summary>
    public void LookForSuccessors()
    {
        if (companions.Find<IBootstrapCompanion>() is { } bootstrap && _lifeCycle.TryBeginSearch())
            _ = DialAsync(bootstrap);
    }

    /// <inheritdoc cref="HyperTokenPeer.UndoDrainAsync"/>
    public Task UndoAsync()
    {
        lock (_lock)
            return _isStopping ? throw new PeerUnavailableException("The peer is stopping.") : SetDrainingAsync(false);
    }

    /// <inheritdoc cref="HyperTokenPeer.DrainAsync(IProgress{DrainProgress}, CancellationToken)"/>
    public async Task DrainAsync(IProgress<DrainProgress>? progress, CancellationToken stop)
    {
        await BeginAsync().ConfigureAwait(false);
        var clock = peer.Clock;
        for (var reportAt = clock.Now; ; await Task.Delay(DrainWait.PollInterval, stop).ConfigureAwait(false))
        {
            var report = _lifeCycle.Report();
            if (peer.Stopped.IsCancellationRequested)
                throw new PeerUnavailableException($"Peer {peer.Self.Id.ShortId} has stopped before it was drained.");
            if (report.Stage == LifeStage.Drained)
            {
                if (report.StopWarning is { } warning)
                    peer.Runtime.LimitLog.WarnOf(nameof(DrainAsync), $"Peer {peer.Self.Id.ShortId} is drained. {warning}");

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
    /// Drains because the peer stops. It never fails: each part logs what is left when it ends. Later calls share the first one's task.
    /// </summary>
    /// <returns>The time that it has taken.</returns>
    public Task<TimeSpan> DrainBeforeStopAsync(TimeSpan limit)
    {
        lock (_lock)
            return _beforeStop ??= WaitAsync(limit);
    }

    /// <summary>Makes the peer a holder again, because a crash has ended its attempt to stop.</summary>
    public void OnStopFailed()
    {
        lock (_lock)
        {
            _beforeStop = null;
            _isStopping = false;
        }

        _lifeCycle.SetDraining(false);
        requester.Actor.Tell(PeerRequests.FollowDrain.Instance, ActorRefs.NoSender);
    }

    private async Task DialAsync(IBootstrapCompanion bootstrap)
    {
        await bootstrap.DialNowAsync().WaitAsync(SuccessorSearch.MaxDialTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _lifeCycle.EndSearch();
    }

    private Task SetDrainingAsync(bool isDraining)
    {
        _lifeCycle.SetDraining(isDraining);
        return requester.AskAsync<PeerRequests.Done>(PeerRequests.FollowDrain.Instance);
    }

    private async Task<TimeSpan> WaitAsync(TimeSpan limit)
    {
        var clock = peer.Clock;
        var began = clock.Now;
        var wait = new DrainWait(began, limit) { LimitIfExpelled = peer.Settings.Publish.LeaveWait };

        // A drain that runs already begins again, so that it includes what the node has accepted since.
        await BeginForStopAsync().ConfigureAwait(false);
        var logAt = began + ProgressInterval;
        while (!peer.Stopped.IsCancellationRequested && _lifeCycle.Remaining(wait) is { } remaining)
        {
            if (clock.Now >= logAt)
            {
                logAt = clock.Now + LogInterval;
                Logging.GetLogger(peer.Runtime.System, this)
                    .Info("Peer {Peer} hands over before it stops: {State}", peer.Self.Id.ShortId, remaining);
            }

            await Task.Delay(DrainWait.PollInterval).ConfigureAwait(false);
        }

        return clock.Now - began;
    }
}
