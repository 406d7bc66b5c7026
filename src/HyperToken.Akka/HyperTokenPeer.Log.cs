using Akka.Actor;
using HyperToken.Components;
using HyperToken.Handlers;
using HyperToken.Log;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Handlers;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wire;
using HyperToken.Overlay.Wiring;
using HyperToken.Peers;
using HyperToken.Publishing;

namespace HyperToken;

/// <content>Subscriptions and messages that survive restarts.</content>
public sealed partial class HyperTokenPeer
{
    internal LogHandle Log { get; }

    /// <summary>
    /// Calls a method for every broadcast since the last one that it has handled, the peer's own included: at least once, one at a time, and in
    /// order for each publisher. Outside a cluster it needs <c>hypertoken.log.path</c> to survive the process.
    /// </summary>
    /// <param name="name">Its name on this node, at most 256 characters. A later subscriber of that name replaces this one.</param>
    /// <param name="start">Where a new subscription starts.</param>
    /// <param name="handler">Handles a message. Success confirms the message; after a failure it is redelivered with back-off.</param>
    /// <param name="onGap">Called when messages are lost.</param>
    /// <returns>The subscription, once it has begun. Dispose it to end it; its cursor stays.</returns>
    public Task<IAsyncDisposable> SubscribeNamedAsync(
        string name, SubscriptionStart start, Func<Confirmable<EnvelopeBody>, Task> handler, Action<SubscriptionGap> onGap)
    {
        ArgumentNullException.ThrowIfNull(handler);
        ArgumentNullException.ThrowIfNull(onGap);
        NamedSubscriber.CheckName(name, nameof(name));
        var rules = new HandlerRules { Backoff = TimeSpan.FromMilliseconds(100), MaxBackoff = Log.Settings.ConfirmTimeout };
        var setup = new SubscriberSetup(rules, Log.Settings.SubscriberWindow) { Start = start, IsStrict = true };
        var subscriber = new NamedSubscriber(this, topics: null, new SubscriptionKey(Topic: "", name), setup);
        return new HandlerRunner<EnvelopeBody>(subscriber, (message, _) => handler(message), onGap).StartAsync();
    }

    /// <summary>Publishes a message to every peer. The task completes when enough peers have it in their log files.</summary>
    /// <param name="type">The application's name for the kind of message, at most 256 characters.</param>
    /// <param name="payload">The content, at most <c>hypertoken.broadcast.max-payload</c>. Must not be changed afterwards.</param>
    /// <param name="copies">The number of files, 1 to 8. This peer's own counts.</param>
    /// <param name="limit">How long to wait for them, at most an hour.</param>
    /// <exception cref="TimeoutException">The message was published, but too few files are known to have it.</exception>
    /// <exception cref="Storage.LogFileException">The message was sent, but this peer's file cannot be written.</exception>
    /// <exception cref="PeerBusyException">The message was not published: see <see cref="BroadcastAsync(string, ReadOnlyMemory{byte})"/>.</exception>
    public Task<BroadcastReceipt> BroadcastStoredAsync(string type, ReadOnlyMemory<byte> payload, int copies, TimeSpan limit) =>
        PublishAsync(new ReceiptedPublication(type, payload) { OnDisk = CheckCopies(copies, limit) });

    internal static (int Copies, TimeSpan Limit) CheckCopies(int copies, TimeSpan limit)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(copies, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(copies, LogFrame.MaxFiles);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(limit, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, TimeSpan.FromHours(1));
        return (copies, limit);
    }

    /// <summary>Stops all groups and named subscriptions gracefully, while the links can still carry their cursors.</summary>
    internal Task StopSubscriptionsAsync() => Task.WhenAll(
        _memory.Topics is { } topics
            ? AskUnlessStoppedAsync(topics.Actor, new LeaveGroups(), NamedSubscription.StopLimit)
            : Task.CompletedTask,
        Log.IsStarted ? StopSubscriptionsAsync(new StopSubscriptions(Key: null)) : Task.CompletedTask);

    internal Task StopSubscriptionsAsync(StopSubscriptions which) =>
        AskUnlessStoppedAsync(Actor, new LogRequest(which), NamedSubscription.StopLimit);

    /// <summary>Sends a request to the log or the topics and awaits the response, unless they have stopped with their peer.</summary>
    internal async Task AskUnlessStoppedAsync(IActorRef actor, NodeSignal request, TimeSpan extraWait = default)
    {
        try
        {
            await AskAsync<PeerRequests.Done>(actor, new NodeMessage(request), extraWait).ConfigureAwait(false);
        }
        catch (PeerUnavailableException)
        {
            // Nothing is left to wait for.
        }
    }

    /// <summary>Waits until other nodes have received the pending topic messages, and says goodbye. Returns the remaining time.</summary>
    private async Task<TimeSpan> LeaveTopicsAsync(TimeSpan wait)
    {
        if (_memory.Topics is not { } topics)
            return wait;

        var began = Extension.Clock.Now;
        if (topics.Mediator is { } mediator && wait > TimeSpan.Zero)
        {
            Task drained = mediator.Ask(new Topics.TopicsHandle.DrainMediator(), wait, _stopped);
            await drained.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // Stop accepting broadcasts: the topics may use up the time that is needed to send them.
        _memory.Publications.SetLeaving(true);
        topics.Queue.SetLeaving(true);
        await AskUnlessStoppedAsync(topics.Actor, new LeaveTopics(began + wait), wait).ConfigureAwait(false);
        return PeerDeparture.TimeLeft(wait, Extension.Clock.Now - began);
    }
}
