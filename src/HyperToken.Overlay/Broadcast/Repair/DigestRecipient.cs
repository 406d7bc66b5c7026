using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>The properties of a contact that decide which messages its digests list.</summary>
internal readonly record struct DigestRecipient(bool AcceptsUnsigned, bool IsLeaf)
{
    public static DigestRecipient Leaf => new(AcceptsUnsigned: false, IsLeaf: true);

    public static DigestRecipient Of(Contact contact, BroadcastSignatures signatures) =>
        new(signatures.AcceptsUnsigned(contact), contact.Mode == ContactMode.Leaf);
}
