using System.Runtime.CompilerServices;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Packs;

/// <summary>Splits a <see cref="Pack"/> for a peer without pack support, or because such a peer has sent a part of it already.</summary>
internal static class LegacyPacks
{
    /// <summary>
    /// Caches the results of <see cref="Unpack"/> until the next garbage collection. A supernode may unpack the same pack for hundreds of
    /// leaves.
    /// </summary>
    private static readonly ConditionalWeakTable<Envelope, WeakReference<(MessageId Id, byte[] Bytes)[]>> Unpacked = [];

    /// <summary>Returns a frame for each message of a pack, with the origin's signature. Any other frame is returned unchanged.</summary>
    public static BroadcastFrame[] Unpack(BroadcastFrame frame)
    {
        if (frame.Envelope.Count == 1)
            return [frame];

        if (!Unpacked.TryGetValue(frame.Envelope, out var cached) || !cached.TryGetTarget(out var singles))
        {
            singles = SinglesOf(frame.Envelope.OpenAll());
            Unpacked.AddOrUpdate(frame.Envelope, new(singles));
        }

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
