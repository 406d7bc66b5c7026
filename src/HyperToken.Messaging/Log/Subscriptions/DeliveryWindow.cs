using System.Runtime.CompilerServices;
using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>The unconfirmed messages that a subscription has read. Each is either open (awaiting an outcome) or parked.</summary>
/// <remarks>
/// An open message that has failed is failing. Failing and parked messages have limits of their own, and take no room from the others. They
/// can be unloaded: their payloads then stay in the log until <see cref="MessageLoader"/> reads them back.
/// </remarks>
internal sealed class DeliveryWindow(LogContext context)
{
    /// <summary>The maximum number of open messages that have not failed, unless the user has set a limit.</summary>
    public const int MaxOpen = 2048;

    /// <summary>With this many, and as many deferred messages, a cursor still fits into a frame of the default size.</summary>
    public const int MaxFailing = 50_000;

    public const int MaxParked = 1000;

    private readonly int _maxBytes = context.PeerSettings.MemoryShare.Scale(16 << 20);
    private readonly int _maxFailedBytes = context.PeerSettings.MemoryShare.Scale(64 << 20);
    private readonly LinkedList<Delivery> _open = [];
    private readonly LinkedList<Delivery> _parked = [];
    private readonly Dictionary<long, LinkedListNode<Delivery>> _byNumber = [];
    private (long Fresh, long Failing, long Parked) _bytes;

    /// <summary>The number of open messages that <see cref="LookFurther"/> admits, whatever the <see cref="Size"/>.</summary>
    private int _lookAhead;

    /// <summary>
    /// The number of open messages that the subscriber wants. Failed messages do not count, so they do not block later ones.
    /// </summary>
    public int Size { get; set; }

    /// <summary>
    /// Whether another message may be added. A limit that the user has set counts from the oldest open message on, so 1 gives a strict
    /// order.
    /// </summary>
    public bool HasCapacity => _bytes.Fresh < _maxBytes && !IsFullOfParked && !IsFullOfFailing
        && (context.Settings.MaxUnconfirmed is { } limit
            ? TotalOpened - OldestOpenIndex < limit
            : _open.Count - FailingCount < Math.Min(Size, MaxOpen) || _open.Count < Math.Min(_lookAhead, context.MaxFailing));

    public bool IsFullOfParked => _parked.Count >= MaxParked || _bytes.Parked >= _maxFailedBytes;

    public bool IsFullOfFailing =>
        _bytes.Failing >= _maxFailedBytes || (FailingCount >= context.MaxFailing && context.Settings.MaxUnconfirmed is null);

    /// <summary>Whether so many messages are failing that they should be unloaded even if their retries are due.</summary>
    public bool HasManyFailing => FailingCount > MaxOpen || _bytes.Failing > _maxBytes;

    /// <summary>The open messages, in the order in which they were opened.</summary>
    public IReadOnlyCollection<Delivery> Open => _open;

    public IReadOnlyCollection<Delivery> Parked => _parked;

    public IEnumerable<Delivery> All => _parked.Concat(_open);

    /// <summary>The number of open messages that have failed at least once.</summary>
    public int FailingCount { get; private set; }

    public long TotalOpened { get; private set; }

    public CrashRecords CrashRecords { get; } = new(context);

    /// <summary>The number of messages opened before the oldest open one.</summary>
    public long OldestOpenIndex => _open.First?.Value.Index ?? TotalOpened;

    /// <summary>The time at which the oldest open message became the oldest. Before that, it may only have waited for its turn.</summary>
    public Instant OldestSince { get; private set; }

    /// <summary>
    /// Admits further messages, so that the probes of an open <see cref="CircuitBreaker"/> find the end of a long run of bad ones. Those in
    /// between get no attempt, but may yet fail, so they count towards the limit of failing messages.
    /// </summary>
    public void LookFurther() => _lookAhead = _open.Count + Size;

    public void StopLookingAhead() => _lookAhead = 0;

    public void Add(Delivery delivery)
    {
        var node = new LinkedListNode<Delivery>(delivery);
        _byNumber[delivery.Number] = node;
        Link(node);
    }

    /// <summary>Returns a delivery, or null if it is confirmed or belongs to an earlier run of the subscription.</summary>
    public Delivery? Find(long number) => _byNumber.GetValueOrDefault(number)?.Value;

    public void Remove(Delivery delivery)
    {
        CrashRecords.End(delivery);
        if (_byNumber.Remove(delivery.Number, out var node))
            Unlink(node);
    }

    /// <summary>Records a failure. That may park a message, or open a parked one again.</summary>
    public void SetFailure(Delivery delivery, Failure failure)
    {
        var node = _byNumber[delivery.Number];
        if (delivery.IsParked == failure.IsParked)
        {
            UpdateTotals(delivery, step: -1);
            delivery.Failure = failure;
            UpdateTotals(delivery, step: 1);
            return;
        }

        Unlink(node);
        delivery.Failure = failure;
        Link(node);
    }

