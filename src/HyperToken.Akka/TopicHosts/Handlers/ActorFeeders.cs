using Akka.Actor;
using HyperToken.Messaging.Log;

namespace HyperToken.TopicHosts;

/// <summary>
/// Tracks the local actors that have a named subscription or are in a group. An actor that subscribes again has restarted. The restart must
/// be detected on the caller's thread, before the actor takes its next message. Thread-safe.
/// </summary>
internal sealed class ActorFeeders
{
    private readonly Lock _lock = new();

    /// <summary>A group has many members, so its key includes the actor. A named subscription has only one subscriber.</summary>
    private readonly Dictionary<(SubscriptionKey Key, IActorRef? Member), ActorFeeder> _feeders = [];

    /// <summary>
    /// Returns the subscriber that feeds an actor, and starts a new one if there is none. If there is one, the actor counts as restarted,
    /// which fails the messages that it has taken but not confirmed.
    /// </summary>
    public SubscriberHost Subscribe(SubscriptionKey key, IActorRef actor, Func<SubscriberHost> create)
    {
        ActorFeeder? known;
        lock (_lock)
        {
            known = _feeders.GetValueOrDefault(KeyOf(key, actor));
            if (known is not { Subscriber.IsStopping: false } || !known.Actor.Equals(actor))
            {
                var subscriber = create();
                subscriber.Feeder = _feeders[KeyOf(key, actor)] = new ActorFeeder(subscriber, actor);
                subscriber.Start();
                return subscriber;
            }
        }

        known.OnSubscribedAgain();
        return known.Subscriber;
    }

    public ActorFeeder? Find(SubscriptionKey key, IActorRef? actor)
    {
        lock (_lock)
            return _feeders.GetValueOrDefault(KeyOf(key, actor));
    }

    public void Remove(ActorFeeder? feeder)
    {
        lock (_lock)
        {
            if (feeder is not null && Find(feeder.Subscriber.Key, feeder.Actor) == feeder)
                _feeders.Remove(KeyOf(feeder.Subscriber.Key, feeder.Actor));
        }
    }

    public void OnStopped(IActorRef actor)
    {
        ActorFeeder[] stopped;
        lock (_lock)
            stopped = [.. _feeders.Values.Where(feeder => feeder.Actor.Equals(actor))];

        Array.ForEach(stopped, feeder => feeder.OnActorStopped());
    }

    private static (SubscriptionKey, IActorRef?) KeyOf(SubscriptionKey key, IActorRef? actor) => (key, key.IsGroup ? actor : null);
}
