using HyperToken.Messaging.Log;
using HyperToken.Messaging.Topics;
using HyperToken.Messaging.Wiring;

namespace HyperToken.Messaging.Parts;

/// <summary>
/// Connects the parts of a node: its peer, its log and its topics. They share no state, and this is the only place that decides which
/// part receives which signal. So a simulated node and a live one behave the same.
/// </summary>
internal static class NodeWiring
{
    /// <exception cref="ArgumentOutOfRangeException">The signal has no addressee, because a new signal was not wired.</exception>
    public static NodePart AddresseesOf(NodeSignal signal) => signal switch
    {
        // The peer reports what it receives, and handles everything that needs its links.
        NeighbourLinked or NeighbourUnlinked or ClusterMembersChanged => NodePart.Log | NodePart.Topics,
        BroadcastsKept or LogFrameArrived or PeerCrashed or MemberHasNoPeer or DirectoryFound or HandOverLog => NodePart.Log,
        DrainingChanged or PeerLeft => NodePart.Log,
        BroadcastsReceived or OwnObjectBroadcast or PacketArrived or NeighbourGone or JoiningChanged => NodePart.Topics,
        BroadcastsTaken or RetainedBroadcastsListed => NodePart.Topics,
        SendLogFrame or SendPacket or Connect or ConnectToMember or FindDirectory or BroadcastObject or GetRetainedBroadcasts =>
            NodePart.Peer,
        LogInputRead or DiskWaitEnded or LogHandedOver or LogReported or TopicsReported => NodePart.Peer,
        LogRequest => NodePart.Peer, // The peer starts the log if necessary, and passes the request on.

        StartSubscription or StopSubscriptions or SubscriberStopped or DeliverySettled or GapDelivered or SteeringRequest => NodePart.Log,

        // A group is a named subscription whose subscriber is the group's dispatcher, which runs in the topics.
        SubscriberSignal { Key.IsGroup: true } => NodePart.Topics,
        SubscriberSignal => NodePart.Application,

        TopicRequest => NodePart.Topics,

        PublishDurably or ReadPayload => NodePart.Log,
        DurableObjectsAccepted or DurableRoleChanged or PayloadRead => NodePart.Topics,
        DurablePublishEnded => NodePart.Application,
        Answer or Warning or CursorResolved or HoldingsChanged => NodePart.Application,
        _ => throw new ArgumentOutOfRangeException(nameof(signal), signal, "This signal is not wired to any part of a node."),
    };
}

/// <summary>The parts of a node. Each has one owner: an actor, or a field of a simulated node.</summary>
[Flags]
internal enum NodePart
{
    None = 0,
    Peer = 1,

    /// <summary><see cref="LogComponent"/>.</summary>
    Log = 2,

    /// <summary><see cref="TopicComponent"/>.</summary>
    Topics = 4,

    /// <summary>The callers, the subscribers and the operator.</summary>
    Application = 8,
}
