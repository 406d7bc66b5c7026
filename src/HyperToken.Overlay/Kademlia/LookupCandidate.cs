using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>The progress of a lookup with one contact.</summary>
internal enum CandidateState : byte
{
    /// <summary>Known, but not queried yet.</summary>
    Heard,

    /// <summary>Queried, and still within the time-out.</summary>
    InFlight,

    /// <summary>Queried and timed out. Another query has taken its slot, but an answer still counts.</summary>
    Late,

    /// <summary>Answered.</summary>
    Answered,

    /// <summary>Refused the connection, or never answered.</summary>
    Failed,
}

/// <summary>A contact that a lookup knows.</summary>
/// <param name="Contact">The contact.</param>
/// <param name="Distance">The first 64 bits of its distance from the target. They spare searches from reading the contact.</param>
/// <param name="State">The lookup's progress with it.</param>
/// <param name="Depth">The number of answers that led to it, or 0 for a contact known at the start.</param>
/// <param name="IsOnPath">Whether the contact is queried even if the lookup knows enough closer ones.</param>
/// <param name="AskedAt">The time of the query.</param>
/// <param name="LateSince">The time at which the query timed out.</param>
internal readonly record struct LookupCandidate(
    Contact Contact, ulong Distance, CandidateState State, byte Depth, bool IsOnPath = false, Instant AskedAt = default, Instant LateSince = default);
