namespace HyperToken.Overlay.Wire;

/// <summary>
/// The frames that wait for a live or simulated link, with three FIFO priorities: control frames, small broadcasts, large broadcasts.
/// Control frames and broadcasts are each bounded in count and in bytes.
/// </summary>
/// <param name="limits">The bounds.</param>
/// <param name="onDropped">Called for every payload frame dropped.</param>
internal sealed class FrameQueue(SendQueueLimits limits, Action<EncodedFrame> onDropped)
{
    private readonly Queue<EncodedFrame> _control = new();
    private readonly Queue<EncodedFrame> _small = new();
    private readonly Queue<EncodedFrame> _large = new();
    private readonly List<EncodedFrame> _batch = [];
    private long _controlBytes;
    private long _payloadBytes;

    public int Count => _control.Count + Payloads;

    public bool HasControlFrames => _control.Count > 0;

    public long Bytes => _controlBytes + _payloadBytes;

    public bool IsAtHighWatermark => SendQueuePolicy.IsAtHighWatermark(Payloads, _payloadBytes, limits);

    public bool IsAtLowWatermark => SendQueuePolicy.IsAtLowWatermark(Payloads, _payloadBytes, limits);

    private int Payloads => _small.Count + _large.Count;

    /// <summary>Queues a frame. If the queue is full, a payload frame evicts the oldest ones, large ones first.</summary>
    /// <returns>False if there is no room for a control frame, which must fail the link.</returns>
    public bool TryAdd(in EncodedFrame frame)
    {
        if (SendQueuePolicy.IsPayload(frame))
        {
            while (SendQueuePolicy.Exceeds(Payloads, _payloadBytes, frame.Length, limits.QueueFrames, limits.QueueBytes))
                DropOldest();

            (SendQueuePolicy.IsLarge(frame) ? _large : _small).Enqueue(frame);
            _payloadBytes += frame.Length;
            return true;
        }

        if (SendQueuePolicy.Exceeds(_control.Count, _controlBytes, frame.Length, limits.ControlFrames, limits.ControlBytes))
            return false;

        _control.Enqueue(frame);
        _controlBytes += frame.Length;
        return true;
    }

    /// <summary>Dequeues the frames for one write. The list is valid until the next call.</summary>
    public List<EncodedFrame> TakeBatch() => TakeBatch(payloadSpace: long.MaxValue);

    /// <summary>Like <see cref="TakeBatch()"/>, but takes no more payloads once it has this many bytes of them.</summary>
    public List<EncodedFrame> TakeBatch(long payloadSpace)
    {
        _batch.Clear();
        var bytes = 0L;
        while (bytes < limits.BatchBytes && _control.TryDequeue(out var frame))
        {
            _controlBytes -= frame.Length;
            bytes += frame.Length;
            _batch.Add(frame);
        }

        var payloadBytesBefore = _payloadBytes;
        while (HasSpace() && _small.TryDequeue(out var frame))
            bytes += TakePayload(frame);

        // Every batch includes a large frame if one is queued, so that small frames cannot starve large ones.
        for (var isFirst = payloadSpace > 0; (isFirst || HasSpace()) && _large.TryDequeue(out var frame); isFirst = false)
            bytes += TakePayload(frame);

        return _batch;

        bool HasSpace() => bytes < limits.BatchBytes && payloadBytesBefore - _payloadBytes < payloadSpace;
    }

    public void DropAll()
    {
        _control.Clear();
        _controlBytes = 0;
        while (Payloads > 0)
            DropOldest();
    }

    private int TakePayload(in EncodedFrame frame)
    {
        _payloadBytes -= frame.Length;
        _batch.Add(frame);
        return frame.Length;
    }

    private void DropOldest()
    {
        var oldest = _large.Count > 0 ? _large.Dequeue() : _small.Dequeue();
        _payloadBytes -= oldest.Length;
        onDropped(oldest);
    }
}
