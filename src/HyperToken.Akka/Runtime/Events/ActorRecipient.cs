using Akka.Actor;
using HyperToken.Overlay.Broadcast;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>
/// An actor of the application. Its backlog is in its mailbox, of which only the length can be read: that many of the latest events are
/// taken to wait. Nothing can be taken back from a mailbox, so a full one gets no new messages, and then a report of them.
/// </summary>
internal sealed class ActorRecipient(IActorRef actor, BacklogLimit limit) : IRecipient
{
    /// <summary>Counting a mailbox takes a lock, so it is counted once for each such part of the bound.</summary>
    private const int Slices = 64;

    private readonly Queue<Slice> _slices = [];
    private readonly DroppedMessages _dropped = new();
    private Slice _open;
    private long _events;
    private long _bytes;
    private bool _isFull;

    public long BacklogBytes
    {
        get
        {
            Measure();
            return _bytes;
        }
    }

    public bool IsFull => _isFull;

    public void Deliver(EnvelopeBody body, int hops)
    {
        if (!_isFull)
        {
            Send(new MessageReceived(body.Id, body, hops), BacklogLimit.BytesOf(body));
            return;
        }

        _dropped.Add(body);
        limit.OnDropped(1);
    }

    public void Tell(IPeerEvent peerEvent)
    {
        // The announcement of a large message would keep its content in memory. Other events are small, and are spared.
        if (!_isFull || peerEvent is not MessageArriving)
            Send(peerEvent, BacklogLimit.EventBytes);
    }

    public void Flush()
    {
        if (_isFull)
            Measure();
    }

    public void End() => Report();

    private void Send(IPeerEvent peerEvent, int bytes)
    {
        actor.Tell(peerEvent);
        _open = new Slice(_open.Events + 1, _open.Bytes + bytes);
        if (_open.Bytes >= limit.MaxBytes / Slices)
            Measure();
    }

    private void Measure()
    {
        // The mailbox of an actor in another process cannot be counted. Akka.Remote's buffers are its backlog.
        var waiting = actor is ActorRefWithCell local ? local.Underlying.NumberOfMessages : 0;
        if (_open.Bytes >= limit.MaxBytes / Slices)
        {
            _slices.Enqueue(_open);
            _events += _open.Events;
            _bytes += _open.Bytes;
            _open = default;
        }

        // A slice of which a part has been handled no longer counts, so that nothing is dropped too early.
        while (_slices.Count > 0 && _events + _open.Events > waiting)
        {
            var handled = _slices.Dequeue();
            _events -= handled.Events;
            _bytes -= handled.Bytes;
        }

        limit.Watch(_bytes);

        // One message may be larger than the bound.
        _isFull = _events > 1 && _bytes > (_isFull ? limit.ResumeBytes : limit.MaxBytes);
        if (!_isFull)
            Report();
    }

    private void Report()
    {
        if (_dropped.IsEmpty)
            return;

        foreach (var report in _dropped.TakeReports())
            Send(report, BacklogLimit.EventBytes);
    }

    private readonly record struct Slice(int Events, long Bytes);
}
