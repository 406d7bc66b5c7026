namespace HyperToken.Overlay.Claims;

/// <summary>The limits on claims that a peer keeps.</summary>
public sealed record ClaimSettings
{
    /// <summary>The maximum number of keys. Beyond it, those farthest from the peer's id are removed.</summary>
    public int MaxKeys { get; init; } = 10_000;

    /// <summary>The maximum total length of claims in bytes. Beyond it, the farthest keys are removed too.</summary>
    public long MaxBytes { get; init; } = 16L << 20;

    /// <summary>The maximum number of claims of one author. Conflicting claims are kept even beyond this limit.</summary>
    public int MaxClaimsOfAuthor { get; init; } = 1_000;

    /// <summary>The maximum total length of one author's claims in bytes. Conflicting claims are kept even beyond this limit.</summary>
    public long MaxBytesOfAuthor { get; init; } = 1L << 20;

    /// <summary>
    /// The number of new claims that one author may write in a burst. It should not be below <see cref="MaxClaimsOfAuthor"/>, because a new
    /// keeper fetches all of an author's claims at once.
    /// </summary>
    public int AuthorBurst { get; init; } = 1_000;

    /// <summary>The number of new claims that one author may write per second after the burst.</summary>
    public int AuthorPerSecond { get; init; } = 10;

    /// <summary>
    /// Whether all peers in the <see cref="KeeperRange"/> of a key keep its claims, and not only the 20 closest. Simulations turn this off
    /// to measure its effect.
    /// </summary>
    internal bool UsesKeeperRange { get; init; } = true;
}
