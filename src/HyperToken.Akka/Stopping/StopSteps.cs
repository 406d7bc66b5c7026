using Akka.Actor;
using HyperToken.Actors;
using HyperToken.Components;
using HyperToken.Messaging;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Runtime;

namespace HyperToken.Stopping;

/// <summary>Carries out the steps of a <see cref="GracefulStop"/> for a live peer.</summary>
internal sealed class StopSteps(
    PeerBlueprint peer, PeerRequester requester, PeerSubscriptions subscriptions, PeerDrain drain, Companions companions)
    : IStopHost<Task>
{
    public Instant Now => peer.Clock.Now;

    public bool HasRelay => companions.Find<IRelayCompanion>() is not null;

    public TimeSpan DrainTime { get; private set; }

    public async Task Drain(TimeSpan limit) => DrainTime = await drain.DrainBeforeStopAsync(limit).ConfigureAwait(false);

    public async Task SendBacklog(TimeSpan limit)
    {
        if (peer.LifeCycle.ExpulsionReason is not null)
            return;

        var progress = await MeasureAsync().ConfigureAwait(false);
        var wait = new SendWait(progress, Now, minPatience: TimeSpan.Zero, limit);
        while (wait.HasBacklog(progress, Now))
        {
            await Task.Delay(SendWait.PollInterval).ConfigureAwait(false);
            progress = await MeasureAsync().ConfigureAwait(false);
        }

        Task<SendProgress> MeasureAsync() => requester.AskAsync<SendProgress>(PeerRequests.GetSendProgress.Instance);
    }

    public Task StopSubscriptions() => subscriptions.StopAllAsync();

    public void RefuseMessages()
    {
        peer.Publications.SetStopping(true);
        peer.Host.Topics?.Queue.SetStopping(true);
    }

    public async Task TakeBufferedObjects(TimeSpan limit)
    {
        if (peer.Host.Topics!.Mediator is not { } mediator || limit <= TimeSpan.Zero)
            return;

        Task flushed = mediator.Ask(new TopicsHandle.FlushMediator(), limit, peer.Stopped);
        await flushed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async Task FinishDurableCalls(TimeSpan limit) =>
        await peer.Log.DurableCalls.FinishAsync().WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public Task StopTopics(Instant deadline) => requester.CallUnlessStoppedAsync(
        onStopped => peer.Host.Topics!.Actor.Tell(new TopicHost.Stop(deadline, onStopped)),
        Durations.Longer(deadline - Now, TimeSpan.Zero));

    public Task NotifyOperators() => companions.Find<IStatusCompanion>()?.SayGoodbyeAsync() ?? Task.CompletedTask;

    public Task StopPeer(TimeSpan wait, TimeSpan sendLimit) =>
        requester.AskAsync<PeerRequests.Done>(new PeerRequests.Stop(wait, sendLimit), sendLimit + peer.Settings.Link.CloseTimeout);
}
