using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Simulation.Network;

/// <summary>
/// A limited line between a peer and the network. Each link has the <see cref="FrameQueue"/> of a live one. The links share the line by
/// self-clocked fair queueing (Golestani 1994), as in the fair queues of operating systems: a short frame overtakes the long ones of other
/// links, but not the batch that its own link is writing.
/// </summary>
/// <param name="bandwidth">In bytes a second, in each direction.</param>
internal sealed class AccessLine(long bandwidth)
{
    private readonly Dictionary<PeerId, Link> _links = [];
    private readonly PriorityQueue<Link, (long FinishBytes, long Order)> _waiting = new();
    private Link? _sending;
    private long _virtualBytes;
    private long _order;
    private Instant _receivingUntil;

    // Counted from the first sample on: only supernodes ask for samples.
    private Dictionary<PeerId, long>? _sentBytes;

    /// <summary>The time at which <see cref="TakeDeparted"/> has to be called next.</summary>
    public Instant NextSendAt { get; private set; } = Instant.Never;

    /// <summary>The frames that will never depart. The caller empties this queue.</summary>
    public Queue<(Contact To, Frame Frame)> Dropped { get; } = [];

    /// <summary>The links that have something to send, and how many of them push back.</summary>
    public FanOutLoad Load => new(_links.Count, _links.Values.Count(link => link.Queue.IsAtHighWatermark));

    /// <summary>Occupies the line, and returns the time at which the peer has received all of a frame.</summary>
    public Instant Receive(Instant arrival, Frame frame) =>
        _receivingUntil = Instant.Max(arrival, _receivingUntil + DurationOf(FrameCodec.LengthOf(frame)));

    /// <returns>False if the link has too many control frames queued. A live link then fails.</returns>
    public bool TrySend(Contact to, Frame frame, Instant now)
    {
        var isIdle = !_links.TryGetValue(to.Id, out var link);
        link ??= _links[to.Id] = new Link(to, Dropped);
        if (!link.Queue.TryAdd(FrameCodec.Encode(frame) with { Decoded = frame }))
        {
            Dropped.Enqueue((to, frame));
            while (link.Queue.TakeBatch() is { Count: > 0 } lost)
                lost.ForEach(each => Dropped.Enqueue((to, each.Decoded!)));

            return false;
        }

        if (isIdle)
            Schedule(link);
        if (_sending is null)
            SendNext(now);

        return true;
    }

    public (Contact To, Frame Frame) TakeDeparted()
    {
        var link = _sending!;
        var frame = link.Batch.Dequeue();
        _sentBytes?[link.To.Id] = _sentBytes.GetValueOrDefault(link.To.Id) + frame.Length;
        Schedule(link);
        SendNext(NextSendAt);
        return (link.To, frame.Decoded!);
    }

    /// <summary>Drops all frames, because the peer has crashed. The line cannot be used afterwards.</summary>
    public void Abort()
    {
        foreach (var link in _links.Values)
        {
            while (link.TryFillBatch())
                Dropped.Enqueue((link.To, link.Batch.Dequeue().Decoded!));
        }
    }

    public SendQueuesSampled Sample(Instant now)
    {
        var sent = _sentBytes ??= [];
        var queues = sent.Keys.Union(_links.Keys)
            .Select(id => new SendQueue(id, sent.GetValueOrDefault(id), _links.GetValueOrDefault(id)?.Bytes ?? 0));
        return new SendQueuesSampled([.. queues], now);
    }

    private void Schedule(Link link)
    {
        if (link.TryFillBatch())
            _waiting.Enqueue(link, (_virtualBytes + link.Batch.Peek().Length, _order++));
        else
            _links.Remove(link.To.Id);
    }

    private void SendNext(Instant now)
    {
        NextSendAt = _waiting.TryDequeue(out _sending, out var turn) ? now + DurationOf(_sending.Batch.Peek().Length) : Instant.Never;
        _virtualBytes = turn.FinishBytes;
    }

    private TimeSpan DurationOf(int bytes) => TimeSpan.FromMicroseconds(Math.Max(1, bytes * 1_000_000L / bandwidth));

    private sealed class Link(Contact to, Queue<(Contact To, Frame Frame)> dropped)
    {
        public Contact To { get; } = to;

        public FrameQueue Queue { get; } = new(SendQueueLimits.Default, frame => dropped.Enqueue((to, frame.Decoded!)));

        /// <summary>The frames that the link is writing.</summary>
        public Queue<EncodedFrame> Batch { get; } = [];

        public long Bytes => Queue.Bytes + Batch.Sum(frame => frame.Length);

        public bool TryFillBatch()
        {
            if (Batch.Count == 0)
                Queue.TakeBatch().ForEach(Batch.Enqueue);

            return Batch.Count > 0;
        }
    }
}
