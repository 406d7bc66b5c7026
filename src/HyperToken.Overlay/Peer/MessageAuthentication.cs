using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>The parts with which a peer signs and verifies. All are null for a peer whose own contact record is unsigned.</summary>
/// <param name="Verifier">Verifies the contact records of other peers.</param>
/// <param name="Signer">Signs this peer's messages.</param>
/// <param name="Signatures">Verifies the messages of other peers.</param>
internal readonly record struct MessageAuthentication(ContactVerifier? Verifier, MessageSigner? Signer, SignatureChecks? Signatures)
{
    /// <summary>Creates the parts. <paramref name="cluster"/> is the state of an earlier run of this peer, or null.</summary>
    public static MessageAuthentication Of(
        Contact self, KeyPair? keys, PeerSettings settings, ClosedCluster? cluster, PeerCounters counters)
    {
        if (!self.IsSigned)
            return default;

        var verifier = new ContactVerifier(counters);
        var signer = self.Plans.HasFlag(PlanSet.Signatures) && keys is not null ? new MessageSigner(keys) : null;
        var signatures = settings.Signatures == SignaturePolicy.Off ? null : new SignatureChecks(settings.Signatures, counters);
        signatures?.Cluster = cluster ?? (settings.IsInClosedCluster && signer is not null ? new ClosedCluster(signer) : null);
        return new MessageAuthentication(verifier, signer, signatures);
    }

    /// <summary>Returns the parts for a channel, whose signatures are valid nowhere else.</summary>
    public MessageAuthentication Within(ChannelId channel) => new(Verifier, Signer?.Within(channel), Signatures?.Within(channel));

    /// <inheritdoc cref="ContactVerifier.Check(Contact, Frame, Instant)"/>
    public Frame? Check(Contact from, Frame frame, Instant now) => Verifier is null ? frame : Verifier.Check(from, frame, now);
}
