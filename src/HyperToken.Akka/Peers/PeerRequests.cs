using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Peers;

/// <summary>What the application asks of a peer's actor. Answers: see each.</summary>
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

    /// <summary>Gives the send buffer to the links now. Not answered.</summary>
    internal sealed record SendPack : IDeadLetterSuppression, INoSerializationVerificationNeeded
    {
        public static readonly SendPack Instance = new();
    }

    /// <summary>Answered with <see cref="Topics.TopicsHandle"/>.</summary>
    internal sealed record StartTopics : IInternalMessage
    {
        public static readonly StartTopics Instance = new();
    }

    /// <summary>Answered with <see cref="Overlay.Peer.SendCompleted"/>.</summary>
    internal sealed record Send(PeerId Target, string Type, ReadOnlyMemory<byte> Payload, string? ClientId = null) : IInternalMessage;

    /// <summary>Answered with <see cref="Overlay.Peer.LookupCompleted"/>.</summary>
    internal sealed record FindNode(PeerId Target) : IInternalMessage;

    /// <summary>Answered with <see cref="Overlay.Peer.LocateCompleted"/>.</summary>
    internal sealed record Locate(PeerId Leaf) : IInternalMessage;

    /// <summary>Answered with <see cref="Overlay.Peer.ClaimCompleted"/>.</summary>
    internal sealed record MakeClaim(Claim Claim) : IInternalMessage;

    /// <summary>Answered with <see cref="Overlay.Peer.ClaimCompleted"/>.</summary>
    internal sealed record FindClaims(PeerId Key) : IInternalMessage;

    /// <summary>Answered with <see cref="Done"/>.</summary>
    internal sealed record SwitchStrategy(RoutingStrategy Strategy) : IInternalMessage;

    /// <summary>Answered with <see cref="PeerReport"/>.</summary>
    internal sealed record Inspect : IInternalMessage
    {
        public static readonly Inspect Instance = new();
    }

    /// <summary>Answered with <see cref="Done"/> once in force.</summary>
    internal sealed record Subscribe(IActorRef Subscriber, Interest Interest = default) : IInternalMessage;

    /// <summary>Answered with <see cref="Done"/> once in force.</summary>
    internal sealed record Unsubscribe(IActorRef Subscriber) : IInternalMessage;

    /// <summary>Says goodbye to every link, once the own last messages are acknowledged; answered with <see cref="Done"/> when that has been sent. Stopping is for the caller.</summary>
    /// <param name="Wait">The longest wait for the acknowledgements.</param>
    internal sealed record Leave(TimeSpan Wait) : IInternalMessage;

    /// <summary>A request is in force.</summary>
    internal sealed record Done : IInternalMessage
    {
        public static readonly Done Instance = new();
    }
}
