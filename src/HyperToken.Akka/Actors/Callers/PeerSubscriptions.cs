using Akka.Actor;
using HyperToken.Components;
using HyperToken.Messaging;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Log;
using HyperToken.Messaging.Subscribers;
using HyperToken.Messaging.Topics;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Status;
using HyperToken.Peers;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>Starts and stops the subscriptions to a peer's events and to its log. Any thread may call it.</summary>
internal sealed class PeerSubscriptions(PeerBlueprint peer, PeerRequester requester, IActorRef guardian)
{
    private static readonly TimeSpan ValidationRetryDelay = TimeSpan.FromSeconds(1);

    private readonly TimeSpan _askTimeout = peer.Settings.AskTimeout;

    public SubscriberContext Context { get; } = new(peer.Self.Id, peer.Runtime, peer.Host.Node, peer.Log, requester);

    public Task SubscribeAsync(IActorRef subscriber)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        return AddAsync(subscriber, new ActorRecipient(subscriber, LimitFor($"The subscriber {subscriber.Path}")));
    }

    public Task UnsubscribeAsync(IActorRef subscriber)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        return requester.AskAsync<PeerRequests.Done>(new PeerRequests.Unsubscribe(subscriber));
    }

    public async Task<IAsyncDisposable> SubscribeAsync(Action<IPeerEvent> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        var subscriber = await guardian
            .Ask<IActorRef>(new HyperTokenGuardian.StartEventSubscriber(requester.Actor, handler), _askTimeout).ConfigureAwait(false);
        var backlog = new HandlerBacklog(subscriber, LimitFor($"A handler of peer {peer.Self.Id.ShortId}"));
        await AddAsync(subscriber, backlog).ConfigureAwait(false);
        return new Subscription(subscriber, backlog, _askTimeout);
    }

    /// <summary>Starts a companion: an actor, such as a relay, that belongs to the peer and also receives internal messages.</summary>
    /// <param name="companion">The actor.</param>
    /// <param name="name">The prefix of the actor's name. The peer's id follows it.</param>
    /// <param name="interest">Which messages the actor receives.</param>
    public async Task<IActorRef> StartCompanionAsync(Props companion, string name, Interest interest = default)
    {
        var start = new HyperTokenGuardian.StartCompanion(companion, $"{name}-{peer.Self.Id.ShortId}");
        var actor = await guardian.Ask<IActorRef>(start, _askTimeout).ConfigureAwait(false);
        await AddAsync(actor, new CompanionRecipient(actor), interest with { IsCompanion = true }).ConfigureAwait(false);
        return actor;
    }

    public Task<IAsyncDisposable> SubscribeNamedAsync(
        string name, SubscriptionStart start, Func<Confirmable<EnvelopeBody>, Task> handler, Action<SubscriptionGap> onGap)
    {
        ArgumentNullException.ThrowIfNull(handler);
        ArgumentNullException.ThrowIfNull(onGap);
        NamedSubscriber.CheckName(name, nameof(name));
        var rules = new HandlerRules { Backoff = TimeSpan.FromMilliseconds(100), MaxBackoff = peer.Log.Settings.ConfirmTimeout };
        var setup = new SubscriberSetup(rules, peer.Log.Settings.SubscriberWindow) { Start = start, IsStrictlyOrdered = true };
        // A subscription to the peer's broadcasts has no topic.
        var subscriber = new SubscriberHost(Context, topics: null, new SubscriptionKey(Topic: "", name), setup);
        return new HandlerRunner(subscriber, TypedHandler.Of<EnvelopeBody>(HandleAsync, onGap)).StartAsync();

        Task HandleAsync(Confirmable<EnvelopeBody> message, CancellationToken stop) => HandleIfValidAsync(message, handler);
    }

    /// <inheritdoc cref="MessagingNode.StopSubscriptions"/>
    public Task StopAllAsync() => requester.CallUnlessStoppedAsync(Context.Node.StopSubscriptions, peer.Log.Settings.StopTimeout);

    public Task StopAsync(SubscriptionKey key) => requester.CallUnlessStoppedAsync(
        onStopped => Context.Node.TellLogThroughPeer(log => log.Subscriptions.Stop(key, onStopped)), peer.Log.Settings.StopTimeout);

    /// <summary>Lists the subscribers of this node, without starting its topics.</summary>
    public Task<ListenerInfo[]> ListOwnListenersAsync() => AskTopicsAsync(topics => topics.ListOwnListeners(), withoutTopics: []);

    public Task<UnreadTopics> ListUnreadTopicsAsync() => AskTopicsAsync(topics => topics.ListUnreadTopics(), UnreadTopics.None);

    public KeyValuePair<string, long>[] ListPublishCounts() => peer.Host.Topics?.Counts.List() ?? [];

    /// <summary>Returns the peer's topics, and starts them unless they run.</summary>
    public async ValueTask<TopicsHandle> StartTopicsAsync() =>
        peer.Host.Topics ?? await requester.AskAsync<TopicsHandle>(PeerRequests.StartTopics.Instance).ConfigureAwait(false);

    /// <summary>
    /// The log holds messages that the peer has not delivered: those that it has dropped, and those from the logs of other peers. So each
    /// passes the bans and the validator here. One on which there is no verdict is tried again while peers retain it, and then parked.
    /// </summary>
    private async Task HandleIfValidAsync(Confirmable<EnvelopeBody> message, Func<Confirmable<EnvelopeBody>, Task> handler)
    {
        if (peer.Memory.Bans.Covers(message.Message, peer.Clock.Now))
            return;

        var verdict = peer.Validator is null
            ? MessageVerdict.Accept
            : await peer.Validator.JudgeAsync(message.Message).ConfigureAwait(false);
        if (verdict?.Kind == VerdictKind.Accept)
            await handler(message).ConfigureAwait(false);
        else if (verdict?.Kind == VerdictKind.Reject)
            message.Confirm();
        else if (peer.Clock.WallClock.GetUtcNow() - message.PublishedAt < peer.Settings.Peer.Broadcast.Repair.Window)
            message.Retry(ValidationRetryDelay);
        else
            message.Park(peer.Validator!.Describe(verdict));
    }

    private Task<T> AskTopicsAsync<T>(Func<TopicComponent, T> ask, T withoutTopics) => Context.Node.HasTopics
        ? requester.CallAsync<T>(answer => Context.Node.TellTopics(topics => answer(ask(topics))))
        : Task.FromResult(withoutTopics);

    private BacklogLimit LimitFor(string subscriber) =>
        new(peer.Settings.SubscriberBacklogBytes, subscriber, peer.Runtime.LimitLog, peer.Subscribers.CountDropped);

    private Task AddAsync(IActorRef subscriber, IRecipient recipient, Interest interest = default) =>
        requester.AskAsync<PeerRequests.Done>(new PeerRequests.Subscribe(subscriber, interest, recipient));

    private sealed class Subscription(IActorRef subscriber, HandlerBacklog backlog, TimeSpan timeout) : IAsyncDisposable
    {
        /// <summary>Waits until the handler has had the events so far.</summary>
        public async ValueTask DisposeAsync()
        {
            backlog.End();
            await subscriber.GracefulStop(timeout, new SubscriberActor.Work(backlog)).ConfigureAwait(false);
        }
    }
}
