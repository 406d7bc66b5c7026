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
    /// If only one link is between members, both peers keep that one.
    /// </summary>
    public static Verdict Decide(in PeerId self, Candidate first, Candidate second)
    {
        if (!second.IsOutbound && IsNewerOfSameProcess(second.Remote, first.Remote))
            return Verdict.Replaces;

        // A peer that reconnects has the same address as before.
        if (!first.IsOutbound && !second.IsOutbound && second.Remote.Address != first.Remote.Address)
            return Verdict.DuplicateIdentity;

        if (Outranks(first, second))
            return Verdict.Redundant;
        if (Outranks(second, first))
            return Verdict.Replaces;

        var keepsOutbound = self.CompareTo(second.Remote.Id) < 0;
        return first.IsOutbound != second.IsOutbound && first.IsOutbound == keepsOutbound ? Verdict.Redundant : Verdict.Replaces;
    }

    /// <summary>
    /// Whether a link stays beside another, whichever came first. A member that hears of a new node's peer before it hears of the node
    /// dials the address for outside peers. That link proves no membership, so durable topics cannot use it.
    /// </summary>
    public static bool Outranks(Candidate link, Candidate other) => link.IsBetweenMembers && !other.IsBetweenMembers;

    private static bool IsNewerOfSameProcess(Contact record, Contact other) =>
        record.Sequence > other.Sequence && record.Sequence - other.Sequence < MaxRecordsApart;

    /// <summary>One of the two links. It is between members if it proves that both ends belong to one cluster.</summary>
    internal readonly record struct Candidate(Contact Remote, bool IsOutbound, bool IsBetweenMembers = false);
}
