using Akka.Actor;
using Akka.Event;
using HyperToken.Actors;
using HyperToken.FanOut;
using HyperToken.Messaging;
using HyperToken.Overlay;
using HyperToken.Runtime;

namespace HyperToken.TopicHosts;

/// <summary>The steps of the log and the topics in the stop of a live peer.</summary>
internal sealed class MessagingStop(
    MessagingProtocol messaging, PeerRequester requester, PublishQueue broadcasts, TimeSpan askTimeout, PeerRuntime runtime)
    : IProtocolStop, ITopicStopHost<Task>
{
    /// <summary>A node with durable topics has to report its last copies, while its logger still runs.</summary>
    public bool NeedsGracefulStop => Log.HasDurableTopics;

    public bool StillPublishes => messaging.Node.HasTopics;

    public Instant Now => runtime.Clock.Now;

    private LogHandle Log => messaging.Log;

    public Task StopHandlersAsync() => requester.CallUnlessStoppedAsync(messaging.Node.StopSubscriptions, Log.Settings.StopTimeout);

    public IEnumerable<Task> Finish(TimeSpan limit) => TopicStopSteps.Steps(messaging.Node, this, limit);

    public void RefuseMessages()
    {
        broadcasts.SetStopping(true);
        messaging.Topics?.Queue.SetStopping(true);
    }

    public async Task TakeBufferedObjects(TimeSpan limit)
    {
        if (messaging.Topics!.Mediator is not { } mediator || limit <= TimeSpan.Zero)
            return;

        Task flushed = mediator.Ask(new TopicsHandle.FlushMediator(), limit, requester.Stopped);
        await flushed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async Task FinishDurableCalls(TimeSpan limit) =>
        await Log.DurableCalls.FinishAsync().WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public Task StopTopics(Instant deadline) => requester.CallUnlessStoppedAsync(
        onStopped => messaging.Topics!.Actor.Tell(new TopicHost.Stop(deadline, onStopped)),
        Durations.Longer(deadline - Now, TimeSpan.Zero));

    public Task SendLastMessagesAsync() => messaging.Topics is { } topics && messaging.Node.Setup.SelectiveTopics.Count > 0
        ? requester.CallUnlessStoppedAsync(onSent => topics.Actor.Tell(new TopicHost.SendAdmitted(onSent)))
        : Task.CompletedTask;

    public Task ReleaseAsync()
    {
        if (Log.DiskHang is not { } hang)
            return Log.Closed.WaitAsync(askTimeout);

        Logging.GetLogger(runtime.System, this).Error("{Hang} This node stops without a hand-over, so keep that file", hang);
        return Task.CompletedTask;
    }
}
