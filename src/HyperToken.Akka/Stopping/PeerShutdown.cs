using Akka.Actor;
using Akka.Event;
using HyperToken.Links;
using HyperToken.Messaging;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Shutdown;
using HyperToken.Topics;
using static HyperToken.Overlay.Durations;

namespace HyperToken.Peers;

/// <summary>Stops a peer, at once or with a <see cref="GracefulStop"/>. Any thread may call it.</summary>
internal sealed class PeerShutdown(HyperTokenPeer peer, PeerRequester requester)
{
    private readonly PeerMemory _memory = peer.Memory;
    private readonly Lock _lock = new();
    private Task _leaving = Task.CompletedTask;

    /// <summary>Whether a graceful shutdown was requested.</summary>
    public bool IsRequested { get; private set; }

    /// <summary>
    /// Whether the peer leaves when its actor system shuts down. Not if all neighbours are in the same system: they are about to stop, and
    /// thousands of goodbyes would only hold up the shutdown. But a node with durable topics has to report its last copies, while its
    /// logger still runs.
    /// </summary>
    public bool LeavesAtShutdown => IsLinkedToOtherSystems || IsLeafWithoutLinks || peer.Log.HasDurableTopics;

    private bool IsLinkedToOtherSystems =>
        peer.Extension.InProcessNetwork.TryFind(peer.Id, out var endpoint)
        && endpoint.OpenConnections.Any(open => open is StreamLink { IsInProcess: false });

    /// <summary>Whether the peer is a disconnected leaf, which may still hold messages for the next supernode that it finds.</summary>
    private bool IsLeafWithoutLinks => peer.Keys is not null && _memory.Self.Mode == ContactMode.Leaf && !peer.HasLinks;

    /// <param name="wait">About how long the peer waits for the acknowledgements of its last messages.</param>
    /// <param name="handOverLimit">
    /// How long it may hand over before that, unless it has done so already. It may use the rest for messages that make progress.
    /// </param>
    public Task LeaveAsync(TimeSpan wait, TimeSpan handOverLimit)
    {
        IsRequested = true;

        // The actor responds to one caller only. If the application and the actor system's shutdown both call, they share a task.
        lock (_lock)
            return _leaving = _leaving.IsCompleted ? LeaveOnceAsync(wait, handOverLimit) : _leaving;
    }

    public Task LeaveAtShutdownAsync(LeavePhase phase) => LeavesAtShutdown ? phase.LeaveAsync(peer) : Task.CompletedTask;

    /// <summary>
    /// Waits while a long backlog of the peer's own messages makes progress, because the phase in which it leaves is short. The peer may go
    /// on publishing, so it waits only for as many bytes as are pending now.
    /// </summary>
    public async Task SendBacklogAsync(TimeSpan limit)
    {
        // The phase in which the peer leaves has room for a time that the user has set.
        if (peer.Settings.Publish.ConfiguredLeaveWait is not null || peer.ExpulsionReason is not null)
            return;

        var clock = peer.Extension.Clock;
        var progress = await MeasureAsync().ConfigureAwait(false);
        var wait = new SendWait(progress, clock.Now, minPatience: TimeSpan.Zero, Shorter(limit, GracefulStop.MaxSendTime));
        while (wait.Update(progress, clock.Now) == SendOutlook.Progressing && wait.BytesLeft > UplinkBacklog.BurstBytes)
        {
            await Task.Delay(Departure.PollInterval).ConfigureAwait(false);
            progress = await MeasureAsync().ConfigureAwait(false);
        }

        Task<SendProgress> MeasureAsync() => requester.AskAsync<SendProgress>(PeerRequests.GetSendProgress.Instance);
    }

    public async Task KillAsync()
    {
        // Send the buffered messages first, because their publish calls have already succeeded.
        if (_memory.Topics is { } topics && peer.Settings.SelectiveTopics.Count > 0)
            await requester.CallUnlessStoppedAsync(onSent => topics.Actor.Tell(new TopicHost.SendAdmitted(onSent))).ConfigureAwait(false);

        peer.Actor.Tell(PeerRequests.SendLastMessages.Instance, ActorRefs.NoSender);
        await peer.Actor.GracefulStop(peer.Settings.AskTimeout).ConfigureAwait(false);
        if (peer.Log.DiskHang is { } hang)
            Logging.GetLogger(peer.Extension.System, this).Error("{Hang} This node stops without a hand-over, so keep that file", hang);
        else
            await peer.Log.Closed.WaitAsync(peer.Settings.AskTimeout).ConfigureAwait(false);
    }

    private async Task LeaveOnceAsync(TimeSpan wait, TimeSpan handOverLimit)
    {
        try
        {
            foreach (var step in peer.Node.Stop(new StopSteps(peer), wait, handOverLimit))
                await step.ConfigureAwait(false);
        }
        catch (PeerUnavailableException) when (!peer.Stopped.IsCancellationRequested)
        {
            peer.Drain.OnStopFailed();
            throw;
        }
        finally
        {
            // A peer that has left has closed the queue for good. One that crashed while leaving restarts and accepts broadcasts again.
            _memory.Publications.SetLeaving(false);
        }

        await KillAsync().ConfigureAwait(false);
    }
}
