namespace HyperToken.Overlay.Supernode;

/// <summary>The steps by which a peer changes its <see cref="PeerRole"/>.</summary>
internal enum RolePhase
{
    /// <summary>The peer relies on supernodes, or looks for some.</summary>
    Leaf = 0,

    /// <summary>A supernode has invited the peer to become one. The peer waits for the votes of its supernodes.</summary>
    Applying,

    /// <summary>The peer joins the mesh of supernodes. It stays attached as a leaf until its routing table is filled.</summary>
    Entering,

    /// <summary>The peer is a supernode and accepts leaves.</summary>
    Supernode,

    /// <summary>
    /// There are too many supernodes, or this one is too weak. The peer accepts no new leaves, and becomes a leaf once it has supernodes of
    /// its own.
    /// </summary>
    SteppingDown,
}

/// <summary>The order of the phases.</summary>
internal static class RolePhases
{
    /// <summary>The role that others see.</summary>
    public static PeerRole Role(this RolePhase phase) => phase switch
    {
        RolePhase.Leaf => PeerRole.Leaf,
        RolePhase.Applying or RolePhase.Entering => PeerRole.Candidate,
        _ => PeerRole.Supernode,
    };

    /// <summary>Whether a peer can go from one phase to another.</summary>
    public static bool CanChangeTo(this RolePhase phase, RolePhase next) => (phase, next) switch
    {
        // The usual promotion and demotion.
        (RolePhase.Leaf, RolePhase.Applying) or (RolePhase.Applying, RolePhase.Entering) or (RolePhase.Entering, RolePhase.Supernode) =>
            true,
        (RolePhase.Supernode, RolePhase.SteppingDown) or (RolePhase.SteppingDown, RolePhase.Leaf) => true,

        // The supernodes rejected the candidate.
        (RolePhase.Applying, RolePhase.Leaf) => true,

        // The peer wins an election, or changes to a strategy without roles, in which every peer acts as a supernode.
        (RolePhase.Leaf, RolePhase.Entering) or (RolePhase.SteppingDown, RolePhase.Supernode) => true,

        // The peer starts as a supernode.
        (RolePhase.Leaf, RolePhase.Supernode) => true,
        _ => false,
    };
}
