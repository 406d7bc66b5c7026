using System.Diagnostics.CodeAnalysis;
using HyperToken.Overlay.Broadcast;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>
/// The events that wait for a handler. The peer's actor adds them, and a <see cref="SubscriberActor"/> or a <see cref="MessageReader"/>
/// takes them. A full backlog drops its oldest messages, so the handler learns of the loss with its next call, and not after a backlog
/// that may take hours.
/// </summary>
/// <param name="wake">Tells the taker that there is work. It is called in a lock, so it must not do that work.</param>
/// <param name="limit">The bound.</param>
internal sealed class HandlerBacklog(Action<HandlerBacklog> wake, BacklogLimit limit) : IRecipient
{
    /// <summary>A handler that never returns must not collect other events for ever either.</summary>
    private const int MaxSpared = 16_384;

    /// <summary>The queue keeps this many slots after a burst.</summary>
    private const int IdleCapacity = 4096;

    private readonly Lock _lock = new();
    private readonly Queue<Entry> _entries = [];
    private readonly DroppedMessages _dropped = new();

    /// <summary>The peer collects a turn's events here and adds them in one step, so that the two threads rarely meet.</summary>
    private readonly List<Entry> _turn = [];

    /// <summary>Events that came between dropped messages. They are small, and a handler may keep a state from them.</summary>
    private Queue<IPeerEvent> _spared = [];
    private Queue<MessagesMissed> _reports = [];
    private long _bytes;
    private bool _isAwake;
    private bool _isEnded;

    public long BacklogBytes => Volatile.Read(ref _bytes);

    /// <summary>Whether the handler has had its last event.</summary>
    public bool IsFinished
    {
        get
        {
            lock (_lock)
                return _isEnded && _entries.Count + _spared.Count + _reports.Count == 0 && _dropped.IsEmpty;
        }
    }

    public void Deliver(EnvelopeBody body, int hops) => _turn.Add(new Entry(body, hops));

    public void Tell(IPeerEvent peerEvent) => _turn.Add(new Entry(peerEvent, Hops: 0));

    public void Flush()
    {
        if (_turn.Count == 0)
            return;

        lock (_lock)
        {
            if (!_isEnded)
                AddTurn();
        }

        _turn.Clear();
    }

    /// <summary>Accepts no more events. The handler still gets those that wait. Any thread may call it.</summary>
    public void End()
    {
        lock (_lock)
        {
            _isEnded = true;
            Wake();
        }
    }

    /// <summary>Takes the next event. If there is none, the taker is woken as soon as there is.</summary>
    public bool TryTake([NotNullWhen(true)] out IPeerEvent? peerEvent)
    {
        Entry entry;
        lock (_lock)
        {
            if (_spared.TryDequeue(out peerEvent) || TryTakeReport(out peerEvent))
                return true;

            if (!_entries.TryDequeue(out entry))
            {
                _isAwake = false;
                if (_entries.Capacity > IdleCapacity)
                    _entries.TrimExcess(IdleCapacity);

                return false;
            }

            _bytes -= entry.Bytes;
        }

        peerEvent = entry.Content is EnvelopeBody body ? new MessageReceived(body.Id, body, entry.Hops) : (IPeerEvent)entry.Content;
        return true;
    }

    private bool TryTakeReport([NotNullWhen(true)] out IPeerEvent? report)
    {
        if (_reports.Count == 0 && !_dropped.IsEmpty)
            _reports = new(_dropped.TakeReports());

        report = _reports.Count > 0 ? _reports.Dequeue() : null;
        return report is not null;
    }

    private void AddTurn()
    {
        limit.Watch(_bytes);
        foreach (var entry in _turn)
        {
            _entries.Enqueue(entry);
            _bytes += entry.Bytes;
        }

        // One message may be larger than the bound.
        if (_bytes > limit.MaxBytes && _entries.Count > 1)
            DropOldest();

        Wake();
    }

    private void DropOldest()
    {
        limit.Watch(_bytes);
        var announced = _spared.OfType<MessageArriving>().Select(arriving => arriving.Id).ToHashSet();
        var withdrawn = new HashSet<MessageId>();
        var count = 0;
        while (_bytes > limit.ResumeBytes && _entries.Count > 1)
        {
            var oldest = _entries.Dequeue();
            _bytes -= oldest.Bytes;
            if (oldest.Content is EnvelopeBody message)
            {
                count++;
                _dropped.Add(message);
                if (announced.Count > 0 && announced.Remove(message.Id))
                    withdrawn.Add(message.Id);
            }
            else if (_spared.Count == MaxSpared)
            {
                count++;
            }
            else
            {
                _spared.Enqueue((IPeerEvent)oldest.Content);
                if (oldest.Content is MessageArriving arriving)
                    announced.Add(arriving.Id);
            }
        }

        // The announcement of a large message would keep its content in memory.
        if (withdrawn.Count > 0)
            _spared = new(_spared.Where(each => each is not MessageArriving arriving || !withdrawn.Contains(arriving.Id)));
        if (count > 0)
            limit.OnDropped(count);
    }

    private void Wake()
    {
        if (!_isAwake)
            wake(this);

        _isAwake = true;
    }

    /// <param name="Content">An <see cref="IPeerEvent"/>, or the body of a message, whose event is made on the handler's thread.</param>
    /// <param name="Hops">The hops of a message.</param>
    private readonly record struct Entry(object Content, int Hops)
    {
        public int Bytes => Content is EnvelopeBody message ? BacklogLimit.BytesOf(message) : BacklogLimit.EventBytes;
    }
}
