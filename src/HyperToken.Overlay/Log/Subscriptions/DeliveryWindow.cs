using HyperToken.Overlay.Broadcast;

namespace HyperToken.Overlay.Log;

/// <summary>The deliveries of a subscription from its oldest unconfirmed one on.</summary>
internal sealed class DeliveryWindow(LogContext context)
{
    private const int MaxBytes = 16 << 20;

    private readonly Queue<Delivery> _deliveries = [];
    private readonly Dictionary<long, Delivery> _unconfirmed = [];
    private long _bytes;
    private Instant _movedAt;
    private int _timeouts;

    public bool HasRoom => _deliveries.Count < context.Settings.MaxUnconfirmed && _bytes < MaxBytes;

    public IEnumerable<Delivery> Unconfirmed => _deliveries.Where(delivery => _unconfirmed.ContainsKey(delivery.Number));

    /// <summary>The number of all deliveries so far.</summary>
    public long Added => Removed + _deliveries.Count;

    /// <summary>The number of deliveries before the oldest unconfirmed one.</summary>
    public long Removed { get; private set; }

    public Delivery Add(EnvelopeBody message, Instant at, Track track)
    {
        if (_deliveries.Count == 0)
            RestartTimeout();

        var delivery = new Delivery(context.NextDelivery(), message, at, track, track.Position);
        _deliveries.Enqueue(delivery);
        _unconfirmed.Add(delivery.Number, delivery);
        _bytes += message.Payload.Length;
        return delivery;
    }

    /// <summary>Returns a delivery, or null if it is confirmed or belongs to an earlier run of the subscription.</summary>
    public Delivery? Find(long number) => _unconfirmed.GetValueOrDefault(number);

    public void Confirm(Delivery delivery)
    {
        _unconfirmed.Remove(delivery.Number);
        while (_deliveries.TryPeek(out var oldest) && !_unconfirmed.ContainsKey(oldest.Number))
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
        if (_deliveries.Count == 0 || !context.HasCome(_movedAt + (context.Settings.ConfirmTimeout * (1L << _timeouts))))
            return false;

        (_movedAt, _timeouts) = (context.Now, _timeouts + 1);
        return true;
    }
}

/// <summary>A message that a subscriber has to confirm.</summary>
/// <param name="Number">Names it among all deliveries of this log.</param>
/// <param name="Message">The message.</param>
/// <param name="At">The time of its arrival.</param>
/// <param name="Track">Its stream.</param>
/// <param name="Before">The position of that track before the message.</param>
internal sealed record Delivery(long Number, EnvelopeBody Message, Instant At, Track Track, Position Before)
{
    /// <summary>Whether a stopping subscriber has given it back unhandled.</summary>
    public bool IsReturned { get; set; }
}
