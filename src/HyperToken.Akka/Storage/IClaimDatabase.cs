using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Identity;

namespace HyperToken.Storage;

/// <summary>A file with the claims that the peers of a process keep. Calls from several threads run one at a time.</summary>
internal interface IClaimDatabase : IDisposable
{
    /// <summary>A problem of the file that does not keep it from being used, or null.</summary>
    string? Warning => null;

    /// <summary>Returns the claims of a peer, as <see cref="Claim.ToByteArray"/> has written them.</summary>
    IReadOnlyList<byte[]> Read(PeerId peer);

    /// <summary>
    /// Atomically replaces the claims of the given keys. Once the call returns, the change survives a crash of the machine.
    /// </summary>
    void Write(IReadOnlyCollection<KeyClaims> keys);
}

/// <summary>The claims that a peer keeps for a key.</summary>
/// <param name="Peer">The peer.</param>
/// <param name="Key">The key.</param>
/// <param name="Claims">The key's claims; empty if the peer has removed them.</param>
internal sealed record KeyClaims(PeerId Peer, PeerId Key, IReadOnlyList<Claim> Claims);
