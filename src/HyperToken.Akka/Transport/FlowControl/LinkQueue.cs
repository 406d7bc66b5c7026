using HyperToken.Configuration;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Transport;

/// <summary>
/// A link's <see cref="FrameQueue"/>, made safe for any number of senders and one writer. It tracks whether the writer is awake, so only
/// the first frame of a burst wakes it. A <em>paced</em> link keeps payloads here while its <see cref="SendWindow"/> is full, because
/// nothing can overtake them in a socket. Links are paced while lines are full, so that light origins pass. A leaf's links always are:
/// with late heartbeats, it would give up a supernode that is only slow, and fetch the same messages again from another.
/// </summary>
internal sealed class LinkQueue
{
    private readonly Lock _lock = new();
    private readonly FrameQueue _frames;
    private readonly Action<EncodedFrame> _onDropped;
    private readonly List<EncodedFrame> _marked = [];
    private long _dropped;

    /// <summary>The queued bytes of this peer's own messages that their receiver will not acknowledge.</summary>
    private long _ownBytes;
    private bool _hasPacingEnded;

    /// <summary>Starts as true, so that no sender wakes the writer before the link has started it.</summary>
    private bool _isAwake = true;
    private bool _isPublisherWaiting;
    private LinkCloseReason? _closeReason;
    private bool _isClosed;
    private bool _isOverrun;

    /// <param name="limits">The queue's limits.</param>
    /// <param name="onDropped">Called for every payload frame dropped; must be quick, and must not call the queue.</param>
    public LinkQueue(LinkSettings limits, Action<EncodedFrame> onDropped)
    {
        _frames = new FrameQueue(limits.SendQueue, RecordDrop);
        _onDropped = onDropped;
    }

    /// <summary>The result of adding a frame.</summary>
    public enum AddResult
    {
        /// <summary>The frame is queued, and the writer is already awake.</summary>
        Queued,

        /// <summary>The frame is queued, and the caller must wake the writer.</summary>
        Wake,

        /// <summary>The frame is a control frame, and the control queue is full.</summary>
        Overflow,

        /// <summary>The queue accepts nothing more.</summary>
        Closed,
    }

    /// <summary>Called when the queue first evicts a frame since it was last empty. It must not call the queue.</summary>
    public Action? OnOverrun { get; init; }

    /// <summary>Null on links within a process or a cluster.</summary>
    public SendWindow? Window { private get; init; }

    /// <summary>The clock of the <see cref="Window"/>.</summary>
    public TimeProvider Time { private get; init; } = TimeProvider.System;

    /// <summary>How far this peer's own messages have come that their receiver will not acknowledge.</summary>
    public (long PendingBytes, long ConfirmedBytes) OwnPayloads
    {
        get
        {
            lock (_lock)
                return Window is null ? default : (_ownBytes + Window.UnconfirmedOwnBytes, Window.ConfirmedOwnBytes);
        }
    }

    /// <summary>The number of queued frames.</summary>
    public int Frames
    {
        get
        {
            lock (_lock)
                return _frames.Count;
        }
    }

    /// <summary>The number of queued bytes.</summary>
    public long Bytes
    {
        get
        {
            lock (_lock)
                return _frames.Bytes;
        }
    }

    /// <summary>The number of messages in the dropped payload frames. A pack holds several.</summary>
    public long Dropped => Volatile.Read(ref _dropped);

    private Instant Now => Instant.Zero + Time.GetElapsedTime(startingTimestamp: 0);

    /// <summary>The payload bytes that may be written now.</summary>
    private long PayloadSpace => _hasPacingEnded || _closeReason is not null ? long.MaxValue : _frames.PayloadSpaceIn(Window);

    private bool HasFramesToWrite => _frames.HasBatch(PayloadSpace) || (_frames.HasPayloads && Window is { NeedsMark: true });

    /// <summary>Queues a frame. A payload frame evicts older payload frames if the queue is full.</summary>
    public AddResult Add(in EncodedFrame frame)
    {
        lock (_lock)
        {
            if (_isClosed || _closeReason is not null)
                return AddResult.Closed;

            Window?.OnQueued(frame.Decoded, _frames.HasPayloads);
            var droppedBefore = _dropped;
            if (!_frames.TryAdd(frame))
                return AddResult.Overflow;

            if (IsOwnWithoutAck(frame))
                _ownBytes += frame.Length;

            if (_dropped > droppedBefore && !_isOverrun)
            {
                _isOverrun = true;
                OnOverrun?.Invoke();
            }

            return HasFramesToWrite && TryMarkAwake() ? AddResult.Wake : AddResult.Queued;
        }
    }

    /// <inheritdoc cref="FrameQueue.HasRoomForMessage"/>
    public bool HasRoomForMessage(int bytes)
    {
        lock (_lock)
            return _frames.HasRoomForMessage(bytes);
    }

    /// <summary>Records the roles of the two peers. Returns whether the writer has to be woken.</summary>
    public bool SetEnds(Contact self, Contact remote)
    {
        lock (_lock)
        {
            Window?.HasLeaf = self.Mode == ContactMode.Leaf || remote.Mode == ContactMode.Leaf;
            return HasFramesToWrite && TryMarkAwake();
        }
    }

    /// <summary>Holds no payloads back from now on. Returns whether the writer has to be woken.</summary>
    public bool EndPacing()
    {
        lock (_lock)
        {
            _hasPacingEnded = true;
            return HasFramesToWrite && TryMarkAwake();
        }
    }

