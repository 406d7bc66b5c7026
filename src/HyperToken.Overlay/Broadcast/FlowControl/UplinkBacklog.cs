using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Estimates how long this peer's line needs for the payloads that have not been acknowledged. The links' queues cannot tell, because most
/// bytes wait in sockets and routers. The line's speed follows from how late acknowledgements are, and how many bytes were ahead.
/// </summary>
internal sealed class UplinkBacklog
{
    /// <summary>Fewer bytes than this delay a frame less than jitter does, so they reveal nothing.</summary>
    public const int BurstBytes = 12 << 10;

    private const int SampleCount = 9;

    private const int MaxReceivers = 1024;

    /// <summary>The guess before the first acknowledgement is slow, 1 Mbit/s, because a second copy costs a slow line most.</summary>
    private const float UnknownMicrosPerByte = 8;

    // Allocated on first use: most peers never fill their line.
    private Queue<float>? _samples;
    private Dictionary<PeerId, (long Position, Instant At)>? _latestAcks;
    private long _removedBytes;
    private float _microsPerByte;

    public long Bytes { get; private set; }

    /// <summary>The line's speed in bytes per second, or null if it has not been a limit.</summary>
    public double? Rate => _microsPerByte > 0 ? 1e6 / _microsPerByte : null;

    /// <summary>The time that a new payload would wait.</summary>
    public TimeSpan Delay => TimeFor(Bytes);

    /// <summary>Whether the backlog would take seconds on a slow line, and too few acknowledgements have shown what this one is.</summary>
    public bool IsLongButUnmeasured => _samples?.Count != SampleCount && TimeFor(Bytes, UnknownMicrosPerByte) > PublishThrottle.TargetDelay;

    /// <summary>Returns the time that the line needs for these bytes, or zero until it has been measured.</summary>
    public TimeSpan TimeFor(long bytes) => TimeFor(bytes, _microsPerByte);

    public QueuedPayload Add(int length)
    {
        Bytes += length;
        return new QueuedPayload(length, Ahead: Bytes, _removedBytes);
    }

    /// <summary>Removes a payload that was acknowledged or counts as lost.</summary>
    public void Remove(QueuedPayload payload)
    {
        Bytes -= payload.Length;
        _removedBytes += payload.Length;
    }

    /// <summary>Returns the longest that a payload may have waited. Links share the line, so later payloads count too.</summary>
    public TimeSpan LongestWaitOf(QueuedPayload payload) =>
        Congestion.Capped(2 * TimeFor(Math.Max(payload.Ahead, Bytes), _samples is null ? UnknownMicrosPerByte : _microsPerByte));

    public void OnAcknowledged(Contact receiver, QueuedPayload payload, Instant now)
    {
        if (payload.IsLight)
            return;
        if (_latestAcks?.Count is null or MaxReceivers)
            _latestAcks = [];

        _latestAcks[receiver.Id] = (payload.Position, now);
    }

    /// <summary>
    /// Returns when a payload's time-out starts. A link keeps the order of each origin, so the payload is probably still queued as long
    /// as its receiver acknowledges earlier ones (RFC 6298, section 5.3). A busy link gets only a share of the line, and can lag far behind
    /// the others.
    /// </summary>
    public Instant StartOfTimeout(Contact receiver, QueuedPayload payload, Instant sentAt) =>
        _latestAcks?.GetValueOrDefault(receiver.Id) is { } ack && ack.Position < payload.Position ? Instant.Max(sentAt, ack.At) : sentAt;

    /// <summary>Records by how much an acknowledgement exceeded the round trip. The median ignores a few slow receivers.</summary>
    public void Measure(QueuedPayload payload, TimeSpan lateness, bool areLinesFull)
    {
        if (!payload.MayWait || payload.IsLight)
            return;

        _samples ??= new Queue<float>(SampleCount);

        // A payload overtakes the long queues of other links. It then has waited only for the bytes that have left meanwhile.
        var isLongWait = (areLinesFull || lateness > Congestion.Tick) && _samples.Count == SampleCount;
        var waitedFor = isLongWait ? Math.Min(payload.Ahead, _removedBytes - payload.RemovedBefore + BurstBytes) : payload.Ahead;
        if (_samples.Count == SampleCount)
            _samples.Dequeue();

        _samples.Enqueue((float)Math.Max(0, lateness.TotalMicroseconds / waitedFor));
        Span<float> sorted = stackalloc float[_samples.Count];
        var index = 0;
        foreach (var sample in _samples)
            sorted[index++] = sample;

        sorted.Sort();
        _microsPerByte = sorted[sorted.Length / 2];
    }

    private static TimeSpan TimeFor(long bytes, float microsPerByte) =>
        bytes <= BurstBytes ? TimeSpan.Zero : TimeSpan.FromMicroseconds((long)(bytes * microsPerByte));
}

/// <summary>A payload in the <see cref="UplinkBacklog"/>.</summary>
/// <param name="Length">Its length.</param>
/// <param name="Ahead">The backlog when it was sent, with itself.</param>
/// <param name="RemovedBefore">The bytes that had left the backlog by then.</param>
internal readonly record struct QueuedPayload(int Length, long Ahead, long RemovedBefore)
{
    /// <summary>Whether it passes the bytes ahead, so that its acknowledgement says nothing about them.</summary>
    public bool IsLight { get; init; }

    public bool MayWait => Ahead > UplinkBacklog.BurstBytes;

    /// <summary>The bytes sent up to this payload's end.</summary>
    public long Position => RemovedBefore + Ahead;
}
