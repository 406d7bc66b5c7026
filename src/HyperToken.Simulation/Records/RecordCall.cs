using HyperToken.Overlay;
using HyperToken.Overlay.Claims;

namespace HyperToken.Simulation.Records;

/// <summary>A put or a get of one of the application's records, and how it has ended.</summary>
/// <param name="number">Identifies the call. A put's value begins with it.</param>
/// <param name="peer">The index of the peer that makes it.</param>
/// <param name="call">The call.</param>
internal sealed class RecordCall(int number, int peer, NamedRecordCall call)
{
    public int Number => number;

    public int Peer => peer;

    public NamedRecordCall Call => call;

    public bool IsPut => call.Author is not null;

    /// <summary>It stays <see cref="Instant.Never"/> if the peer is down at that time.</summary>
    public Instant BegunAt { get; set; } = Instant.Never;

    /// <summary>When the result has come, or the peer has restarted without one.</summary>
    public Instant EndedAt { get; set; } = Instant.Never;

    public ClaimResult? Result { get; set; }

    /// <summary>The version that was confirmed or found, or null if none was.</summary>
    public Claim? Record => Result is { Verdict: ClaimVerdict.Claimed, Claims: [var record] } ? record : null;

    public override string ToString() => FormattableString.Invariant(
        $"{(IsPut ? "put" : "get")} {number} of '{call.Name}' by peer {peer} at {(BegunAt - Instant.Zero).TotalSeconds:0.0} s");
}
