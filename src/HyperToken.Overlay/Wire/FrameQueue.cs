namespace HyperToken.Overlay.Wire;

/// <summary>
/// The frames that wait for a live or simulated link. Control frames go first, and the origins of broadcasts take turns. Both kinds are
/// bounded in count and in bytes.
/// </summary>
/// <param name="limits">The bounds.</param>
/// <param name="onDropped">Called for every payload frame dropped.</param>
internal sealed class FrameQueue(SendQueueLimits limits, Action<EncodedFrame> onDropped)
{
    private readonly Queue<EncodedFrame> _control = new();
    private readonly FairQueue _payloads = new();
    private readonly List<EncodedFrame> _batch = [];
    private long _controlBytes;

    public int Count => _control.Count + _payloads.Count;

    public bool HasPayloads => _payloads.Count > 0;

    public long Bytes => _controlBytes + _payloads.Bytes;

    public bool IsAtHighWatermark => SendQueuePolicy.IsAtHighWatermark(_payloads.Count, _payloads.Bytes, limits);

    public bool IsAtLowWatermark => SendQueuePolicy.IsAtLowWatermark(_payloads.Count, _payloads.Bytes, limits);

    /// <summary>
    /// Returns the payload bytes that a link with this window may write now. A queue that fills up spills into the socket before it drops
    /// any. Beside a light origin it spills as late as it can, because nothing passes what is in the socket.
    /// </summary>
    public long PayloadSpaceIn(SendWindow? window)
    {
        if (window is not { IsPacing: true })
            return long.MaxValue;

        var spills = window.HasLightOrigin ? SendQueuePolicy.IsNearlyFull(_payloads.Count, _payloads.Bytes, limits) : IsAtHighWatermark;
        return spills ? long.MaxValue : window.Space;
    }

    /// <inheritdoc cref="SendQueuePolicy.HasRoomForMessage"/>
    public bool HasRoomForMessage(int bytes) => SendQueuePolicy.HasRoomForMessage(_control.Count, _controlBytes, bytes, limits);

    /// <summary>Returns whether <see cref="TakeBatch(long)"/> would take a frame.</summary>
    public bool HasBatch(long payloadSpace) => _control.Count > 0 || HasPayloadFor(payloadSpace);

    /// <summary>Queues a frame. If the queue is full, a payload frame evicts others; see <see cref="FairQueue.Evict"/>.</summary>
    /// <returns>False if there is no room for a control frame, which must fail the link.</returns>
    public bool TryAdd(in EncodedFrame frame)
    {
        if (SendQueuePolicy.IsPayload(frame))
        {
            while (SendQueuePolicy.Exceeds(_payloads.Count, _payloads.Bytes, frame.Length, limits.QueueFrames, limits.QueueBytes))
                onDropped(_payloads.Evict());

            _payloads.Add(frame);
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

    /// <summary>Like <see cref="TakeBatch()"/>, but takes only light payloads once it has this many bytes of payloads.</summary>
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

        // Every batch includes a payload if one is queued, so that control frames cannot starve them.
        var payloadBytes = 0L;
        while (HasPayloadFor(payloadSpace - payloadBytes) && (payloadBytes == 0 || bytes + payloadBytes < limits.BatchBytes))
        {
            var frame = _payloads.TakeNext();
            payloadBytes += frame.Length;
            _batch.Add(frame);
        }

        return _batch;
    }

    public void DropAll()
    {
        _control.Clear();
        _controlBytes = 0;
        while (_payloads.Count > 0)
            onDropped(_payloads.TakeNext());
    }

    private bool HasPayloadFor(long space) => _payloads.Count > 0 && (space > 0 || _payloads.IsNextLight);
}
