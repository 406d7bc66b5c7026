using Akka.Actor;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Peers;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>Starts and stops the subscriptions to a peer's events. Any thread may call it.</summary>
internal sealed class PeerSubscriptions(
    PeerId self, Subscribers subscribers, PeerRequester requester, IActorRef guardian, HyperTokenSettings settings, LimitLog limitLog)
{
    private readonly TimeSpan _askTimeout = settings.AskTimeout;

    /// <summary>Returns the subscriptions to a channel, which has only readers.</summary>
    public PeerSubscriptions Of(Subscribers channel) => new(self, channel, requester, guardian, settings, limitLog);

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
        var backlog = new HandlerBacklog(
            waiting => subscriber.Tell(new SubscriberActor.Work(waiting), ActorRefs.NoSender),
            LimitFor($"A handler of peer {self.ShortId}"));
        await AddAsync(subscriber, backlog).ConfigureAwait(false);
        return new Subscription(subscriber, backlog, _askTimeout);
    }

    /// <summary>Returns a reader for every message of a type that arrives after this call. It ends when the peer stops.</summary>
    public MessageReader OpenReader(string type)
    {
        var reader = new MessageReader(type, subscribers, LimitFor($"The reader of '{type}' at peer {self.ShortId}"), requester);
        requester.Actor.Tell(new MessageReader.Opened(reader), ActorRefs.NoSender);
        return reader;
    }

    /// <summary>Counts and logs a message or a request that is not what its reader expects.</summary>
    public void OnUnreadable(EnvelopeBody message, Exception cause)
    {
        subscribers.CountDropped(1);
        limitLog.WarnOf(
            nameof(OnUnreadable),
            $"A message '{message.Type}' of {message.Origin.ShortId} is dropped. {cause.Message.ReplaceLineEndings(" ")}");
    }

    private BacklogLimit LimitFor(string subscriber) =>
        new(settings.SubscriberBacklogBytes, subscriber, limitLog, subscribers.CountDropped);

    private Task AddAsync(IActorRef subscriber, IRecipient recipient) =>
        requester.AskAsync<PeerRequests.Done>(new PeerRequests.Subscribe(subscriber, recipient));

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
