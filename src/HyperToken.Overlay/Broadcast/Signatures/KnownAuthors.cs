using System.Buffers.Binary;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast.Signatures;

/// <summary>
/// Caches the keys of recent origins and the hash-tree roots that they last signed (see <see cref="MessageProof"/>), so that most messages
/// cost only a hash.
/// </summary>
internal sealed class KnownAuthors
{
    /// <summary>Half of the number of remembered origins. When the newer half is full, the older one is dropped.</summary>
    private const int HalfCapacity = 512;

    private Dictionary<PeerId, Author> _recent = [];
    private Dictionary<PeerId, Author> _earlier = [];

    /// <summary>Returns null if the origin is not cached and the proof does not contain its key.</summary>
    public Author? GetOrAdd(in PeerId origin, MessageProof proof)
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
    internal sealed class Author(PublicKey key)
    {
        private const int RememberedRoots = 16;
        private readonly Queue<(UInt128 Root, ChannelId? Channel, ReadOnlyMemory<byte> Signature)> _signed = new(RememberedRoots);

        /// <summary>
        /// Whether the origin has signed a message. The key and signature in the proof must be correct even if the root is cached.
        /// Otherwise this peer would forward an invalid proof, and receivers would blame it for the forgery.
        /// </summary>
        public bool IsGenuine(
            Envelope envelope, ReadOnlySpan<EnvelopeBody> messages, MessageProof proof, ChannelId? channel, PeerCounters counters)
        {
            Span<byte> hash = stackalloc byte[HashTree.HashBytes];
            envelope.Hash(messages, hash);

            // TryComputeRoot overwrites the message's hash with the root.
            return proof.Point.Span.SequenceEqual(key.Point.Span)
                && HashTree.TryComputeRoot(hash, proof.Index, proof.Count, proof.Path.Span)
                && HasSigned(hash, proof.Signature, channel, counters);
        }

        /// <summary>Whether the origin made this signature over the root.</summary>
        private bool HasSigned(ReadOnlySpan<byte> hash, ReadOnlyMemory<byte> signature, ChannelId? channel, PeerCounters counters)
        {
            var root = BinaryPrimitives.ReadUInt128BigEndian(hash);
            foreach (var signed in _signed)
            {
                if (signed.Root == root && signed.Channel == channel && signed.Signature.Span.SequenceEqual(signature.Span))
                    return true;
            }

            counters.SignatureChecks++;
            if (!key.Verify(MessageProof.SignedBytes(hash, channel), signature.Span))
                return false;

            if (_signed.Count == RememberedRoots)
                _signed.Dequeue();

            _signed.Enqueue((root, channel, signature.ToArray()));
            return true;
        }
    }
}
