namespace HyperToken.Overlay.Identity;

/// <summary>
/// Derives the secret that a peer shares with another one. The simulator has a model of it, because its ids have no keys.
/// </summary>
internal interface IKeyAgreement
{
    /// <summary>The length of a <see cref="Point"/>.</summary>
    const int PointBytes = 64;

    /// <inheritdoc cref="KeyPair.Point"/>
    ReadOnlyMemory<byte> Point { get; }

    /// <summary>Returns the secret, or null if the point is not the key of that id.</summary>
    byte[]? TryAgree(in PeerId other, ReadOnlySpan<byte> point);
}
