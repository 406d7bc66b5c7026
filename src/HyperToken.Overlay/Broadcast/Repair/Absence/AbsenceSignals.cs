using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>
/// The machine was suspended, and the protocol's time has jumped by <c>Slept</c> (see <see cref="SleepRule"/>). The host passes this to
/// the peer before any other input with the new time.
/// </summary>
internal sealed record PeerWoke(TimeSpan Slept) : PeerSignal;

/// <summary>The peer was out of contact for so long that broadcasts of that time may have expired at all other peers.</summary>
/// <param name="Since">When that began. If it is null, it began at some time after the previous such signal, or after the start.</param>
/// <param name="Until">When the peer was in contact again.</param>
/// <param name="IsWitnessed">Whether a neighbour has named such a broadcast.</param>
internal sealed record AbsenceNoticed(Instant? Since, Instant Until, bool IsWitnessed) : PeerSignal
{
    /// <summary>A peer without a signed contact knows only the peers of its process, which have slept with it.</summary>
    public bool MayHaveCostMessages(Contact self) => IsWitnessed || self.IsSigned;
}
