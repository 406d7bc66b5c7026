using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Ordering;

/// <summary>
/// Restores the order in which each origin published its broadcasts. The overlay delivers each of them once, but a repaired one arrives
/// after later ones. Messages behind a gap wait for a limited time, then the gap is skipped. For a new origin, counting starts with the
/// first message that arrives, or with the earliest that arrives within the settle time.
/// </summary>
/// <typeparam name="TItem">The type of the ordered items.</typeparam>
internal sealed class OriginOrder<TItem>
{
    private readonly Dictionary<PeerId, Stream> _streams = [];
    private readonly Action _onGapSkipped;
    private readonly TimeSpan _gapTimeout;
    private readonly TimeSpan _settleTime;
    private readonly int _maxHeld;
    private readonly int _maxOrigins;
    private int _held;
    private bool _hasSkipped;

    /// <param name="gapTimeout">The maximum time that a message waits for an earlier one.</param>
    /// <param name="maxHeld">The maximum number of waiting messages over all origins, at least 1. Beyond it, a gap is skipped.</param>
    /// <param name="maxOrigins">
    /// The maximum number of origins to remember, at least 1. Beyond it, the least recently active origin is evicted.
    /// </param>
    /// <param name="onGapSkipped">Is called for each skipped gap. Messages that fill it later are still passed on, out of order.</param>
    /// <param name="settleTime">
    /// How long to wait for still earlier messages of a new origin after its earliest message so far has arrived. A peer that has just
    /// started receives the latest messages first. Repair then delivers the rest of those published since its start.
    /// </param>
    public OriginOrder(TimeSpan gapTimeout, int maxHeld, int maxOrigins, Action onGapSkipped, TimeSpan settleTime = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxHeld, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(maxOrigins, 1);
        _gapTimeout = gapTimeout;
        _settleTime = settleTime;
        _maxHeld = maxHeld;
        _maxOrigins = maxOrigins;
        _onGapSkipped = onGapSkipped;
    }

    /// <summary>The number of waiting messages.</summary>
    public int Held => _held;

    /// <summary>
    /// The time until which the receiver counts as new. A new receiver may be sent messages from before its start. For an origin first
    /// seen before this time, messages older than the first one passed on are dropped.
    /// </summary>
    public Instant ReceiverIsNewUntil { get; init; } = Instant.Zero;

    /// <summary>The number of messages dropped because of <see cref="ReceiverIsNewUntil"/>.</summary>
    public long DroppedAsTooEarly { get; private set; }

    /// <summary>The time at which the next gap is skipped.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    /// <summary>Whether the first message received from an incarnation (one run of an origin) waits for earlier ones.</summary>
    private bool WaitsForEarlier => _settleTime > TimeSpan.Zero;

    /// <summary>Adds a message that has arrived for the first time.</summary>
    /// <param name="origin">The peer that published it.</param>
    /// <param name="incarnation">The origin's incarnation.</param>
    /// <param name="sequence">The message's sequence number.</param>
    /// <param name="item">The item to pass on.</param>
    /// <param name="now">The current time.</param>
    /// <param name="next">Receives the item once its turn has come, and the items that waited for it.</param>
    public void Add(in PeerId origin, ulong incarnation, ulong sequence, TItem item, Instant now, Action<TItem> next)
    {
        ArgumentNullException.ThrowIfNull(next);
        var stream = OpenStream(origin, incarnation, sequence, now, next);
        stream.LastReceivedAt = now;
        if (!stream.HasBegun && incarnation == stream.Incarnation)
            ChooseStart(stream, sequence, now);

        if (incarnation < stream.Incarnation || sequence < stream.Next)
        {
            // A late message is passed on out of order. But a new receiver gets nothing older than its first message.
            if (!stream.ReceiverWasNew || (stream.HasBegun && (incarnation, sequence).CompareTo(stream.First) >= 0))
                next(item);
            else
                DroppedAsTooEarly++;

            return;
        }

        if (sequence > stream.Next)
        {
            Hold(stream, sequence, item, now, next);
            return;
        }

        stream.Next++;
        next(item);
        PassOn(stream, next);
    }

    /// <summary>Expects an unknown origin's messages from sequence number 1. Call it before <see cref="Add"/>.</summary>
    public void ExpectFromStart(in PeerId origin, ulong incarnation, Instant now, Action<TItem> next)
    {
        if (!_streams.ContainsKey(origin))
            ChooseStart(OpenStream(origin, incarnation, sequence: 1, now, next), sequence: 1, now);
    }

    /// <summary>Whether the item of a message that has arrived still waits for an earlier one.</summary>
    public bool IsHeld(in PeerId origin, ulong incarnation, ulong sequence) =>
        _streams.TryGetValue(origin, out var stream) && stream.Incarnation == incarnation && stream.Held.ContainsKey(sequence);

    /// <summary>Returns whether a gap was skipped since the last call. The first item after it is one of the gap's origin.</summary>
    public bool TakeSkipped()
    {
        var hasSkipped = _hasSkipped;
        _hasSkipped = false;
        return hasSkipped;
    }

    /// <summary>Skips the gaps that have timed out.</summary>
    public void Advance(Instant now, Action<TItem> next)
    {
        ArgumentNullException.ThrowIfNull(next);
        if (now < NextDeadline)
            return;

        foreach (var stream in _streams.Values)
        {
            while (stream.WaitingSince + _gapTimeout <= now || stream.BeginsAt <= now)
                SkipGap(stream, next);
        }

        SetDeadline();
    }

