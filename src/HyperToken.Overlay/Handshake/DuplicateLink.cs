using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Handshake;

/// <summary>Decides which of two open links to the same peer stays. Both ends reach the same verdict without negotiating.</summary>
internal static class DuplicateLink
{
    /// <summary>
    /// A process numbers its records from its start time in microseconds. So the numbers of one process are closer than this, and those
    /// of two are not.
    /// </summary>
    private const ulong MaxRecordsApart = 1000;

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
    /// unless the second is inbound from another address: see <see cref="Verdict.DuplicateIdentity"/>. The first link is also dead if the
    /// other peer's process dials with a record that has never come over that link, as it does when its machine has a new address.
    /// </summary>
    public static Verdict Decide(in PeerId self, (Contact Remote, bool IsOutbound) first, (Contact Remote, bool IsOutbound) second)
    {
        if (!second.IsOutbound && IsNewerOfSameProcess(second.Remote, first.Remote))
            return Verdict.Replaces;

        var keepsOutbound = self.CompareTo(second.Remote.Id) < 0;
        if (first.IsOutbound != second.IsOutbound)
            return first.IsOutbound == keepsOutbound ? Verdict.Redundant : Verdict.Replaces;

        // A peer that reconnects has the same address as before.
        return !second.IsOutbound && second.Remote.Address != first.Remote.Address ? Verdict.DuplicateIdentity : Verdict.Replaces;
    }

    private static bool IsNewerOfSameProcess(Contact record, Contact other) =>
        record.Sequence > other.Sequence && record.Sequence - other.Sequence < MaxRecordsApart;
}
