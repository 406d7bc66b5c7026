using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace HyperToken.Overlay.Identity;

/// <summary>Where a peer runs, such as a cloud's region or zone. Peers only compare regions, so a hash stands for the name.</summary>
/// <param name="Hash">The value on the wire. It is 0 for a peer without a region.</param>
internal readonly record struct RegionId(uint Hash)
{
    public const int Size = sizeof(uint);

    public bool IsSet => Hash != 0;

    /// <summary>Hashes a region's name, ignoring case and surrounding spaces. An empty name gives no region.</summary>
    public static RegionId Of(string? name)
    {
        if (string.IsNullOrWhiteSpace(name))
            return default;

        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(name.Trim().ToLowerInvariant()));
        return new RegionId(Math.Max(1, BinaryPrimitives.ReadUInt32BigEndian(hash)));
    }

    /// <summary>Whether a contact is outside this region. Always false if the region is not set.</summary>
    public bool IsForeign(Contact contact) => IsSet && contact.Region != this;
}
