using Akka.Actor;
using Akka.Event;
using HyperToken.LifeCycle;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Runtime;

namespace HyperToken.Stopping;

/// <summary>Drains a peer, for an operator or because it stops. Any thread may call it.</summary>
internal sealed class PeerDrain(
    PeerId self, PeerRequester requester, PeerLifeCycle lifeCycle, PublishSettings settings, PeerRuntime runtime)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private Task<TimeSpan>? _beforeStop;
    private bool _isStopping;

    /// <summary>Raised to dial the bootstrap peers outside the peer's cluster, without waiting for their back-off.</summary>
    public event Func<Task>? SuccessorsWanted;

    /// <summary>Whether the peer has bootstrap peers outside its cluster.</summary>
    public bool HasBootstrapPeers => SuccessorsWanted is not null;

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
        if (SuccessorsWanted is { } dial && lifeCycle.TryBeginSearch())
            _ = DialAsync(dial);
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
        var clock = runtime.Clock;
        for (var reportAt = clock.Now; ; await Task.Delay(DrainWait.PollInterval, stop).ConfigureAwait(false))
        {
            var report = lifeCycle.Report();
            if (requester.Stopped.IsCancellationRequested)
                throw new PeerUnavailableException($"Peer {self.ShortId} has stopped before it was drained.");
            if (report.Stage == LifeStage.Drained)
            {
                if (report.StopWarning is { } warning)
                    runtime.LimitLog.WarnOf(nameof(DrainAsync), $"Peer {self.ShortId} is drained. {warning}");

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

        lifeCycle.SetDraining(false);
        requester.Actor.Tell(PeerRequests.FollowDrain.Instance, ActorRefs.NoSender);
    }

    private async Task DialAsync(Func<Task> dial)
    {
        var dials = dial.GetInvocationList().Cast<Func<Task>>().Select(each => each());
        await Task.WhenAll(dials).WaitAsync(SuccessorSearch.MaxDialTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lifeCycle.EndSearch();
    }

    private Task SetDrainingAsync(bool isDraining)
    {
        lifeCycle.SetDraining(isDraining);
        return requester.AskAsync<PeerRequests.Done>(PeerRequests.FollowDrain.Instance);
    }

    private async Task<TimeSpan> WaitAsync(TimeSpan limit)
    {
        var clock = runtime.Clock;
        var began = clock.Now;
        var wait = new DrainWait(began, limit) { LimitIfExpelled = settings.LeaveWait };

        // A drain that runs already begins again, so that it includes what the node has accepted since.
        await BeginForStopAsync().ConfigureAwait(false);
        var logAt = began + ProgressInterval;
        while (!requester.Stopped.IsCancellationRequested && lifeCycle.Remaining(wait) is { } remaining)
        {
            if (clock.Now >= logAt)
            {
                logAt = clock.Now + LogInterval;
                Logging.GetLogger(runtime.System, this)
                    .Info("Peer {Peer} hands over before it stops: {State}", self.ShortId, remaining);
            }

            await Task.Delay(DrainWait.PollInterval).ConfigureAwait(false);
        }

        return clock.Now - began;
    }
}
