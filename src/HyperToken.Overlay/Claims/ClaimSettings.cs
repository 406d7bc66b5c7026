namespace HyperToken.Overlay.Claims;

/// <summary>The limits on claims that a peer keeps. A keeper that has reached one refuses new claims, and evicts none.</summary>
public sealed record ClaimSettings
{
    /// <summary>The default of <see cref="MaxBytes"/> for a keeper with a file.</summary>
    internal const long MaxBytesInFile = 4L << 30;

    /// <summary>The maximum number of keys. By default, only <see cref="MaxBytes"/> limits it.</summary>
    public int MaxKeys { get; init; } = int.MaxValue;

    /// <summary>The maximum total length of claims in bytes.</summary>
    public long MaxBytes { get; init; } = 64L << 20;

    /// <summary>The maximum number of claims of one author. By default there is none, because anybody can create authors.</summary>
    public int MaxClaimsOfAuthor { get; init; } = int.MaxValue;

    /// <summary>The maximum total length of one author's claims in bytes. By default there is none.</summary>
    public long MaxBytesOfAuthor { get; init; } = long.MaxValue;

    /// <summary>The number of new claims that one author may make in a burst, if <see cref="AuthorPerSecond"/> is set.</summary>
    public int AuthorBurst { get; init; } = 1_000;

    /// <summary>The number of new claims that one author may make per second after the burst. By default there is no limit.</summary>
    public int AuthorPerSecond { get; init; } = int.MaxValue;

    /// <summary>Whether the operator accepts that claims are lost when all their keepers stop.</summary>
    public bool IsInMemory { get; init; }

    /// <summary>The number of keepers that the network has at least. A verdict needs a majority of them, or of 20.</summary>
    public int NetworkSize { get; init; } = 1;

    /// <summary>Whether strangers can reach the network, so that each address gets only a share of a keeper.</summary>
    internal bool SharesByAddress { get; init; } = true;

    /// <summary>
    /// Whether all peers in the <see cref="KeeperRange"/> of a key keep its claims, and not only the 20 closest. Simulations turn this off
    /// to measure its effect.
    /// </summary>
    internal bool UsesKeeperRange { get; init; } = true;
}
