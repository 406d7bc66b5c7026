using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Simulation.Network;

/// <summary>
/// A limited line between a peer and the network. Its <see cref="SimulatedLink"/>s share the uplink by self-clocked fair queueing
/// (Golestani 1994), as in the fair queues of operating systems: a short frame overtakes the long ones of other links, but not the batch
/// that its own link is writing. The downlink is first in, first out.
/// </summary>
/// <param name="bandwidth">In bytes a second, in each direction.</param>
internal sealed class AccessLine(long bandwidth)
{
    private readonly Dictionary<PeerId, SimulatedLink> _links = [];
    private readonly PriorityQueue<SimulatedLink, (long FinishBytes, long Order)> _waiting = new();

    /// <summary>The links that wait for their windows. An entry counts only while its time is the link's <c>StuckAt</c>.</summary>
    private readonly PriorityQueue<SimulatedLink, (Instant At, long Order)> _stalled = new();

    private SimulatedLink? _sending;
    private Instant _departsAt = Instant.Never;
    private long _virtualBytes;
    private long _order;
    private Instant _receivingUntil;

    // Counted from the first sample on: only supernodes ask for samples.
    private Dictionary<PeerId, long>? _sentBytes;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextSendAt => Instant.Min(_departsAt, _stalled.TryPeek(out _, out var first) ? first.At : Instant.Never);

    /// <summary>The frames that will never depart. The caller empties this queue.</summary>
    public Queue<(Contact To, Frame Frame)> Dropped { get; } = [];

    /// <summary>Whether most of the links that have something to send push back.</summary>
    public bool AreMostLinksFull =>
        SendQueuePolicy.AreMostFull(_links.Values.Count(link => link.IsFull), _links.Values.Count(link => !link.IsEmpty));

    /// <summary>Occupies the line, and returns the time at which the peer has received all of a frame.</summary>
    public Instant Receive(Instant arrival, Frame frame) =>
        _receivingUntil = Instant.Max(arrival, _receivingUntil + DurationOf(FrameCodec.LengthOf(frame)));

    /// <returns>False if the link has too many control frames queued. A live link then fails.</returns>
    public bool TrySend(Contact to, Frame frame, bool isOfLeaf, Instant now)
    {
        if (!_links.TryGetValue(to.Id, out var link))
        {
            link = new SimulatedLink(to, Dropped);
            _links.Add(to.Id, link);
        }

        var isQueued = link.TryAdd(frame, isOfLeaf, now);
        Wake(link, now);
        return isQueued;
    }

    /// <summary>Records the answer to a mark of a link's <see cref="SendWindow"/>.</summary>
    public void OnAnswered(in PeerId from, ulong request, Instant now)
    {
        if (!_links.TryGetValue(from, out var link))
            return;

        link.OnAnswered(request, now);
        Wake(link, now);
    }

    /// <summary>Does what is due at <see cref="NextSendAt"/>. Returns the frame that has left the line, if one has.</summary>
    public (Contact To, Frame Frame)? Advance()
    {
        var now = NextSendAt;
        if (now < _departsAt)
        {
            Unblock(_stalled.Dequeue(), now);
            return null;
        }

        var link = _sending!;
        var frame = link.Batch.Dequeue();
        _sentBytes?[link.To.Id] = _sentBytes.GetValueOrDefault(link.To.Id) + frame.Length;
        Schedule(link, now);
        SendNext(now);
        return (link.To, frame.Decoded!);
    }

    /// <summary>Drops all frames, because the peer has crashed. The line cannot be used afterwards.</summary>
    public void Abort()
    {
        foreach (var link in _links.Values)
            link.DropAll();
    }

    public long QueuedBytesTo(PeerId id) => _links.GetValueOrDefault(id)?.Bytes ?? 0;

    public SendQueuesSampled Sample(Instant now)
    {
        var sent = _sentBytes ??= [];
        var queues = sent.Keys.Union(_links.Keys)
            .Select(id => new SendQueue(id, sent.GetValueOrDefault(id), QueuedBytesTo(id)));
        return new SendQueuesSampled([.. queues], now);
    }

    private void Unblock(SimulatedLink link, Instant now)
    {
        if (link.StuckAt > now)
            return;

        link.ForgetWindow();
        Wake(link, now);
    }

    private void Wake(SimulatedLink link, Instant now)
    {
        if (!link.IsScheduled)
            Schedule(link, now);
        if (_sending is null)
            SendNext(now);
    }

    private void Schedule(SimulatedLink link, Instant now)
    {
        link.IsScheduled = link.TryFillBatch(now);
        if (link.IsScheduled)
            _waiting.Enqueue(link, (_virtualBytes + link.Batch.Peek().Length, _order++));
        else if (!link.IsEmpty)
            _stalled.Enqueue(link, (Instant.Max(link.StuckAt, now), _order++));
        else if (!link.HasWindow)
            _links.Remove(link.To.Id);
    }

    private void SendNext(Instant now)
    {
        _departsAt = _waiting.TryDequeue(out _sending, out var turn) ? now + DurationOf(_sending.Batch.Peek().Length) : Instant.Never;
        _virtualBytes = turn.FinishBytes;
    }

    private TimeSpan DurationOf(int bytes) => TimeSpan.FromMicroseconds(Math.Max(1, bytes * 1_000_000L / bandwidth));
}
