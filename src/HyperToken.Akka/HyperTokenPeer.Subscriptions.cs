using Akka.Actor;
using HyperToken.Peers;

namespace HyperToken;

/// <content>Subscriptions to messages and other events.</content>
public sealed partial class HyperTokenPeer
{
    /// <summary>Sends every <see cref="IPeerEvent"/> to an actor, until the actor stops or unsubscribes.</summary>
    public Task SubscribeAsync(IActorRef subscriber)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        return AskAsync<PeerRequests.Done>(new PeerRequests.Subscribe(subscriber));
    }

    /// <summary>Ends a subscription.</summary>
    public Task UnsubscribeAsync(IActorRef subscriber)
    {
        ArgumentNullException.ThrowIfNull(subscriber);
        return AskAsync<PeerRequests.Done>(new PeerRequests.Unsubscribe(subscriber));
    }

    /// <summary>Calls a method for every <see cref="IPeerEvent"/>, one at a time. It may be slow; its exceptions are logged.</summary>
    /// <returns>The subscription; dispose it to end it.</returns>
    public async Task<IAsyncDisposable> SubscribeAsync(Action<IPeerEvent> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        var subscriber = await Extension.Guardian
            .Ask<IActorRef>(new HyperTokenGuardian.StartSubscriber(Actor, handler), _timeout).ConfigureAwait(false);
        await AskAsync<PeerRequests.Done>(new PeerRequests.Subscribe(subscriber, new Interest(WantsBatches: true))).ConfigureAwait(false);
        return new Subscription(subscriber, _timeout);
    }

    /// <summary>Starts a companion: an actor, such as a relay, that belongs to the peer and also receives internal messages.</summary>
    /// <param name="companion">The actor.</param>
    /// <param name="name">The prefix of the actor's name. The peer's id follows it.</param>
    /// <param name="interest">Which messages the actor receives, and whether in batches.</param>
    internal async Task<IActorRef> StartCompanionAsync(Props companion, string name, Interest interest = default)
    {
        var actor = await Extension.Guardian.Ask<IActorRef>(new HyperTokenGuardian.StartCompanion(companion, $"{name}-{Id.ShortId}"), _timeout).ConfigureAwait(false);
        await AskAsync<PeerRequests.Done>(new PeerRequests.Subscribe(actor, interest with { IsCompanion = true })).ConfigureAwait(false);
        return actor;
    }

    private sealed class Subscription : IAsyncDisposable
    {
        private readonly IActorRef _subscriber;
        private readonly TimeSpan _timeout;

        public Subscription(IActorRef subscriber, TimeSpan timeout)
        {
            _subscriber = subscriber;
            _timeout = timeout;
        }

        public async ValueTask DisposeAsync() => await _subscriber.GracefulStop(_timeout).ConfigureAwait(false);
    }
}
