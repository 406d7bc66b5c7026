using Akka.Actor;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>
/// The actors and readers that receive a peer's messages and events. Only the peer's actor uses it. It outlives that actor's crashes.
/// </summary>
internal sealed class Subscribers
{
    /// <summary>The key is an actor, or a reader itself.</summary>
    private readonly Dictionary<object, IRecipient> _all = [];

    private long _dropped;

    public IEnumerable<IActorRef> Actors => _all.Keys.OfType<IActorRef>();

    /// <summary>The number of events that were dropped because a subscriber was too slow, or could not read them.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    public long LongestBacklogBytes => _all.Values.Select(each => each.BacklogBytes).DefaultIfEmpty().Max();

    public void Add(IActorRef actor, IRecipient recipient) => _all.TryAdd(actor, recipient);

    public void Remove(IActorRef actor) => _all.Remove(actor);

    /// <summary>Ends the subscription of an actor that still runs.</summary>
    public void Unsubscribe(IActorRef actor)
    {
        if (_all.Remove(actor, out var subscriber))
            subscriber.End();
    }

    public void Add(MessageReader reader) => _all.Add(reader, reader);

    public void Remove(MessageReader reader) => _all.Remove(reader);

    /// <summary>Any thread may call it.</summary>
    public void CountDropped(int events) => Interlocked.Add(ref _dropped, events);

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
