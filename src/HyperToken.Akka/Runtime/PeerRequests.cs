using Akka.Actor;
using Akka.Event;
using HyperToken.Common;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>The application's requests to a peer's actor.</summary>
internal static class PeerRequests
{
    /// <summary>Answered with <see cref="Done"/> when the peer can be reached.</summary>
    internal sealed record AwaitStart : IInternalMessage
    {
        public static readonly AwaitStart Instance = new();
    }

    /// <summary>Answered with <see cref="Overlay.Peer.JoinCompleted"/>.</summary>
    internal sealed record Join(IReadOnlyList<Contact> Seeds) : IInternalMessage;

    /// <summary>Answered with <see cref="Overlay.Peer.MaintenanceCompleted"/>.</summary>
    internal sealed record Maintain : IInternalMessage
    {
        public static readonly Maintain Instance = new();
    }

    /// <summary>Hands the peer's own messages to the links, because it is about to stop. It has no response.</summary>
    internal sealed record SendLastMessages : IDeadLetterSuppression, INoSerializationVerificationNeeded
    {
        public static readonly SendLastMessages Instance = new();
    }

    /// <summary>Answered with <see cref="Overlay.Peer.SendCompleted"/>.</summary>
    internal sealed record Send(PeerId Target, string Type, ReadOnlyMemory<byte> Payload, string? ClientId = null) : IInternalMessage;

    /// <summary>Answered with <see cref="Overlay.Peer.LookupCompleted"/>.</summary>
    internal sealed record FindNode(PeerId Target) : IInternalMessage;

    /// <summary>Answered with <see cref="Overlay.Peer.LocateCompleted"/>.</summary>
    internal sealed record Locate(PeerId Leaf) : IInternalMessage;

    /// <summary>Answered with <see cref="Overlay.Peer.ClaimCompleted"/>.</summary>
    internal sealed record AskKeepers(PeerId Key, Claim? Claim, ClaimCaller Caller) : IInternalMessage;

    /// <summary>Answered with <see cref="Overlay.Peer.ClaimCompleted"/>.</summary>
    internal sealed record AskForRecord(NamedRecordCall Call) : IInternalMessage;

    /// <summary>Answered with <see cref="ClaimStoreUsed"/>. The work may run on any thread.</summary>
    internal sealed record UseClaimStore(Func<ClaimStore, object> Work) : IInternalMessage;

    /// <summary>The result is null if the disk has failed.</summary>
    internal sealed record ClaimStoreUsed(object? Result) : IInternalMessage;

    /// <summary>Answered with <see cref="Done"/>.</summary>
    internal sealed record SwitchStrategy(RoutingStrategy Strategy) : IInternalMessage;

    /// <summary>Answered with <see cref="Done"/>.</summary>
    internal sealed record Ban(PeerId Peer, TimeSpan Duration) : IInternalMessage;

    /// <summary>Answered with whether the peer was banned.</summary>
    internal sealed record Unban(PeerId Peer) : IInternalMessage;

    /// <summary>Answered with <see cref="PeerReport"/>.</summary>
    internal sealed record GetReport : IInternalMessage
    {
        public static readonly GetReport Instance = new();
    }

    /// <summary>Answered with <see cref="Done"/>.</summary>
    internal sealed record Subscribe(IActorRef Subscriber, IRecipient Recipient) : IInternalMessage;

    /// <summary>Answered with <see cref="Done"/>.</summary>
    internal sealed record Unsubscribe(IActorRef Subscriber) : IInternalMessage;

    /// <summary>
    /// Sends a goodbye over every link once the peer's last messages are acknowledged, and is then answered with <see cref="Done"/>. The
    /// caller must stop the actor.
    /// </summary>
    /// <param name="Wait">The wait for the acknowledgements.</param>
    /// <param name="Limit">The longest wait, while the messages make progress.</param>
    internal sealed record Stop(TimeSpan Wait, TimeSpan Limit) : IInternalMessage;

    /// <summary>Answered with <see cref="Overlay.Broadcast.SendProgress"/>.</summary>
    internal sealed record GetSendProgress : IInternalMessage
    {
        public static readonly GetSendProgress Instance = new();
    }

    /// <summary>The peer's life cycle has begun or undone a drain. Answered with <see cref="Done"/>.</summary>
    internal sealed record FollowDrain : IInternalMessage
    {
        public static readonly FollowDrain Instance = new();
    }

    /// <summary>A request has taken effect.</summary>
    internal sealed record Done : IInternalMessage
    {
        public static readonly Done Instance = new();
    }
}
