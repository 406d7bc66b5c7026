using Akka.Actor;
using HyperToken.Messaging;
using HyperToken.Overlay;
using HyperToken.Peers;
using HyperToken.Topics;

namespace HyperToken.Shutdown;

/// <summary>Carries out the steps of one <see cref="GracefulStop"/> of a live peer.</summary>
internal sealed class StopSteps(HyperTokenPeer peer) : IStopHost<Task>
{
    public Instant Now => peer.Extension.Clock.Now;

    public bool HasRelay => peer.CountClients is not null;

    public TimeSpan HandOverTime { get; private set; }

    public async Task HandOver(TimeSpan limit) => HandOverTime = await peer.Drain.HandOverBeforeStopAsync(limit).ConfigureAwait(false);

    public Task StopSubscriptions() => peer.StopSubscriptionsAsync();

    public void RefuseMessages()
    {
        peer.Memory.Publications.SetLeaving(true);
        peer.Memory.Topics?.Queue.SetLeaving(true);
    }

    public async Task TakeBufferedObjects(TimeSpan limit)
    {
        if (peer.Memory.Topics!.Mediator is not { } mediator || limit <= TimeSpan.Zero)
            return;

        Task drained = mediator.Ask(new TopicsHandle.DrainMediator(), limit, peer.Stopped);
        await drained.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async Task FinishDurableCalls(TimeSpan limit) =>
        await peer.Log.DurableCalls.FinishAsync().WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public Task LeaveTopics(Instant deadline) => peer.Requester.CallUnlessStoppedAsync(
        onLeft => peer.Memory.Topics!.Actor.Tell(new TopicHost.Leave(deadline, onLeft)), Durations.Longer(deadline - Now, TimeSpan.Zero));

    public Task NotifyOperators() => peer.Status?.SayGoodbyeAsync() ?? Task.CompletedTask;

    public Task LeaveNetwork(TimeSpan wait, TimeSpan sendLimit) =>
        peer.Requester.AskAsync<PeerRequests.Done>(new PeerRequests.Leave(wait, sendLimit), sendLimit + peer.Settings.Link.CloseTimeout);
}
