using HyperToken.Overlay.Claims;

namespace HyperToken;

/// <summary>
/// Thrown when too few keepers confirm a put or a get of a record. The message says why. After a get, the record may have any value. After
/// a put, some keepers may have the new value, so it may still replace the old one. The application may repeat the call.
/// </summary>
public sealed class RecordUndecidedException : Exception
{
    internal RecordUndecidedException(ClaimOutcome? refusal, string message)
        : base(message) => Refusal = refusal;

    /// <summary>
    /// Why keepers have refused a put, or null if none has. <see cref="ClaimOutcome.Rejected"/> means a ban or a validator, against which
    /// repeating does not help.
    /// </summary>
    public ClaimOutcome? Refusal { get; }
}
