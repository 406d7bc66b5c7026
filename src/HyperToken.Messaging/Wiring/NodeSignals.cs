using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Wiring;

/// <summary>A link has opened, or has replaced another one to the same peer.</summary>
/// <param name="Contact">The other side.</param>
/// <param name="ClusterAddress">Its address in the cluster if the link proves that it is a member, otherwise null.</param>
/// <param name="Abilities">The frames that it accepts.</param>
internal sealed record NeighbourLinked(Contact Contact, string? ClusterAddress, LinkAbilities Abilities) : NodeSignal
{
    /// <summary>The host's link, if the topic component may send its packets over it.</summary>
    public HostHandle Link { get; init; }
}

internal sealed record NeighbourUnlinked(PeerId Id) : NodeSignal;

/// <summary>A peer is now neither linked nor in the routing table.</summary>
internal sealed record NeighbourGone(PeerId Id) : NodeSignal;

/// <summary>Lists the other members of the cluster, reachable or not. It is sent only while this node is a member itself.</summary>
internal sealed record ClusterMembersChanged(IReadOnlyList<string> Others) : NodeSignal;

/// <summary>The peer has started or finished its first attempt to join the network.</summary>
internal sealed record JoiningChanged(bool IsJoining) : NodeSignal;

/// <summary>Opens a link, unless there is one.</summary>
internal sealed record Connect(Contact To) : NodeSignal;

/// <summary>The response to a request of the application. Most requests have no result.</summary>
internal sealed record Answer(HostHandle Caller, object? Result) : NodeSignal;

/// <summary>Warns the operator. A host may leave out warnings that repeat a subject.</summary>
internal sealed record Warning(string Subject, string Message) : NodeSignal;
