using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Reassembles large messages for this peer. It acknowledges each chunk that it stores, but the last chunk only when the message is
/// delivered. So a sender never counts a message as delivered that this peer has dropped, or lost in a restart.
/// </summary>
internal sealed class ChunkReceiver
{
    /// <summary>The maximum number of messages in reassembly. One origin may use half of the capacity.</summary>
    private const int MaxMessages = 256;

    private readonly BroadcastSettings _settings;
    private readonly TimeSpan _reassemblyTimeout;
    private readonly SeenCache _seen;
    private readonly PeerCounters _counters;
    private readonly Dictionary<MessageId, Reassembly> _reassemblies = [];

    public ChunkReceiver(PeerSettings settings, SeenCache seen, PeerCounters counters)
    {
        _settings = settings.Broadcast;
        _seen = seen;
        _counters = counters;

        // A sender whose chunks do not arrive gives up before this time-out.
        _reassemblyTimeout = (LargeMessage.MaxFailures + 1) * settings.RouteTimeout;
    }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.EarliestOf(_reassemblies.Values, ExpiresAt);

    /// <summary>The maximum total length of one origin's messages in reassembly.</summary>
    public static long MaxBytesPerOrigin(BroadcastSettings settings) => settings.Repair.MaxBytes / 2;

    /// <summary>Processes a chunk. A chunk that this peer cannot store is not acknowledged, so its sender retries later.</summary>
    public void OnChunk(Contact from, RouteFrame frame, EnvelopeBody chunk, int hops, DirectFilter? filter, Turn turn)
    {
        var header = chunk.Chunk!;

        // Chunks have ids of their own. This is the id of the whole message.
        var id = MessageId.Of(chunk.Origin, Chunk.PairedIncarnation(chunk.Incarnation), header.MessageSequence);
        var isLast = header.Index == header.Count - 1;
        if (_seen.Contains(id, turn.Now) || (!isLast && filter?.Holds(id) == true))
        {
            Acknowledge((from, frame.Id), turn.Output);
            return;
        }

        if (filter?.TryTakeCopy(id, (from, frame.Id), turn) == true)
            return;
        if (FindOrStart(id, chunk, turn.Now) is not { } reassembly)
            return;

        reassembly.Chunks.Add(chunk, turn.Now);
        if (isLast)
            reassembly.Last = (from, frame.Id);
        else
            Acknowledge((from, frame.Id), turn.Output);

        if (reassembly.Chunks.Missing > 0)
            return;

        _reassemblies.Remove(id);
        var whole = reassembly.Chunks.Reassemble();
        if (filter?.TryHoldBack(whole, hops, reassembly.Last!.Value, turn) == true)
            return;

        _seen.Add(id, turn.Now);
        _counters.Delivered++;
        DirectDelivery.Deliver(whole, hops, turn);
        Acknowledge(reassembly.Last!.Value, turn.Output);
    }

    /// <summary>Drops incomplete messages whose senders have stopped.</summary>
    public void Advance(Instant now)
    {
        foreach (var (id, _) in _reassemblies.Where(entry => ExpiresAt(entry.Value) <= now).ToArray())
        {
            _reassemblies.Remove(id);
            _counters.LargeGivenUp++;
        }
    }

    /// <summary>Returns the message that a chunk belongs to, or null if the chunk contradicts earlier ones or the buffer is full.</summary>
    private Reassembly? FindOrStart(MessageId id, EnvelopeBody chunk, Instant now)
    {
        var isKnown = _reassemblies.TryGetValue(id, out var reassembly);
        if (isKnown && reassembly!.Chunks.Header.IsOfSameMessage(chunk.Chunk!))
            return reassembly;

        if (isKnown || chunk.Chunk!.IsParity)
        {
            _counters.Refused++;
            return null;
        }

        if (!HasCapacityFor(chunk))
        {
            _counters.RoutesRefused++;
            return null;
        }

        reassembly = new Reassembly(new PartialMessage(chunk, now));
        _reassemblies.Add(id, reassembly);
        return reassembly;
    }

    private bool HasCapacityFor(EnvelopeBody chunk)
    {
        var all = _reassemblies.Values.Select(reassembly => reassembly.Chunks).ToList();
        var ofOrigin = all.FindAll(message => message.Origin == chunk.Origin);
        var length = chunk.Chunk!.MessageLength;
        return Fits(length, all, MaxMessages, _settings.Repair.MaxBytes)
            && Fits(length, ofOrigin, MaxMessages / 2, MaxBytesPerOrigin(_settings));
    }

    /// <summary>Whether one more message is within the limits. The first message is accepted whatever its length.</summary>
    private static bool Fits(int length, List<PartialMessage> others, int maxMessages, long maxBytes) =>
        others.Count == 0 || (others.Count < maxMessages && length + others.Sum(message => (long)message.Length) <= maxBytes);

    private Instant ExpiresAt(Reassembly reassembly) => reassembly.Chunks.LastArrivalAt + _reassemblyTimeout;

    private static void Acknowledge((Contact From, MessageId Id) frame, IPeerOutput output) =>
        output.Send(frame.From, new RouteResultFrame(frame.Id, RouteOutcome.Delivered));

    /// <summary>A message of which some chunks have arrived.</summary>
    private sealed class Reassembly(PartialMessage chunks)
    {
        public PartialMessage Chunks { get; } = chunks;

        /// <summary>The frame with the last chunk, which is still to be acknowledged, and the contact that it came from.</summary>
        public (Contact From, MessageId Id)? Last { get; set; }
    }
}
