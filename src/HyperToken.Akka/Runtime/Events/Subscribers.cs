using Akka.Actor;
using HyperToken.Common;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>
/// The actors that receive a peer's messages and events. Only the peer's actor uses this class, which outlives its crashes.
/// </summary>
internal sealed class Subscribers
{
    private readonly Dictionary<IActorRef, Subscriber> _all = [];

    public IEnumerable<IActorRef> Actors => _all.Keys;

    /// <summary>The number of events that were dropped for subscribers that were too slow.</summary>
    public long Dropped { get; private set; }

    public long LongestBacklogBytes => _all.Values.Select(each => each.Recipient.BacklogBytes).DefaultIfEmpty().Max();

    public void Add(IActorRef actor, Interest interest, IRecipient recipient) => _all.TryAdd(actor, new Subscriber(interest, recipient));

    public void Remove(IActorRef actor) => _all.Remove(actor);

    /// <summary>Ends the subscription of an actor that still runs.</summary>
    public void Unsubscribe(IActorRef actor)
    {
        if (_all.Remove(actor, out var subscriber))
            subscriber.Recipient.End();
    }

    public void CountDropped(int events) => Dropped += events;

    /// <summary>Returns the subscribers that get messages of a type.</summary>
    public IReadOnlyCollection<IRecipient> ReceiversOf(string type) =>
        [.. _all.Values.Where(each => each.Interest.Covers(type, clientId: null)).Select(each => each.Recipient)];

    /// <summary>Hands a message to the subscribers that it is for. Handlers get it with the next <see cref="Flush"/>.</summary>
    public void Deliver(EnvelopeBody body, int hops)
    {
        foreach (var subscriber in _all.Values)
        {
            if (subscriber.Interest.Covers(body.Type, body.ClientId))
                subscriber.Recipient.Deliver(body, hops);
        }
    }

    /// <summary>Hands the companions that follow every origin's order a message that stands for one which they do not get.</summary>
    public void DeliverPlaceholder(EnvelopeBody placeholder)
    {
        foreach (var subscriber in _all.Values)
        {
            if (subscriber.Interest is { IsCompanion: true, OnlyType: null })
                subscriber.Recipient.Deliver(placeholder, hops: 1);
        }
    }

    public void Flush()
    {
        foreach (var subscriber in _all.Values)
            subscriber.Recipient.Flush();
    }

    /// <summary>Sends an event to all subscribers, after the messages that preceded it.</summary>
    public void Tell(IPeerEvent peerEvent)
    {
        foreach (var subscriber in _all.Values)
            subscriber.Recipient.Tell(peerEvent);
    }

    /// <summary>Tells the subscribers what is left to tell, because the peer has stopped.</summary>
    public void End()
    {
        Flush();
        foreach (var subscriber in _all.Values)
            subscriber.Recipient.End();
    }

    /// <summary>Sends an internal event to the peer's companions: its helper actors, such as a relay.</summary>
    public void TellCompanions(IPeerEvent peerEvent)
    {
        foreach (var (actor, subscriber) in _all)
        {
            if (subscriber.Interest.IsCompanion)
                actor.Tell(new CompanionEvent(peerEvent));
        }
    }

    /// <summary>Reports a broadcast by the application to the companions that receive all types. Skips internal messages.</summary>
    public void NotifyOwnBroadcast(string type, ReadOnlyMemory<byte> payload)
    {
        if (Interest.IsInternal(type, clientId: null))
            return;

        foreach (var (actor, subscriber) in _all)
        {
            if (subscriber.Interest is { IsCompanion: true, OnlyType: null })
                actor.Tell(new CompanionEvent(new OwnBroadcast(type, payload)));
        }
    }

    private sealed record Subscriber(Interest Interest, IRecipient Recipient);
}

/// <summary>Which messages a subscriber gets. By default: those for the application.</summary>
/// <param name="IsCompanion">Whether the subscriber belongs to the peer, like a relay, and also receives internal messages.</param>
/// <param name="OnlyType">The only type of message that it gets, or null.</param>
internal readonly record struct Interest(bool IsCompanion = false, string? OnlyType = null)
{
    public bool Covers(string type, string? clientId) => OnlyType is null ? IsCompanion || !IsInternal(type, clientId) : OnlyType == type;

    /// <summary>Whether a message belongs to relays, topics, status or claims.</summary>
    public static bool IsInternal(string type, string? clientId) => !InternalMessageTypes.IsForApplication(type, clientId);
}

/// <summary>Wraps an event for a companion. A companion may stop before its peer, and that must not log dead letters.</summary>
internal sealed record CompanionEvent(IPeerEvent Event) : IInternalMessage
{
    /// <summary>Returns the event in a message, or the message if it is something else.</summary>
    public static object Unwrap(object message) => message is CompanionEvent wrapped ? wrapped.Event : message;
}
