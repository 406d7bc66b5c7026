using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Wiring;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire.Messages;
using Envelope = HyperToken.Overlay.Broadcast.Envelope;

namespace HyperToken.Messaging.Topics;

/// <summary>The broadcasts of any type that the peer received in one <see cref="Overlay.Peer.Turn"/>.</summary>
internal sealed record BroadcastsReceived(List<EnvelopeBody> Messages) : NodeSignal;

/// <summary>An object of this node is on its way, so the node's own subscribers get it now.</summary>
internal sealed record OwnObjectBroadcast(string Topic, HostHandle Object) : NodeSignal;

internal sealed record PacketArrived(PeerId From, SessionPacket Packet) : NodeSignal;

/// <summary>Sends a packet over a link, or through other peers if there is none. It may get lost.</summary>
internal sealed record SendPacket(PeerId To, SessionPacket Packet, HostHandle Link) : NodeSignal;

/// <summary>
/// Broadcasts an object that otherwise goes only to nodes with subscribers, because logs or legacy peers need it. The peer sends the
/// receipt, if there is one, when it has done so.
/// </summary>
internal sealed record BroadcastObject(ReadOnlyMemory<byte> Payload, BroadcastsTaken? Receipt) : NodeSignal;

/// <summary>The peer has taken this many <see cref="BroadcastObject"/> signals in total.</summary>
internal sealed record BroadcastsTaken(long Count) : NodeSignal;

/// <summary>Asks the peer for the broadcasts that it still retains. The response is <see cref="RetainedBroadcastsListed"/>.</summary>
internal sealed record GetRetainedBroadcasts : NodeSignal;

/// <summary>
/// The broadcasts that the peer retains, in the order of their arrival. This signal and <see cref="BroadcastsReceived"/> never
/// overtake each other.
/// </summary>
internal sealed record RetainedBroadcastsListed(IReadOnlyList<Envelope> Envelopes) : NodeSignal;

internal sealed record TopicsReported(TopicCounters Counters) : NodeSignal;

internal abstract record TopicRequest : NodeRequest;

/// <summary>Adds a subscriber. Answered when the other nodes know of the subscriber, and its group has begun if it has one.</summary>
internal sealed record AddSubscriber(Registration Registration, HostHandle Subscriber) : TopicRequest
{
    /// <summary>Whether the subscriber receives objects without waiting for earlier ones.</summary>
    public bool IsUnordered { get; init; }

    /// <summary>Whether the subscriber first receives the objects that the peer still retains.</summary>
    public bool ReplaysRecent { get; init; }

    /// <summary>For a member: how far in the past its group begins, if the group has no cursor.</summary>
    public TimeSpan Lookback { get; init; }

    /// <summary>For a member: whether it supplies the keys by which its group is ordered.</summary>
    public bool HasOrderingKeys { get; init; }

    /// <summary>
    /// Whether the request starts the <see cref="TopicRouter"/>. Subscribers of topics and patterns instead wait until a publisher opens a
    /// session with their node.
    /// </summary>
    public bool StartsRouter => Registration.Kind is not (RegistrationKind.Topic or RegistrationKind.Pattern or RegistrationKind.Named);
}

/// <summary>
/// Removes a subscriber. Answered when no more messages will be delivered. A member of a group first has a moment to confirm its messages.
/// </summary>
internal sealed record RemoveSubscriber(Registration Registration, HostHandle Subscriber) : TopicRequest;

/// <summary>Ends all subscriptions of a subscriber that has stopped.</summary>
internal sealed record RemoveStoppedSubscriber(HostHandle Subscriber) : TopicRequest;

/// <summary>Reports a group member's outcome for a message.</summary>
internal sealed record SettleTask(OpenTask Task, Outcome Outcome) : TopicRequest;

/// <summary>Reports how many messages a group member can hold at once.</summary>
internal sealed record SetCapacity(Registration Member, int Capacity) : TopicRequest;

/// <summary>Starts the router, because an object is waiting to be routed.</summary>
internal sealed record StartRouter : TopicRequest;

/// <summary>Lists the subscribers of one topic, or of all. Answered with an array of <see cref="ListenerInfo"/>.</summary>
internal sealed record ListListeners(string? Topic, bool IsLocalOnly = false) : TopicRequest;

/// <summary>
/// Removes this node from all groups. Answered when this node's members have finished their messages, and other nodes can take over its
/// groups.
/// </summary>
internal sealed record LeaveGroups : TopicRequest;

/// <summary>
/// Shuts this node's topics down. Answered after the sessions are closed. They close when the other nodes have acknowledged everything, or
/// at the deadline.
/// </summary>
internal sealed record LeaveTopics(Instant Deadline) : TopicRequest;
