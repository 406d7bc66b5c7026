using Akka.Actor;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>
/// The application's actors that receive a peer's messages and events. Only the peer's actor uses it. It outlives that actor's crashes.
/// </summary>
internal sealed class Subscribers
{
    private readonly Dictionary<IActorRef, IRecipient> _all = [];

    public IEnumerable<IActorRef> Actors => _all.Keys;

    /// <summary>The number of events that were dropped for subscribers that were too slow.</summary>
    public long Dropped { get; private set; }

    public long LongestBacklogBytes => _all.Values.Select(each => each.BacklogBytes).DefaultIfEmpty().Max();

    public void Add(IActorRef actor, IRecipient recipient) => _all.TryAdd(actor, recipient);

    public void Remove(IActorRef actor) => _all.Remove(actor);

    /// <summary>Ends the subscription of an actor that still runs.</summary>
    public void Unsubscribe(IActorRef actor)
    {
        if (_all.Remove(actor, out var subscriber))
            subscriber.End();
    }

    public void CountDropped(int events) => Dropped += events;

    /// <summary>Returns the subscribers that get messages of a type.</summary>
    public IReadOnlyCollection<IRecipient> ReceiversOf(string type) =>
        InternalMessageTypes.IsForApplication(type, clientId: null) ? _all.Values : [];

    /// <summary>Hands the subscribers a message, unless it is internal. Handlers get it with the next <see cref="Flush"/>.</summary>
    public void Deliver(EnvelopeBody body, int hops)
    {
        if (_all.Count == 0 || !InternalMessageTypes.IsForApplication(body.Type, body.ClientId))
            return;

        foreach (var subscriber in _all.Values)
            subscriber.Deliver(body, hops);
    }

    public void Flush()
    {
        foreach (var subscriber in _all.Values)
            subscriber.Flush();
    }

    /// <summary>Sends an event to all subscribers, after the messages that preceded it.</summary>
    public void Tell(IPeerEvent peerEvent)
    {
        foreach (var subscriber in _all.Values)
            subscriber.Tell(peerEvent);
    }

    /// <summary>Tells the subscribers what is left to tell, because the peer has stopped.</summary>
    public void End()
    {
        Flush();
        foreach (var subscriber in _all.Values)
            subscriber.End();
    }
}
