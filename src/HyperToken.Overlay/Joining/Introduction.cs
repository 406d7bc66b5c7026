using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Joining;

/// <summary>
/// The frame that names a peer of another network. It is a response that no lookup has asked for, which every peer accepts. So it needs
/// no ability, and can go to a contact with which no link is open yet.
/// </summary>
internal static class Introduction
{
    /// <summary>A query carries the number of its lookup in the low 32 bits, and lookups are numbered from 1.</summary>
    public const ulong Request = 1UL << 63;

    public static FindNodeReplyFrame Of(Contact stranger) => new(Request, [stranger]);
}
