using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Simulation.Peers;

/// <summary>A link of a simulated machine. Links are tracked only if their number is limited or opening them takes time.</summary>
/// <param name="Remote">The peer at the other end.</param>
/// <param name="OpenAt">The time from which the link can carry frames.</param>
internal sealed record TrackedLink(Contact Remote, Instant OpenAt) : ITableLink
{
    public required Instant LastUsed { get; set; }
}