    /// <summary>Skips the gap behind which messages have waited the longest.</summary>
    public void SkipOldestGap(Action<TItem> next)
    {
        SkipGap(_streams.Values.MinBy(stream => stream.WaitingSince.Micros)!, next);
        SetDeadline();
    }

    /// <summary>Finds or adds the origin's stream. Passes on the items held for an earlier incarnation or an evicted origin.</summary>
    private Stream OpenStream(in PeerId origin, ulong incarnation, ulong sequence, Instant now, Action<TItem> next)
    {
        if (_streams.TryGetValue(origin, out var stream))
        {
            // The origin has restarted, so nothing more will come from its previous incarnation.
            if (incarnation > stream.Incarnation)
            {
                if (!stream.HasBegun)
                    SkipGap(stream, next);

                // The receiver was running before this incarnation. So, with a settle time, it waits for the first messages as for any
                // other gap.
                FlushAll(stream, next);
                stream.Incarnation = incarnation;
                stream.Next = WaitsForEarlier ? 1 : sequence;
            }

            return stream;
        }

        if (_streams.Count >= _maxOrigins)
        {
            var (evictedOrigin, evictedStream) = _streams.MinBy(known => known.Value.LastReceivedAt.Micros);
            FlushAll(evictedStream, next);
            _streams.Remove(evictedOrigin);
        }

        stream = new Stream
        {
            Incarnation = incarnation,
            Next = WaitsForEarlier ? Stream.NotBegun : sequence,
            ReceiverWasNew = now < ReceiverIsNewUntil,
        };
        _streams.Add(origin, stream);
        return stream;
    }

    /// <summary>
    /// Decides where a new origin's messages begin. Sequence number 1 begins at once. Any other new lowest number restarts the settle time.
    /// </summary>
    private void ChooseStart(Stream stream, ulong sequence, Instant now)
    {
        if (sequence == 1)
        {
            stream.Next = sequence;
            stream.First = (stream.Incarnation, sequence);
        }
        else if (stream.Held.Count == 0 || sequence < stream.Held.Keys.First())
            stream.BeginsAt = now + _settleTime;
    }

    private void Hold(Stream stream, ulong sequence, TItem item, Instant now, Action<TItem> next)
    {
        // A placeholder may have come first, for a message that the validator accepted only later.
        var isKnown = stream.Held.ContainsKey(sequence);
        stream.Held[sequence] = item;
        if (isKnown)
            return;

        stream.Arrivals.Enqueue((sequence, now));
        _held++;
        if (_held > _maxHeld)
            SkipGap(stream, next);

        SetDeadline();
    }

    private void SkipGap(Stream stream, Action<TItem> next)
    {
        _hasSkipped |= stream.HasBegun;
        if (stream.HasBegun)
            _onGapSkipped();
        else
            stream.First = (stream.Incarnation, stream.Held.Keys.First());

        stream.Next = stream.Held.Keys.First();
        PassOn(stream, next);
    }

    private void PassOn(Stream stream, Action<TItem> next)
    {
        if (stream.Held.Count == 0)
            return;

        while (stream.Held.Remove(stream.Next, out var item))
        {
            _held--;
            stream.Next++;
            next(item);
        }

        while (stream.Arrivals.TryPeek(out var oldest) && oldest.Sequence < stream.Next)
            stream.Arrivals.Dequeue();

        SetDeadline();
    }

    private void FlushAll(Stream stream, Action<TItem> next)
    {
        foreach (var item in stream.Held.Values)
            next(item);

        _held -= stream.Held.Count;
        stream.Held.Clear();
        stream.Arrivals.Clear();
        SetDeadline();
    }

    private void SetDeadline()
    {
        NextDeadline = Instant.Never;
        if (_held == 0)
            return;

        foreach (var stream in _streams.Values)
            NextDeadline = Instant.Min(NextDeadline, Instant.Min(stream.BeginsAt, stream.WaitingSince + _gapTimeout));
    }

    private sealed class Stream
    {
        /// <summary>The value of <see cref="Next"/> before counting starts. Sequence numbers start at 1.</summary>
        public const ulong NotBegun = 0;

        private Instant _beginsAt = Instant.Never;

        public ulong Incarnation { get; set; }

        public ulong Next { get; set; }

        public bool HasBegun => Next != NotBegun;

        /// <summary>Whether the receiver was new when the origin's first message arrived.</summary>
        public bool ReceiverWasNew { get; init; }

        /// <summary>The first message of the origin that was passed on.</summary>
        public (ulong Incarnation, ulong Sequence) First { get; set; }

        /// <summary>
        /// When counting starts with the earliest message that has arrived; <see cref="Instant.Never"/> if it has started.
        /// </summary>
        public Instant BeginsAt
        {
            get => HasBegun ? Instant.Never : _beginsAt;
            set => _beginsAt = value;
        }

        public Instant LastReceivedAt { get; set; }

        public SortedDictionary<ulong, TItem> Held { get; } = [];

        /// <summary>The arrival times of waiting items, oldest first. It may also contain items that were passed on since.</summary>
        public Queue<(ulong Sequence, Instant At)> Arrivals { get; } = [];

        /// <summary>The arrival time of the oldest waiting item, or <see cref="Instant.Never"/> if there is none.</summary>
        public Instant WaitingSince => Arrivals.TryPeek(out var oldest) ? oldest.At : Instant.Never;
    }
}
