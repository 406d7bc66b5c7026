using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Kademlia;

/// <summary>One query of a lookup, kept to show how the lookup closed in on its target.</summary>
internal sealed class LookupStep(PeerId contact, Instant askedAt)
{
    public PeerId Contact => contact;

    public Instant AskedAt => askedAt;

    /// <summary>Null if the contact has not responded.</summary>
    public Instant? AnsweredAt { get; set; }
}
