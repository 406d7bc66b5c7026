using Akka.Actor;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>
/// The actors and readers that receive a peer's messages and events. Only the peer's actor uses it. It outlives that actor's crashes.
/// </summary>
/// <param name="peer">For the subscribers of a channel, those of its peer, which count the drops.</param>
internal sealed class Subscribers(Subscribers? peer = null)
{
    /// <summary>The key is an actor, or the recipient itself.</summary>
    private readonly Dictionary<object, IRecipient> _all = [];

    private long _dropped;
    private bool _hasEnded;

    /// <summary>Most turns deliver nothing, and must not take longer with each subscriber.</summary>
    private bool _needsFlush;

    /// <summary>Null unless the first reader of a type gets earlier messages too.</summary>
    public UnreadMessages? Unread { private get; init; }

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

    public void Add(IRecipient recipient)
    {
        if (recipient is MessageReader reader && Unread is not null)
        {
            CountDropped(Unread.HandTo(reader, reader.Type));
            recipient.Flush();
        }

        if (_hasEnded)
            recipient.End();
        else
            _all.Add(recipient, recipient);
    }

    public void Remove(MessageReader reader) => _all.Remove(reader);

    /// <summary>Any thread may call it.</summary>
    public void CountDropped(int events) => Interlocked.Add(ref (peer ?? this)._dropped, events);

    /// <summary>Returns the subscribers that get messages of a type, so that the caller can tell them something.</summary>
    public IReadOnlyCollection<IRecipient> ReceiversOf(string type)
    {
        _needsFlush = true;
        return InternalMessageTypes.IsForApplication(type, clientId: null) ? _all.Values : [];
    }

    /// <summary>Hands the subscribers a message, unless it is internal. Handlers get it with the next <see cref="Flush"/>.</summary>
    public void Deliver(EnvelopeBody body, int hops)
    {
        Unread?.Add(body, hops);
        if (_all.Count == 0 || !InternalMessageTypes.IsForApplication(body.Type, body.ClientId))
            return;

        _needsFlush = true;
        foreach (var subscriber in _all.Values)
            subscriber.Deliver(body, hops);
    }

    public void Flush()
    {
        if (!_needsFlush)
            return;

        _needsFlush = false;
        foreach (var subscriber in _all.Values)
        {
            subscriber.Flush();
            _needsFlush |= subscriber.IsFull;
        }
    }

    /// <summary>Sends an event to all subscribers, after the messages that preceded it.</summary>
    public void Tell(IPeerEvent peerEvent)
    {
        Unread?.Add(peerEvent);
        _needsFlush = true;
        foreach (var subscriber in _all.Values)
            subscriber.Tell(peerEvent);
    }

    /// <summary>Tells the subscribers what is left to tell, because the peer has stopped.</summary>
    public void End()
    {
        _hasEnded = true;
        Unread?.Clear();
        Flush();
        foreach (var subscriber in _all.Values)
            subscriber.End();
    }
}
