using HyperToken.Overlay.Identity;

namespace HyperToken.Actors;

/// <summary>The state of a peer's validator and bans. Its counters have the outcomes for the broadcasts of other peers.</summary>
/// <param name="HasValidator">Whether the application has given the peer a validator.</param>
/// <param name="Waiting">The broadcasts of other peers that wait for a verdict.</param>
/// <param name="OwnRefused">The application's own broadcasts that were not published for want of a verdict, or because of it.</param>
/// <param name="Bans">The bans that hold, with the time that each has left, shortest first.</param>
internal sealed record ValidationReport(bool HasValidator, int Waiting, long OwnRefused, IReadOnlyList<(PeerId Peer, TimeSpan Left)> Bans)
{
    public static ValidationReport None { get; } = new(HasValidator: false, Waiting: 0, OwnRefused: 0, Bans: []);
}
