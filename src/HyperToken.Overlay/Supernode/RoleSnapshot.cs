using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// An immutable copy of a peer's role, supernodes and leaves at one moment. Broadcasts and direct messages read it without asking the
/// component that owns the role.
/// </summary>
public sealed class RoleSnapshot
{
    /// <summary>A leaf without a supernode.</summary>
    public static readonly RoleSnapshot Unattached = new(PeerRole.Leaf, [], [], []);

    internal RoleSnapshot(PeerRole role, Contact[] supernodes, Contact[] primaryLeaves, Contact[] standbyLeaves)
    {
        Role = role;
        Supernodes = supernodes;
        PrimaryLeaves = primaryLeaves;
        StandbyLeaves = standbyLeaves;
    }

    /// <summary>The peer's role.</summary>
    public PeerRole Role { get; }

    /// <summary>The supernodes that a leaf is attached to, the primary first.</summary>
    public IReadOnlyList<Contact> Supernodes { get; }

    /// <summary>The leaves that get payloads from this supernode.</summary>
    public IReadOnlyList<Contact> PrimaryLeaves { get; }

    /// <summary>The leaves that get only message ids from this supernode.</summary>
    public IReadOnlyList<Contact> StandbyLeaves { get; }

    /// <summary>Whether the peer relies on supernodes. Such a peer forwards no broadcasts and is in no routing table.</summary>
    public bool IsLeaf => Role != PeerRole.Supernode;

    /// <summary>The supernode that a leaf sends its messages to. Null for supernodes, and for leaves without one.</summary>
    public Contact? Primary => IsLeaf && Supernodes.Count > 0 ? Supernodes[0] : null;

    /// <summary>The standby leaves that were primary ones before, each with the time at which that ended.</summary>
    internal IReadOnlyList<(Contact Leaf, Instant Until)> FormerPrimaryLeaves { get; init; } = [];

    internal RoleSnapshot WithoutSupernode(PeerId id) =>
        new(Role, [.. Supernodes.Where(supernode => supernode.Id != id)], [.. PrimaryLeaves], [.. StandbyLeaves]);
}

/// <summary>A peer's role in a network of supernodes and leaves. The values are on the wire.</summary>
public enum PeerRole : byte
{
    /// <summary>Attached to supernodes, which send it all messages. It is in no routing table.</summary>
    Leaf = 0,

    /// <summary>A leaf that has asked its supernodes for permission to become one.</summary>
    Candidate = 1,

    /// <summary>Forwards messages to other supernodes, and to and from the leaves attached to it.</summary>
    Supernode = 2,
}