    /// <summary>Records the answer to a mark of the window. Returns whether the writer has to be woken.</summary>
    public bool OnAnswered(ulong request)
    {
        lock (_lock)
        {
            Window?.OnAnswered(request, Now);
            return HasFramesToWrite && TryMarkAwake();
        }
    }

    /// <summary>Returns the state of the payloads as the other side sees it: sent is what has arrived. Null without a window.</summary>
    public SendQueue? Sample(PeerId to)
    {
        if (Window is null)
            return null;

        lock (_lock)
            return new SendQueue(to, Window.ConfirmedBytes, _frames.Bytes + Window.LateBytes(Now), Window.OldestWait(Now));
    }

    /// <summary>Stops accepting frames. The queued frames are still written, followed by the close frame.</summary>
    /// <returns>Whether the writer has to be woken.</returns>
    public bool Complete(LinkCloseReason closeReason)
    {
        lock (_lock)
        {
            if (_isClosed || _closeReason is not null)
                return false;

            _closeReason = closeReason;
            return TryMarkAwake();
        }
    }

    /// <summary>Stops accepting frames, and drops the queued ones.</summary>
    public void Abort()
    {
        lock (_lock)
        {
            _isClosed = true;

            // A peer that stops ends its links first, and then says what it has not sent.
            var ownBytes = _ownBytes;
            _frames.DropAll();
            _ownBytes = ownBytes;
        }
    }

    /// <summary>
    /// Returns whether a publisher may continue. If not, records that it waits, so that a later batch signals the free capacity with
    /// <see cref="Batch.FreesCapacity"/>.
    /// </summary>
    public bool CheckCapacityOrRegister()
    {
        lock (_lock)
        {
            _isPublisherWaiting |= _frames.IsAtHighWatermark;
            return !_frames.IsAtHighWatermark;
        }
    }

    /// <summary>Dequeues the next batch to write. The batch is valid until the next call.</summary>
    public Batch Take()
    {
        lock (_lock)
        {
            var batch = WithMarks(_frames.TakeBatch(PayloadSpace));
            var freesCapacity = _isPublisherWaiting && _frames.IsAtLowWatermark;
            _isPublisherWaiting &= !freesCapacity;
            var isLast = _frames.Count == 0;
            _isOverrun &= !isLast;
            return new Batch(batch, isLast ? _closeReason : null, freesCapacity);
        }
    }

    /// <summary>Called after each batch. Returns true if there is more to write; otherwise the writer sleeps until it is woken.</summary>
    public bool TryStayAwake()
    {
        lock (_lock)
            return _isAwake = !_isClosed && (_closeReason is not null || HasFramesToWrite);
    }

    /// <summary>Counts the payload frames of a batch as dropped, starting at the first frame that could not be written.</summary>
    public void DropUnwritten(List<EncodedFrame> batch, int from)
    {
        lock (_lock)
        {
            for (var i = from; i < batch.Count; i++)
            {
                if (SendQueuePolicy.IsPayload(batch[i]))
                    CountDrop(batch[i]);
            }
        }
    }

    /// <summary>Whether a frame carries a message of this peer that is not acknowledged: to a leaf, or by a plan without a tree.</summary>
    private bool IsOwnWithoutAck(in EncodedFrame frame) =>
        Window is not null
        && frame.Decoded?.Payload is { Header: { Hops: 1, Plan: not BroadcastPlan.Repair } header }
        && (!Forwarder.UsesTree(header.Plan) || header.TimeToLive == 0);

    private List<EncodedFrame> WithMarks(List<EncodedFrame> batch)
    {
        if (Window is null)
            return batch;

        _marked.Clear();
        foreach (var frame in batch)
        {
            _marked.Add(frame);
            var isOwn = IsOwnWithoutAck(frame);
            if (isOwn)
                _ownBytes -= frame.Length;

            var isTracked = isOwn || (Window.IsPacing && SendQueuePolicy.IsPayload(frame));
            if (isTracked && Window.OnSent(frame.Length, isOwn, Now) is { } mark)
                _marked.Add(FrameCodec.Encode(mark));
        }

        // Heartbeats and digests bring the writer here regularly.
        if (Window.IsPacing && Window.MarkIfStuck(Now) is { } again)
            _marked.Add(FrameCodec.Encode(again));

        return _marked;
    }

    /// <summary>Marks the writer as awake. Returns true if it was asleep, so that the caller must wake it.</summary>
    private bool TryMarkAwake()
    {
        var wasAsleep = !_isAwake;
        _isAwake = true;
        return wasAsleep;
    }

    private void RecordDrop(EncodedFrame dropped)
    {
        if (IsOwnWithoutAck(dropped))
            _ownBytes -= dropped.Length;

        CountDrop(dropped);
    }

    private void CountDrop(EncodedFrame dropped)
    {
        _dropped += dropped.Envelope?.Count ?? 1;
        _onDropped(dropped);
    }

    /// <summary>The frames for one write.</summary>
    /// <param name="Frames">Frames, in order; may be empty.</param>
    /// <param name="CloseReason">If set, a close frame with this reason follows the frames and ends the stream.</param>
    /// <param name="FreesCapacity">Whether a publisher that waited for capacity may now continue.</param>
    internal readonly record struct Batch(List<EncodedFrame> Frames, LinkCloseReason? CloseReason, bool FreesCapacity);
}
