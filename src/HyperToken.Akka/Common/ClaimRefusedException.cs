using HyperToken.Overlay.Claims;

namespace HyperToken;

/// <summary>Thrown when a claim or a record was not sent to any keeper, and trying again will not help. The message says why.</summary>
public sealed class ClaimRefusedException : Exception
{
    internal ClaimRefusedException(ClaimOutcome refusal, string message)
        : base(message) => Refusal = refusal;

    /// <summary><see cref="ClaimOutcome.Rejected"/> by the peer's own validator, or <see cref="ClaimOutcome.NoFile"/>.</summary>
    public ClaimOutcome Refusal { get; }
}
