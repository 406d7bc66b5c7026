using System.Buffers;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Signatures;

namespace HyperToken.Overlay.Broadcast.Packs;

/// <summary>
/// A pack is a batch of consecutive broadcasts of one origin in one envelope. Peers sign, send, acknowledge, keep and repair it as a unit.
/// It has the id of its last message, and the signature that its messages would share in separate envelopes. So any peer can unpack it for
/// a peer without pack support, whose response to the last message counts for the whole pack.
/// </summary>
internal static class Pack
{
    /// <summary>The maximum number of messages in a pack. Peers without pack support accept no more under one signature.</summary>
    public const int MaxMessages = MessageProof.MaxCount;

    /// <summary>
    /// The maximum total length of a pack's messages. With its headers, a pack stays below 32 KiB, which every link writes in one piece.
    /// </summary>
    public const int MaxBytes = 30 << 10;

    /// <summary>Longer messages travel alone, so that short ones can overtake them on a link.</summary>
    public const int MaxMessageBytes = 8 << 10;

    /// <summary>Whether a message is short enough to share an envelope.</summary>
    public static bool IsPackable(EnvelopeBody message) => message.Payload.Length + (message.ClientId?.Length ?? 0) <= MaxMessageBytes;

    /// <summary>Whether two messages of one origin can be adjacent in a pack.</summary>
    public static bool MayFollow(EnvelopeBody message, EnvelopeBody previous) =>
        message.Sequence == previous.Sequence + 1
        && message.Incarnation == previous.Incarnation
        && IsPackable(message)
        && IsPackable(previous);

    /// <summary>Builds the hash tree whose root the origin signs.</summary>
    public static HashTree HashTreeOf(ReadOnlySpan<EnvelopeBody> messages)
    {
        var hashes = new byte[messages.Length * HashTree.HashBytes];
        for (var i = 0; i < messages.Length; i++)
        {
            // A pack has one timestamp for all its messages.
            var created = messages[0].CreatedMicros;
            var message = messages[i].CreatedMicros == created ? messages[i] : messages[i] with { CreatedMicros = created };
            var length = EnvelopeCodec.LengthOfBody(message);
            var encoded = ArrayPool<byte>.Shared.Rent(length);
            EnvelopeCodec.WriteBody(message, encoded);
            MessageProof.HashOf(message, encoded.AsSpan(0, length), hashes.AsSpan(i * HashTree.HashBytes));
            ArrayPool<byte>.Shared.Return(encoded);
        }

        return new HashTree(hashes);
    }
}
