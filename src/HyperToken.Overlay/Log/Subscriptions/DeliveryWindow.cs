using HyperToken.Overlay.Broadcast;

namespace HyperToken.Overlay.Log;

/// <summary>The deliveries of a subscription from its oldest unconfirmed one on.</summary>
internal sealed class DeliveryWindow(LogContext context)
{
    private const int MaxBytes = 16 << 20;

    private readonly Queue<Delivery> _deliveries = [];
    private long _bytes;
    private Instant _movedAt;
    private int _timeouts;

    public bool HasRoom => _deliveries.Count < context.Settings.MaxUnconfirmed && _bytes < MaxBytes;

    public IEnumerable<Delivery> Unconfirmed => _deliveries.Where(delivery => !delivery.IsConfirmed);

    /// <summary>The number of all deliveries so far.</summary>
    public long Added => Removed + _deliveries.Count;

    /// <summary>The number of deliveries before the oldest unconfirmed one.</summary>
    public long Removed { get; private set; }

    public void Add(Delivery delivery)
    {
        if (_deliveries.Count == 0)
            RestartTimeout();

        _deliveries.Enqueue(delivery);
        _bytes += delivery.Message.Payload.Length;
    }

    public void RemoveConfirmed()
    {
        while (_deliveries.TryPeek(out var oldest) && oldest.IsConfirmed)
        {
            _bytes -= _deliveries.Dequeue().Message.Payload.Length;
            Removed++;
            RestartTimeout();
        }
    }

    public void RestartTimeout() => (_movedAt, _timeouts) = (context.Now, 0);

    /// <summary>
    /// Returns true when the oldest delivery has waited too long. The time doubles after that, so that repetitions do not fill the mailbox
    /// of a subscriber that is stuck.
    /// </summary>
    public bool TakeTimeout()
    {
        if (_deliveries.Count == 0 || context.Now - _movedAt < context.Settings.ConfirmTimeout * (1L << _timeouts))
            return false;

        (_movedAt, _timeouts) = (context.Now, _timeouts + 1);
        return true;
    }

    /// <summary>Returns the position before the first unconfirmed message of each stream that has one.</summary>
    public Dictionary<Track, Position> ConfirmedPositions() =>
        Unconfirmed.DistinctBy(delivery => delivery.Track).ToDictionary(delivery => delivery.Track, delivery => delivery.Before);
}

/// <summary>A message that a subscriber has to confirm.</summary>
internal sealed class Delivery(EnvelopeBody message, Instant at, Track track)
{
    private volatile bool _isConfirmed;
    private volatile bool _isReturned;

    public EnvelopeBody Message => message;

    public Instant At => at;

    public Track Track { get; } = track;

    public Position Before { get; } = track.Position;

    public bool IsConfirmed => _isConfirmed;

    /// <summary>Whether a stopping subscriber has given it back unhandled. Any thread may set this.</summary>
    public bool IsReturned { get => _isReturned; set => _isReturned = value; }

    /// <summary>Any thread may call this. The log notices it in its next <see cref="LogComponent.Advance"/>.</summary>
    public void Confirm() => _isConfirmed = true;
}