    /// <summary>Loads a message, or unloads it if that is null.</summary>
    public void SetMessage(Delivery delivery, EnvelopeBody? message)
    {
        UpdateTotals(delivery, step: -1);
        delivery.Message = message;
        UpdateTotals(delivery, step: 1);
    }

    private void Link(LinkedListNode<Delivery> node)
    {
        (node.Value.IsParked ? _parked : _open).AddLast(node);
        node.Value.Index = node.Value.IsParked ? 0 : TotalOpened++;
        OldestSince = node == _open.First ? context.Now : OldestSince;
        UpdateTotals(node.Value, step: 1);
    }

    private void Unlink(LinkedListNode<Delivery> node)
    {
        OldestSince = node == _open.First ? context.Now : OldestSince;
        node.List!.Remove(node);
        UpdateTotals(node.Value, step: -1);
    }

    private void UpdateTotals(Delivery delivery, int step)
    {
        var bytes = delivery.Message is null ? 0 : step * delivery.Bytes;
        if (delivery.IsParked)
            _bytes.Parked += bytes;
        else if (delivery.Failure is null)
            _bytes.Fresh += bytes;
        else
            _bytes.Failing += bytes;

        if (delivery.Failure is { IsParked: false })
            FailingCount += step;
    }
}

/// <summary>A message that a subscriber has to confirm.</summary>
/// <param name="number">Identifies the delivery within this log.</param>
/// <param name="message">The message.</param>
/// <param name="arrivedAt">The time of its arrival.</param>
/// <param name="track">The reader's progress in the stream, positioned just before the message.</param>
internal sealed class Delivery(long number, EnvelopeBody message, Instant arrivedAt, Track track)
{
    private ObjectStamp? _stamp;

    public long Number => number;

    /// <summary>The message, or null while it is unloaded. Only <see cref="DeliveryWindow"/> changes it.</summary>
    public EnvelopeBody? Message
    {
        get;
        set
        {
            _stamp = Stamp;
            field = value;
        }
    } = message;

    /// <summary>Whether <see cref="MessageLoader"/> has been asked for the message.</summary>
    public bool IsLoading { get; set; }

    public ulong Sequence { get; } = message.Sequence;

    /// <summary>The length of the payload.</summary>
    public int Bytes { get; } = message.Payload.Length;

    public Instant ArrivedAt => arrivedAt;

    public Track Track => track;

    public Position PositionBefore { get; } = track.Position;

    public ObjectStamp Stamp => _stamp ?? ObjectStamp.Of(Message!, arrivedAt);

    /// <summary>The value of <see cref="DeliveryWindow.TotalOpened"/> just before the message was opened, or 0 while parked.</summary>
    public long Index { get; set; }

    /// <summary>Whether the message is marked as a possible duplicate, because a subscriber may have handled it.</summary>
    public bool IsPossibleDuplicate { get; set; }

    /// <summary>Whether a subscriber or a dispatcher currently holds the message.</summary>
    public bool IsInFlight { get; set; }

    /// <summary>How often this run has sent the message to a subscriber.</summary>
    public int OfferCount { get; set; }

    /// <summary>The time from which its subscriber could begin the latest attempt.</summary>
    public Instant AvailableSince { get; set; }

    /// <summary>The failed attempts, or null. Only <see cref="DeliveryWindow"/> changes this once the delivery has been added.</summary>
    public Failure? Failure { get; set; }

    public bool IsParked => Failure?.IsParked == true;

    /// <summary>Whether the message was parked, and gets one attempt that shows whether an outage is over.</summary>
    public bool IsProbe => Failure is { IsParked: false, MayBeOutage: true };

    /// <summary>Whether a process may have been handling the message when it crashed.</summary>
    public bool WasInFlightAtCrash { get; set; }

    /// <summary>During a <see cref="SingleRun"/> in this process, the failure that the cursor holds in advance.</summary>
    public Failure? FailureIfCrashed { get; set; }

    /// <summary>The ordering key, once it was needed.</summary>
    public StrongBox<object?>? OrderingKey { get; set; }

    /// <summary>Returns the failures so far, with one more.</summary>
    public Failure FailureAfter(Outcome outcome, Instant at) =>
        new(Stamp.Id, (Failure?.Attempts ?? 0) + 1, outcome.Cause, at, outcome.RetryDelay, outcome.Kind == OutcomeKind.Parked)
        {
            Crashes = outcome.IsCrash ? (Failure?.Crashes ?? 0) + 1 : 0,
            IsError = outcome.IsError,
        };
}
