using Akka.Actor;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Status;
using HyperToken.Overlay.Topics;

namespace HyperToken.Peers;

/// <summary>
/// The actors that receive a peer's messages and events. Only the peer's actor uses this class, which outlives its crashes.
/// </summary>
internal sealed class Subscribers
{
    private readonly Dictionary<IActorRef, Subscriber> _all = [];
    private bool _hasBatches;

    public IEnumerable<IActorRef> Actors => _all.Keys;

    public void Add(IActorRef actor, Interest interest) => _all.TryAdd(actor, new Subscriber(interest));

    public void Remove(IActorRef actor) => _all.Remove(actor);

    /// <summary>Returns the actors that get messages of a type.</summary>
    public IReadOnlyCollection<IActorRef> ReceiversOf(string type) =>
        [.. _all.Where(each => each.Value.Interest.Covers(type, clientId: null)).Select(each => each.Key)];

    /// <summary>Hands a message to the actors that it is for. Those that want batches get it with the next <see cref="Flush"/>.</summary>
    public void Deliver(EnvelopeBody body, int hops)
    {
        MessageReceived? single = null;
        foreach (var (actor, subscriber) in _all)
        {
            if (!subscriber.Interest.Covers(body.Type, body.ClientId))
                continue;

            _hasBatches |= subscriber.Interest.WantsBatches;
            if (subscriber.Interest.WantsBatches)
                (subscriber.Batch ??= []).Add((body, hops));
            else
                actor.Tell(subscriber.Wrap(single ??= new MessageReceived(body.Id, body, hops)));
        }
    }

    public void Flush()
    {
        if (!_hasBatches)
            return;

        _hasBatches = false;
        foreach (var (actor, subscriber) in _all)
        {
            if (subscriber.Batch is { } batch)
                actor.Tell(new MessagesReceived(batch));

            subscriber.Batch = null;
        }
    }

    /// <summary>Sends an event to all subscribers, after the messages that preceded it.</summary>
    public void Tell(IPeerEvent peerEvent)
    {
        Flush();
        foreach (var (actor, subscriber) in _all)
            actor.Tell(subscriber.Wrap(peerEvent));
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
        if (type is TopicMessage.MessageType or RelayComponent.MessageType or StatusQuestion.MessageType or ClaimConflict.MessageType)
            return;

        foreach (var (actor, subscriber) in _all)
        {
            if (subscriber.Interest is { IsCompanion: true, OnlyType: null })
                actor.Tell(new CompanionEvent(new OwnBroadcast(type, payload)));
        }
    }

    private sealed class Subscriber(Interest interest)
    {
        public Interest Interest => interest;

        public List<(EnvelopeBody Body, int Hops)>? Batch { get; set; }

        public object Wrap(IPeerEvent peerEvent) => interest.IsCompanion ? new CompanionEvent(peerEvent) : peerEvent;
    }
}

/// <summary>Which messages a subscriber gets, and how. By default: those for the application, one by one.</summary>
/// <param name="IsCompanion">Whether the subscriber belongs to the peer, like a relay, and also receives internal messages.</param>
/// <param name="WantsBatches">Whether it gets a <see cref="MessagesReceived"/> in place of each <see cref="MessageReceived"/>.</param>
/// <param name="OnlyType">The only type of message that it gets, or null.</param>
internal readonly record struct Interest(bool IsCompanion = false, bool WantsBatches = false, string? OnlyType = null)
{
    public bool Covers(string type, string? clientId) => OnlyType is null ? IsCompanion || !IsInternal(type, clientId) : OnlyType == type;

    /// <summary>Whether a message belongs to relays, topics, status or claims.</summary>
    public static bool IsInternal(string type, string? clientId) => !MessageFilter.IsForApplication(type, clientId);
}

/// <summary>Wraps an event for a companion. A companion may stop before its peer, and that must not log dead letters.</summary>
internal sealed record CompanionEvent(IPeerEvent Event) : IInternalMessage
{
    /// <summary>Returns the event in a message, or the message if it is something else.</summary>
    public static object Unwrap(object message) => message is CompanionEvent wrapped ? wrapped.Event : message;
}

/// <summary>The messages that the peer has delivered since the last <c>Flush</c>, typically those of one read of a link.</summary>
internal sealed record MessagesReceived(List<(EnvelopeBody Body, int Hops)> Messages) : IInternalMessage;
