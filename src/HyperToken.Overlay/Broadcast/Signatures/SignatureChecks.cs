using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Overlay.Broadcast.Signatures;

/// <summary>Verifies that messages were signed by their origins, for the whole network or for one channel.</summary>
/// <param name="policy">Whether a check may be postponed.</param>
/// <param name="counters">The peer's counters.</param>
internal sealed class SignatureChecks(SignaturePolicy policy, PeerCounters counters)
{
    private const int SampleEvery = 8;

    private KnownAuthors Authors { get; init; } = new();

    private ChannelId? Channel { get; init; }

    /// <summary>The members whose messages need no check, or null outside a closed cluster.</summary>
    public ClosedCluster? Cluster { get; set; }

    /// <summary>
    /// Whether the sender of an invalid message is to blame for it. Peers with signatures turned off forward messages without
    /// verifying them.
    /// </summary>
    public static bool IsToBlame(Contact sender) => sender.Plans.HasFlag(PlanSet.Signatures);

    /// <summary>
    /// Whether a message that came over a trusted link may be delivered before its signature is checked. The link vouches only for the
    /// sender's own messages.
    /// </summary>
    /// <remarks>
    /// A peer cannot forward a message with an invalid signature, and its neighbours penalise it for listing that message in its digests.
    /// To stop peers outside the cluster from planting many such messages, this peer verifies a random sample of their messages at once,
    /// and all of them after the first forgery.
    /// </remarks>
    public bool MayPostpone(Contact from, EnvelopeBody body, LinkTrust trust, RandomSource random) =>
        trust != LinkTrust.None && policy == SignaturePolicy.On && body.Proof is not null && body.Origin == from.Id
        && (trust == LinkTrust.Cluster || (counters.MessagesForged == 0 && random.Next(SampleEvery) > 0));

    /// <summary>Returns the checks for the broadcasts of a channel. They share the cache with these.</summary>
    public SignatureChecks Within(ChannelId channel) => new(policy, counters) { Authors = Authors, Channel = channel };

    /// <summary>Checks a message or a pack.</summary>
    /// <param name="from">The peer that has sent or forwarded it.</param>
    /// <param name="envelope">The envelope as received.</param>
    /// <param name="messages">Its content.</param>
    public SignatureVerdict Check(Contact from, Envelope envelope, params ReadOnlySpan<EnvelopeBody> messages)
    {
        if (messages[0].Proof is not null)
            return IsGenuine(envelope, messages) ? SignatureVerdict.Accepted
                : IsToBlame(from) ? SignatureVerdict.Forged
                : SignatureVerdict.Refused;

        counters.UnsignedRefused += messages.Length;
        return SignatureVerdict.Refused;
    }

    /// <summary>Whether the origin has signed an envelope. Forgeries are counted.</summary>
    public bool IsGenuine(Envelope envelope, ReadOnlySpan<EnvelopeBody> messages)
    {
        if (messages[0].Proof is { } proof
            && Authors.GetOrAdd(messages[0].Origin, proof)?.IsGenuine(envelope, messages, proof, Channel, counters) == true)
            return true;

        counters.MessagesForged += messages.Length;
        return false;
    }
}

/// <summary>The result of verifying a message's signature.</summary>
internal enum SignatureVerdict
{
    /// <summary>The signature is valid.</summary>
    Accepted,

    /// <summary>The signature is missing or invalid, but the sender may have been unable to detect that.</summary>
    Refused,

    /// <summary>The signature is invalid, and the sender is at fault because it had to verify the message first.</summary>
    Forged,
}
