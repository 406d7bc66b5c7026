using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Handshake;

/// <summary>Decides which of two open links to the same peer stays. Both ends reach the same verdict without negotiating.</summary>
internal static class DuplicateLink
{
    internal enum Verdict
    {
        /// <summary>The second link replaces the first.</summary>
        Replaces,

        /// <summary>The first link stays.</summary>
        Redundant,

        /// <summary>
        /// The second link comes from another machine with the same key. The first stays, or the machines would disconnect each other
        /// forever.
        /// </summary>
        DuplicateIdentity,
    }

    /// <summary>
    /// If both peers have dialled, both keep the link that the smaller id dialled. If one has dialled twice, its first link is dead,
    /// unless the second is inbound from another address: see <see cref="Verdict.DuplicateIdentity"/>.
    /// </summary>
    public static Verdict Decide(in PeerId self, (Contact Remote, bool IsOutbound) first, (Contact Remote, bool IsOutbound) second)
    {
        var keepsOutbound = self.CompareTo(second.Remote.Id) < 0;
        if (first.IsOutbound != second.IsOutbound)
            return first.IsOutbound == keepsOutbound ? Verdict.Redundant : Verdict.Replaces;

        // A peer that reconnects has the same address as before.
        return !second.IsOutbound && second.Remote.Address != first.Remote.Address ? Verdict.DuplicateIdentity : Verdict.Replaces;
    }
}
