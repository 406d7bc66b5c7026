using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;

namespace HyperToken.Overlay.Identity;

/// <summary>
/// A site is the private network behind one public IP address. Peers only compare sites, so a hash stands for the address.
/// </summary>
/// <param name="Hash">The value on the wire. It is 0 if the site is unknown.</param>
internal readonly record struct SiteId(uint Hash)
{
    public bool IsSet => Hash != 0;

    public static SiteId Of(IPAddress outerAddress) =>
        new(Math.Max(1, BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(outerAddress.GetAddressBytes()))));
}
