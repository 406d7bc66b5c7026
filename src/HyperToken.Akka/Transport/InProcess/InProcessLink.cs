using Akka.Actor;
using HyperToken.Configuration;
using HyperToken.Links;
using HyperToken.Overlay;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;
using HyperToken.Runtime;

namespace HyperToken.Transport;

/// <summary>
/// One side of a direct link between two peers in a process. It sends encoded frames straight to the other peer's actor. That actor's
/// mailbox acts as the send queue and cannot evict frames, so an overflow drops the newest payload, not the oldest.
/// </summary>
internal sealed class InProcessLink : ILink
{
    private readonly CapacityWaiters _waiters = new();
    private readonly InProcessEndpoint _near;
    private readonly InProcessEndpoint _remote;
    private readonly SendQueueLimits _limits;
    private readonly Connection _connection;
    private InProcessLink _other = null!;
    private long _lastUsed;
    private long _framesIn;
    private long _framesOut;
    private long _bytesIn;
    private long _bytesOut;
    private long _dropped;
    private volatile bool _isFaulty;

    private InProcessLink(InProcessEndpoint near, InProcessEndpoint remote, LinkSettings limits, Connection connection)
    {
        _near = near;
        _remote = remote;
        _limits = limits.SendQueue;
        _connection = connection;
    }

    public Contact Remote => _remote.Contact;

    public bool IsOutbound { get; private init; }

    public bool IsOpen => !_connection.IsClosed;

    public bool IsEnded => _connection.IsClosed;

    public bool IsFaulty => _isFaulty;

    public Instant LastUsed => new(Volatile.Read(ref _lastUsed));

    private long QueuedFrames => Volatile.Read(ref _framesOut) - Volatile.Read(ref _other._framesIn);

    private long QueuedBytes => Volatile.Read(ref _bytesOut) - Volatile.Read(ref _other._bytesIn);

    /// <summary>Opens a link and notifies the dialled peer. Returns false if either peer has stopped.</summary>
    public static bool TryOpen(InProcessEndpoint near, InProcessEndpoint far, LinkSettings limits, out InProcessLink atNear)
    {
        var connection = new Connection();
        atNear = new InProcessLink(near, far, limits, connection) { IsOutbound = true };
        var atFar = new InProcessLink(far, near, limits, connection) { _other = atNear };
        atNear._other = atFar;
        if (!near.TryAttach(atNear))
            return false;

        if (!far.TryAttach(atFar))
        {
            near.Detach(atNear);
            return false;
        }

        far.Peer.Tell(new LinkUp(atFar), ActorRefs.NoSender);
        return true;
    }

    public bool TrySend(in EncodedFrame frame, Instant now)
    {
        if (_connection.IsClosed)
            return false;

        MarkUsed(now);
        if (SendQueuePolicy.IsPayload(frame))
        {
            if (SendQueuePolicy.Exceeds(QueuedFrames, QueuedBytes, frame.Length, _limits.QueueFrames, _limits.QueueBytes))
            {
                Interlocked.Add(ref _dropped, frame.Envelope?.Count ?? 1);
                _near.Observer.ReportLost(frame);
                return true;
            }
        }
        else if (SendQueuePolicy.Exceeds(
            QueuedFrames, QueuedBytes, frame.Length,
            _limits.QueueFrames + _limits.ControlFrames, (long)_limits.QueueBytes + _limits.ControlBytes))
        {
            Close(LinkCloseReason.Overflow);
            _near.Peer.Tell(new LinkDown(this, LinkCloseReason.Overflow), ActorRefs.NoSender);
            return true;
        }

        Deliver(frame);
        return true;
    }

    /// <summary>Puts a frame into the other peer's mailbox, even if the link has closed.</summary>
    public void Deliver(in EncodedFrame frame)
    {
        Interlocked.Increment(ref _framesOut);
        Interlocked.Add(ref _bytesOut, frame.Length);
        _remote.Peer.Tell(new FrameArrived(_other, frame), ActorRefs.NoSender);
    }

    public bool CheckCapacityOrRegister(Action onCapacity)
    {
        if (!IsAtHighWatermark)
            return true;

        // Register the callback, then check again: the other side may have freed capacity before the callback was set.
        _waiters.Add(onCapacity);
        return _connection.IsClosed || !IsAtHighWatermark;
    }

    /// <remarks>Payloads share the queue, and may fill their part of it.</remarks>
    public bool HasRoomForMessage(int bytes) => !SendQueuePolicy.Exceeds(
        QueuedFrames, QueuedBytes, bytes,
        _limits.QueueFrames + (_limits.ControlFrames / 2), (long)_limits.QueueBytes + (_limits.ControlBytes / 2));

    public void MarkUsed(Instant now) => Volatile.Write(ref _lastUsed, now.Micros);

    public void OnConsumed(in EncodedFrame frame, Instant now)
    {
        MarkUsed(now);
        Interlocked.Add(ref _bytesIn, frame.Length);
        Interlocked.Increment(ref _framesIn);
        _other.SignalCapacity();
    }

    /// <summary>Does nothing, because <see cref="Remote"/> reads the other peer's record directly.</summary>
    public void OnRemoteContactChanged(Contact contact)
    {
    }

    public LinkReport Report() => new(
        Remote,
        new LinkTraffic(
            Volatile.Read(ref _framesIn),
            Volatile.Read(ref _framesOut),
            Volatile.Read(ref _bytesIn),
            Volatile.Read(ref _bytesOut),
            Volatile.Read(ref _dropped)),
        (int)Math.Max(0, QueuedFrames),
        Math.Max(0, QueuedBytes));

    public void Close(LinkCloseReason reason)
    {
        if (reason == LinkCloseReason.Faulty)
            _isFaulty = true;

        if (!_connection.TryClose())
            return;

        _remote.Detach(_other);
        _near.Detach(this);
        SignalCapacity();
        _other.SignalCapacity();
        _remote.Peer.Tell(new LinkDown(_other, reason), ActorRefs.NoSender);
    }

    private bool IsAtHighWatermark => SendQueuePolicy.IsAtHighWatermark(QueuedFrames, QueuedBytes, _limits);

    private void SignalCapacity()
    {
        if (_waiters.HasAny && (_connection.IsClosed || SendQueuePolicy.IsAtLowWatermark(QueuedFrames, QueuedBytes, _limits)))
            _waiters.WakeAll();
    }

    /// <summary>The state that both sides share.</summary>
    private sealed class Connection
    {
        private int _closed;

        public bool IsClosed => Volatile.Read(ref _closed) != 0;

        public bool TryClose() => Interlocked.Exchange(ref _closed, 1) == 0;
    }
}
