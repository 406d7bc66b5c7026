using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Claims;

/// <summary>The combined responses of a key's keepers.</summary>
/// <param name="Key">The key.</param>
/// <param name="Claims">No claim, one claim, or two conflicting claims. A claim that this request made comes first.</param>
/// <param name="Keepers">
/// The number of peers that keep the claim until it expires. If a read finds a conflict, either claim counts. The number is capped
/// at <see cref="MaxKeepers"/>.
/// </param>
/// <param name="Answers"><paramref name="Keepers"/> plus the number of peers that responded without the claim.</param>
public sealed record ClaimResult(PeerId Key, IReadOnlyList<Claim> Claims, int Keepers, int Answers)
{
    /// <summary>The target number of keepers for a key. Every network with at least this many peers reaches it.</summary>
    public const int MaxKeepers = 20;

    /// <summary>The conclusion from all responses. Act on this, and not on the counts.</summary>
    public ClaimVerdict Verdict { get; init; }

    /// <summary>A sentence that says why the verdict is <see cref="ClaimVerdict.Undecided"/>, or null for any other.</summary>
    public string? Reason { get; init; }

    /// <summary>
    /// The number of keepers that did not respond, and so may have a claim that <see cref="Claims"/> lacks. It includes those that have
    /// vanished within the last ten minutes, unless others have taken their places.
    /// </summary>
    public int SilentKeepers { get; init; }

    /// <summary>The most frequent reason why keepers refused the new claim, or null if none refused it.</summary>
    public ClaimOutcome? Refusal { get; init; }

    /// <summary>Whether two claims contradict each other.</summary>
    public bool IsConflict => Claims.Count > 1;

    /// <summary>Whether this peer has refused the claim for good before any keeper got it.</summary>
    internal bool IsWithheld { get; init; }

    /// <summary>The number of peers that were queried, most of them only for closer contacts.</summary>
    internal int PeersQueried { get; init; }

    /// <summary>
    /// The time since the expiry of a claim that a keeper still has. This peer's clock is ahead of the keeper's by at least this much.
    /// </summary>
    internal TimeSpan ClockSkew { get; init; }
}

/// <summary>What a key's keepers have proved about it.</summary>
public enum ClaimVerdict
{
    /// <summary>Too few keepers could tell. The key may have any claim, and a new claim may be stored. Ask again later.</summary>
    Undecided,

    /// <summary>A majority of the keepers knows that the key has no claim.</summary>
    Unclaimed,

    /// <summary>A majority of the keepers stores the one claim in <see cref="ClaimResult.Claims"/>, and none knows another.</summary>
    Claimed,

    /// <summary>The key has two claims that contradict each other.</summary>
    Contradicted,
}
