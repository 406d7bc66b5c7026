using System.Security.Cryptography;
using HyperToken.Overlay.Identity;

namespace HyperToken.Simulation.Requests;

/// <summary>
/// Stands in for Diffie-Hellman, because a simulated id is the hash of no key. The exchange of keys and the encryption are the real ones.
/// </summary>
internal sealed class ModelledKeys(PeerId self) : IKeyAgreement
{
    public ReadOnlyMemory<byte> Point { get; } = Join(self, self);

    public byte[]? TryAgree(in PeerId other, ReadOnlySpan<byte> point) => point.SequenceEqual(Join(other, other))
        ? SHA256.HashData(self.CompareTo(other) < 0 ? Join(self, other) : Join(other, self))
        : null;

    private static byte[] Join(in PeerId first, in PeerId second)
    {
        var bytes = new byte[2 * PeerId.Size];
        first.Write(bytes);
        second.Write(bytes.AsSpan(PeerId.Size));
        return bytes;
    }
}
