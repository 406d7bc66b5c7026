using Akka.Actor;
using HyperToken.Actors;
using HyperToken.Configuration;
using HyperToken.LifeCycle;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Runtime;

namespace HyperToken.Stopping;

/// <summary>Stops a peer, at once or with a <see cref="GracefulStop"/>. Any thread may call it.</summary>
internal sealed class PeerStop(
    PeerRequester requester, PeerConnections connections, PeerDrain drain, StopSteps steps, PeerProtocols protocols, PeerMemory memory,
    PeerLifeCycle lifeCycle, HyperTokenSettings settings, PeerRuntime runtime)
{
    /// <summary>A node that its cluster has expelled waits only this long in the <see cref="DrainPhase"/>: others redo its work.</summary>
    private static readonly TimeSpan DrainPhaseIfExpelled = GracefulStop.DefaultDrainTime + GracefulStop.SaveTime;

    private readonly Lock _lock = new();
    private Task _stopping = Task.CompletedTask;

    /// <summary>Whether a graceful stop was requested, so that the peer's end is not a crash.</summary>
    public bool IsRequested { get; private set; }

    /// <summary>How long the peer may drain if it stops now.</summary>
    public TimeSpan DrainLimit => DrainPhase.LimitFor(settings, runtime.System);

    /// <summary>
    /// Whether the peer stops gracefully when its actor system shuts down. Not if all neighbours are in the same system: they are about to
    /// stop, and thousands of goodbyes would only hold up the shutdown.
    /// </summary>
    private bool IsGracefulAtShutdown =>
        connections.HasLinksToOtherSystems || IsLeafWithoutLinks || protocols.Stops.Any(protocol => protocol.NeedsGracefulStop);

    /// <summary>Whether the peer is a disconnected leaf, which may still hold messages for the next supernode that it finds.</summary>
    private bool IsLeafWithoutLinks => memory.Self is { IsSigned: true, Mode: ContactMode.Leaf } && !connections.HasLinks;

    /// <summary>Only begins the drain. A host calls it as soon as it knows that it will stop, while its requests still run.</summary>
    public void BeginDrain()
    {
        if (!requester.Stopped.IsCancellationRequested && IsGracefulAtShutdown)
            _ = drain.BeginForStopAsync();
    }

    /// <summary>Runs in the <see cref="DrainPhase"/>.</summary>
    public async Task DrainAtShutdownAsync()
    {
        var draining = IsGracefulAtShutdown
            ? Task.WhenAll(GracefulStop.Drain(steps, DrainLimit))
            : steps.StopHandlers();
        await draining.WaitAsync(DrainPhaseIfExpelled).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (lifeCycle.ExpulsionReason is null || draining.IsCompleted)
            await draining.ConfigureAwait(false);
    }

    /// <summary>Kills the peer before the phase ends if its neighbours do not respond, as when the cluster has downed its node.</summary>
    public async Task StopAtShutdownAsync(StopPhase phase)
    {
        if (IsGracefulAtShutdown
            && !await phase.TryRunAsync(memory.Self.Id, settings, runtime, wait => StopAsync(wait, drainLimit: wait)).ConfigureAwait(false))
            await KillAsync().ConfigureAwait(false);
    }

    /// <inheritdoc cref="GracefulStop.Stop"/>
    public Task StopAsync(TimeSpan wait, TimeSpan drainLimit)
    {
        IsRequested = true;

        // The actor responds to one caller only. If the application and the actor system's shutdown both call, they share a task.
        lock (_lock)
        {
            if (_stopping.IsCompleted)
                _stopping = StopOnceAsync(wait, drainLimit);

            return _stopping;
        }
    }

    /// <summary>Ends the actors when a backlog of the peer's own broadcasts has left, or makes no more progress.</summary>
    public async Task SendBacklogAndKillAsync()
    {
        try
        {
            if (!requester.Stopped.IsCancellationRequested)
                await steps.SendBacklog(settings.Publish.ConfiguredLeaveWait ?? GracefulStop.MaxSendTime).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is PeerUnavailableException or AskTimeoutException)
        {
            // The peer has stopped or hangs, so it sends nothing more. It warns of what is left when it ends.
        }

        await KillAsync().ConfigureAwait(false);
    }

    /// <summary>Ends the actors at once. A graceful stop ends with this too, when nothing is left to send.</summary>
    public async Task KillAsync()
    {
        // Send the buffered messages first, because their publish calls have already succeeded.
        await Task.WhenAll(protocols.Stops.Select(protocol => protocol.SendLastMessagesAsync())).ConfigureAwait(false);
        requester.Actor.Tell(PeerRequests.SendLastMessages.Instance, ActorRefs.NoSender);
        await requester.Actor.GracefulStop(settings.AskTimeout).ConfigureAwait(false);
        await Task.WhenAll(protocols.Stops.Select(protocol => protocol.ReleaseAsync())).ConfigureAwait(false);
    }

    private async Task StopOnceAsync(TimeSpan wait, TimeSpan drainLimit)
    {
        try
        {
            foreach (var step in GracefulStop.Stop(steps, wait, drainLimit))
                await step.ConfigureAwait(false);
        }
        catch (PeerUnavailableException) when (!requester.Stopped.IsCancellationRequested)
        {
            drain.OnStopFailed();
            throw;
        }
        finally
        {
            steps.EndRefusal();
        }

        await KillAsync().ConfigureAwait(false);
    }
}
