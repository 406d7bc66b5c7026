using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Claims;

/// <summary>
/// Stands for the address from which a claim has come. It is a short hash, so a file names no address, and the accounts take little memory.
/// </summary>
internal readonly record struct SourceId(ushort Value)
{
    /// <summary>One subscriber may have all IPv6 addresses that begin with the same 48 bits.</summary>
    private const int MaxAddressBytes = 6;

    /// <summary>The peers of this process that have no address. They have no share to use up.</summary>
    public static SourceId None => default;

    /// <summary>This peer's application and pages, and the links whose address is unknown.</summary>
    public static SourceId Others => new(1);

    public static SourceId Broadcasts => new(2);

    public static SourceId Of(Contact sender, PeerNeighbours neighbours) =>
        neighbours.EndsOf(sender.Id)?.Remote is { } address ? Of(address, neighbours.Table.Self)
        : sender.Address == Contact.InProcessAddress ? None
        : Others;

    /// <summary>The keeper's id is a salt, so that two addresses do not collide at all keepers.</summary>
    private static SourceId Of(IPAddress address, in PeerId keeper)
    {
        var bytes = AddressNetwork.Unmapped(address).GetAddressBytes();
        var hash = SHA256.HashData([.. keeper.ToByteArray(), .. bytes.Take(MaxAddressBytes)]);
        return new SourceId(Math.Max(BinaryPrimitives.ReadUInt16BigEndian(hash), (ushort)(Broadcasts.Value + 1)));
    }
}
