using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast.Signatures;

/// <summary>
/// Decides in which forms a peer may pass on the broadcasts that it keeps, and catches up on signatures that it has put off.
/// </summary>
/// <param name="checks">Verifies the signatures of received messages, or null if peers do not sign.</param>
internal sealed class BroadcastSignatures(SignatureChecks? checks)
{
    /// <summary>For peers that do not sign.</summary>
    public static BroadcastSignatures None { get; } = new(checks: null);

    public SignatureChecks? Checks => checks;

    /// <inheritdoc cref="SignatureChecks.Cluster"/>
    public ClosedCluster? Cluster => checks?.Cluster;

    /// <summary>Verifies or creates a kept message's signature if that was postponed. Returns false if the message is forged.</summary>
    public bool TryPrepareForward(HeldMessage held)
    {
        if (held.Form == MessageForm.Unchecked)
        {
            held.RecordVerification(checks!.IsGenuine(held.Envelope, held.Envelope.OpenAll()));
            held.Envelope.DropDecodedContent();
        }

        SignIfNeeded(held);
        return held.Form != MessageForm.Forged;
    }

    /// <summary>Signs a message that this peer has published unsigned, if its cluster is no longer closed.</summary>
    public void SignIfNeeded(HeldMessage held)
    {
        if (held.Form == MessageForm.OwnUnsigned && Cluster!.MustSign)
            held.Sign(Cluster.Signer);
    }

    public bool AcceptsUnsigned(Contact contact) => Cluster?.Includes(contact.Id) == true;
}
