using Akka.Actor;

namespace HyperToken.LifeCycle;

/// <summary>The cluster around a peer, whose members keep each other's cursors. Thread-safe.</summary>
internal interface ICluster
{
    /// <summary>This node's address, without the UID that changes at each start.</summary>
    string Self { get; }

    /// <summary>Whether this node is not up yet.</summary>
    bool IsJoining { get; }

    /// <summary>Whether this node has found its cluster, or has formed one.</summary>
    bool HasMembers { get; }

    /// <summary>The number of members, including this node and those that are unreachable.</summary>
    int MemberCount { get; }

    /// <summary>Whether the node has no cluster settings, and so will never have other members.</summary>
    bool IsSingleProcess { get; }

    /// <summary>Why this node knows that the others have expelled it, or null.</summary>
    string? ExpulsionReason { get; }

    /// <summary>Tells a peer's actor of the other members, for its protocols, until that actor stops.</summary>
    /// <param name="peer">The actor.</param>
    /// <param name="linked">Lists the addresses of the peer's neighbours.</param>
    /// <param name="grace">How long an exited member is still reported while it remains a neighbour.</param>
    void ReportMembersTo(IActorRef peer, Func<IEnumerable<string>> linked, TimeSpan grace);

    /// <summary>Lists what should change in the cluster before production.</summary>
    IEnumerable<string> Advise();

    /// <summary>Extracts the cluster node's address from a peer's address. Returns null if it contains none.</summary>
    string? NodeIn(string peerAddress);
}
