using System.Buffers.Binary;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;

namespace HyperToken.Overlay.Broadcast.Signatures;

/// <summary>
/// Verifies that messages were signed by their origins. It caches the keys of recent origins and the hash-tree roots that they last signed
/// (see <see cref="MessageProof"/>), so most messages cost only a hash.
/// </summary>
/// <param name="policy">Whether a check may be postponed.</param>
/// <param name="counters">The peer's counters.</param>
internal sealed class SignatureChecks(SignaturePolicy policy, PeerCounters counters)
{
    /// <summary>Half of the number of remembered origins. When the newer half is full, the older one is dropped.</summary>
    private const int HalfCapacity = 512;

    private const int SampleEvery = 8;

    private Dictionary<PeerId, Author> _recent = [];
    private Dictionary<PeerId, Author> _earlier = [];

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
            && GetOrAddAuthor(messages[0].Origin, proof)?.IsGenuine(envelope, messages, proof, counters) == true)
            return true;

        counters.MessagesForged += messages.Length;
        return false;
    }

    /// <summary>Returns null if the origin is not cached and the proof does not contain its key.</summary>
    private Author? GetOrAddAuthor(in PeerId origin, MessageProof proof)
    {
        if (_recent.TryGetValue(origin, out var author))
            return author;

        if (!_earlier.TryGetValue(origin, out author))
        {
            if (PublicKey.TryRead(proof.Point.Span) is not { } key || key.Id != origin)
                return null;

            author = new Author(key);
        }

        if (_recent.Count >= HalfCapacity)
        {
            _earlier = _recent;
            _recent = [];
        }

        _recent[origin] = author;
        return author;
    }

    /// <summary>An origin's key and its recently verified signatures.</summary>
    private sealed class Author(PublicKey key)
    {
        private const int RememberedRoots = 16;
        private readonly Queue<(UInt128 Root, ReadOnlyMemory<byte> Signature)> _signed = new(RememberedRoots);

        /// <summary>
        /// Whether the origin has signed a message. The key and signature in the proof must be correct even if the root is cached.
        /// Otherwise this peer would forward an invalid proof, and receivers would blame it for the forgery.
        /// </summary>
        public bool IsGenuine(Envelope envelope, ReadOnlySpan<EnvelopeBody> messages, MessageProof proof, PeerCounters counters)
        {
            Span<byte> hash = stackalloc byte[HashTree.HashBytes];
            envelope.Hash(messages, hash);

            // TryComputeRoot overwrites the message's hash with the root.
            return proof.Point.Span.SequenceEqual(key.Point.Span)
                && HashTree.TryComputeRoot(hash, proof.Index, proof.Count, proof.Path.Span)
                && HasSigned(hash, proof.Signature, counters);
        }

        /// <summary>Whether the origin made this signature over the root.</summary>
        private bool HasSigned(ReadOnlySpan<byte> hash, ReadOnlyMemory<byte> signature, PeerCounters counters)
        {
            var root = BinaryPrimitives.ReadUInt128BigEndian(hash);
            foreach (var signed in _signed)
            {
                if (signed.Root == root && signed.Signature.Span.SequenceEqual(signature.Span))
                    return true;
            }

            counters.SignatureChecks++;
            if (!key.Verify(MessageProof.SignedBytes(hash), signature.Span))
                return false;

            if (_signed.Count == RememberedRoots)
                _signed.Dequeue();

            _signed.Enqueue((root, signature.ToArray()));
            return true;
        }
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
