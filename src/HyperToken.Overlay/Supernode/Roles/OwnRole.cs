using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Supernode;

/// <summary>
/// This peer's contact record, its <see cref="SupernodeScore"/>, and its phase in the transition between leaf and supernode.
/// </summary>
internal sealed class OwnRole(Contact self)
{
    /// <summary>The peer's own contact record.</summary>
    public Contact Self { get; private set; } = self;

    public RolePhase Phase { get; private set; }

    /// <summary>The role that others see.</summary>
    public PeerRole Role => Phase.Role();

    /// <summary>The peer's own score at the last evaluation, 0 to 1.</summary>
    public float Score { get; set; }

    /// <summary>Whether the peer meets the minimum requirements for a supernode.</summary>
    public bool IsEligible { get; set; }

    /// <summary>Whether the peer's measured upload capacity is below the minimum bandwidth of a supernode.</summary>
    public bool HasSlowUplink { get; set; }

    /// <summary>Whether the peer has to be a leaf under any strategy, because others have failed to dial it.</summary>
    public bool IsUndialable { get; set; } = self.WithheldAddress is not null;

    /// <summary>Whether the peer's role, supernodes or leaves have changed since they were last published.</summary>
    public bool HasChanged { get; set; }

    /// <summary>This peer as a candidate in an election.</summary>
    public Rival AsCandidate => new(Self, Score);

    /// <summary>Restores the supernode phase after a restart of the component, without signalling a change of role.</summary>
    public void RestoreSupernodePhase() => Phase = RolePhase.Supernode;

    public void Enter(RolePhase next, IPeerOutput output)
    {
        if (!Phase.CanChangeTo(next))
            throw new InvalidOperationException($"A peer cannot go from {Phase} to {next}.");

        var before = Role;
        Phase = next;
        if (Role == before)
            return;

        HasChanged = true;
        output.Signal(new RoleChanged(Role));
    }

    public void SetMode(ContactMode mode, IPeerOutput output)
    {
        Self = Self.With(mode);
        output.Signal(new SelfChanged(Self));
    }

    public void MoveTo(string address, IPeerOutput output)
    {
        Self = Self.MovedTo(address);
        output.Signal(new SelfChanged(Self));
    }

    /// <summary>Leaves the address out of a leaf's record, or puts it back. No peer promotes a leaf without one.</summary>
    public void SetAddress(bool isWithheld, IPeerOutput output)
    {
        if (isWithheld == (Self.WithheldAddress is not null))
            return;

        Self = Self.WithAddress(isWithheld);
        output.Signal(new SelfChanged(Self));
    }
}
