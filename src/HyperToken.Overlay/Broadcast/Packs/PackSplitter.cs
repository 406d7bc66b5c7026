using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Packs;

/// <summary>Splits a <see cref="Pack"/> into messages that can travel alone, because a peer accepts only some of them.</summary>
internal static class PackSplitter
{
    /// <summary>Returns a frame for each message of a pack, with the origin's signature. Any other frame is returned unchanged.</summary>
    public static BroadcastFrame[] Unpack(BroadcastFrame frame)
    {
        if (frame.Envelope.Count == 1)
            return [frame];

        var singles = SinglesOf(frame.Envelope.OpenAll());
        return Array.ConvertAll(
            singles, single => new BroadcastFrame(frame.Header with { Id = single.Id }, Envelope.FromWire(single.Bytes)));
    }

    private static (MessageId Id, byte[] Bytes)[] SinglesOf(EnvelopeBody[] messages)
    {
        var tree = messages[0].Proof is null ? null : Pack.HashTreeOf(messages);
        return [.. messages.Select((message, i) => (message.Id, EnvelopeCodec.Wrap(EnvelopeCodec.EncodeBody(message), ProofOf(i))))];

        MessageProof? ProofOf(int i) =>
            tree is null ? null : messages[i].Proof! with { Index = i, Count = messages.Length, Path = tree.PathOf(i) };
    }
}
