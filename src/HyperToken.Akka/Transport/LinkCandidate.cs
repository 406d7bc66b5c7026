using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Handshake;
using HyperToken.Overlay.Identity;
using HyperToken.Transport.Channels;

namespace HyperToken.Transport;

/// <summary>Describes links to <see cref="DuplicateLink"/>.</summary>
internal static class LinkCandidate
{
    public static DuplicateLink.Candidate Of(ILink link) => new(link.Remote, link.IsOutbound, link.Trust == LinkTrust.Cluster);

    public static DuplicateLink.Candidate OfDialled(IByteChannel channel, Contact contact) =>
        new(contact, IsOutbound: true, channel.Trust == LinkTrust.Cluster);
}
