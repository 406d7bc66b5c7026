using Akka.Actor;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Runtime;

namespace HyperToken.Peers;

/// <summary>An event that a peer sends to its subscribers. Events stay within the process.</summary>
public interface IPeerEvent : INoSerializationVerificationNeeded;

/// <summary>A message for this peer or for everybody has arrived. Each arrives once.</summary>
/// <param name="Id">The message.</param>
/// <param name="Body">Its sender and content.</param>
/// <param name="Hops">How many hops it made, 1 or more.</param>
public sealed record MessageReceived(MessageId Id, EnvelopeBody Body, int Hops) : IPeerEvent;

/// <summary>
/// The first part of a large broadcast has arrived. The other parts arrive in any order, which may take minutes.
/// <see cref="MessageReceived"/> follows when the message is complete, whether or not the content is read.
/// </summary>
/// <param name="Id">The message.</param>
/// <param name="Origin">The peer that published it.</param>
/// <param name="Type">The application's name for the kind of message.</param>
/// <param name="Length">How many bytes it has.</param>
/// <param name="Content">
/// The content, to be read in order while it arrives. Reading fails with <see cref="IOException"/> if the message can never be complete, or
/// if the peer stops or crashes. If the rest arrives after a crash, the message is announced again.
/// </param>
public sealed record MessageArriving(MessageId Id, PeerId Origin, string Type, int Length, Stream Content) : IPeerEvent;

/// <summary>
/// Broadcasts have expired at other peers before this one could fetch them, because it was too slow or cut off. They may be of any type,
/// including the overlay's own. A named subscription may still get them from a log file. The event also reports messages that were
/// dropped for one slow subscriber: see <see cref="IsSubscriberTooSlow"/>.
/// </summary>
/// <param name="Origin">Their publisher. It is null if none of its recent messages arrived; the numbers may then count chunks.</param>
/// <param name="First">The <see cref="EnvelopeBody.Sequence"/> of the first missed message.</param>
/// <param name="Last">That of the last.</param>
/// <param name="Count">How many messages from the first to the last were missed.</param>
public sealed record MessagesMissed(PeerId? Origin, ulong First, ulong Last, long Count) : IPeerEvent
{
    /// <summary>
    /// Whether the messages did arrive, and were dropped for this subscriber alone, because its backlog had reached
    /// <c>hypertoken.subscriber-backlog</c>. They may then be direct messages too. <see cref="Origin"/> is null for those of many senders.
    /// </summary>
    public bool IsSubscriberTooSlow { get; init; }
}

/// <summary>
/// An author has claimed two values for the same key, or two authors have claimed it. Every peer raises this event once for each pair of
/// claims.
/// </summary>
/// <param name="First">One of the claims.</param>
/// <param name="Second">The other claim. Neither takes precedence: the application decides.</param>
public sealed record ClaimsContradicted(Claim First, Claim Second) : IPeerEvent;

/// <summary>The peer's neighbourhood has changed.</summary>
/// <param name="Contact">The neighbour.</param>
/// <param name="Change">What happened.</param>
public sealed record MembershipChanged(Contact Contact, MembershipChange Change) : IPeerEvent;

/// <summary>The peer has another role now, in a network of supernodes and leaves.</summary>
/// <param name="Role">The role.</param>
public sealed record PeerRoleChanged(PeerRole Role) : IPeerEvent;

/// <summary>The peer follows another strategy from now on.</summary>
/// <param name="From">The previous strategy; <see cref="RoutingStrategy.Auto"/> if the peer had not chosen one yet.</param>
/// <param name="To">The new strategy.</param>
/// <param name="NetworkSize">The network size that caused the switch; 0 if the application requested it.</param>
public sealed record PeerStrategyChanged(RoutingStrategy From, RoutingStrategy To, int NetworkSize) : IPeerEvent;

/// <summary>A change of a peer's neighbourhood.</summary>
public enum MembershipChange
{
    /// <summary>The contact has entered the routing table.</summary>
    ContactAdded = 0,

    /// <summary>The contact has left the routing table.</summary>
    ContactEvicted,

    /// <summary>A link to the contact is open.</summary>
    LinkOpened,

    /// <summary>The link to the contact has closed.</summary>
    LinkClosed,
}

/// <summary>The application has broadcast a message.</summary>
/// <param name="Type">The kind of message.</param>
/// <param name="Payload">The content.</param>
internal sealed record OwnBroadcast(string Type, ReadOnlyMemory<byte> Payload) : IPeerEvent;

/// <summary>The link to a neighbour broke without a goodbye. Only the peer's protocols receive this event.</summary>
internal sealed record LinkBroken(Contact Contact) : IPeerEvent;

/// <summary>The peer has begun or undone a drain. Only the peer's protocols receive this event.</summary>
internal sealed record DrainChanged : IPeerEvent;

/// <summary><see cref="PeerMemory.AddressForClients"/> has changed.</summary>
internal sealed record OwnAddressChanged : IPeerEvent;

/// <summary>A neighbour has left, or has stepped down as a supernode. Only the peer's protocols receive this event.</summary>
internal sealed record NeighbourLeft(Contact Contact) : IPeerEvent;
