using HyperToken.Overlay.Broadcast.Chunks;

namespace HyperToken.Overlay.Broadcast.Repair;

/// <summary>Copies the newest messages out of a <see cref="MessageMemory"/>, and reassembles the large ones.</summary>
internal static class RecentMessages
{
    public static List<Envelope> Copy(MessageMemory memory, int maxMessages)
    {
        var window = memory.Window;
        var first = 0;
        for (var left = memory.Count; left > maxMessages; first++)
            left -= window[first].Count;

        var recent = new List<Envelope>(window.Count - first);
        var large = new Dictionary<(StreamId, ulong), PartialMessage>();
        for (var i = first; i < window.Count; i++)
        {
            var envelope = Envelope.FromChecked(window[i].Envelope.Bytes);
            if (window[i].IsWhole)
                recent.Add(envelope);
            else if (window[i].Form == MessageForm.Chunk && envelope.TryOpen(out var chunk) && TryReassemble(large, chunk) is { } whole)
                recent.Add(Envelope.Seal(whole));
        }

        recent.AddRange(memory.SendBuffer?.Messages.Select(Envelope.Seal) ?? []);
        return recent;
    }

    public static IEnumerable<Envelope> Unpack(Envelope envelope) =>
        envelope.IsPack ? envelope.OpenAll().Select(message => Envelope.Seal(message with { Proof = null })) : [envelope];

    private static EnvelopeBody? TryReassemble(Dictionary<(StreamId, ulong), PartialMessage> large, EnvelopeBody chunk)
    {
        var key = (StreamId.Of(chunk.Origin, chunk.Incarnation), chunk.Chunk!.MessageSequence);
        if (!large.TryGetValue(key, out var message))
        {
            message = new PartialMessage(chunk, Instant.Zero);
            large.Add(key, message);
        }

        message.Add(chunk, Instant.Zero);
        return message.Missing == 0 ? message.Reassemble() : null;
    }
}
