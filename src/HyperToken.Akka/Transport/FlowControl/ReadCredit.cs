using HyperToken.Overlay.Wire;

namespace HyperToken.Transport;

/// <summary>
/// Limits the unprocessed frames and bytes from one link in the peer's mailbox. At the limit the reader waits, which applies back-pressure
/// to the sender. One reader acquires credit; any thread may release it.
/// </summary>
internal sealed class ReadCredit
{
    private readonly Lock _lock = new();
    private readonly int _maxFrames;
    private readonly int _maxBytes;
    private int _frames;
    private long _bytes;
    private TaskCompletionSource? _waiting;
    private bool _isAborted;

    public ReadCredit(int maxFrames, int maxBytes)
    {
        _maxFrames = maxFrames;
        _maxBytes = maxBytes;
    }

    /// <summary>Frames in the mailbox.</summary>
    public int Frames
    {
        get
        {
            lock (_lock)
                return _frames;
        }
    }

    /// <summary>Waits until a frame of this length may go into the mailbox, and counts it. After an abort it never waits.</summary>
    public ValueTask AcquireAsync(int bytes)
    {
        lock (_lock)
        {
            var mustWait = !_isAborted && SendQueuePolicy.Exceeds(_frames, _bytes, bytes, _maxFrames, _maxBytes);
            _frames++;
            _bytes += bytes;
            if (!mustWait)
                return ValueTask.CompletedTask;

            // Continue asynchronously, so that the reader does not run on the thread of the peer's actor.
            _waiting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return new ValueTask(_waiting.Task);
        }
    }

    /// <summary>Returns the credit for frames that the peer has taken from its mailbox.</summary>
    public void Release(int bytes, int frames = 1)
    {
        TaskCompletionSource? released = null;
        lock (_lock)
        {
            _frames -= frames;
            _bytes -= bytes;

            // The waiting frame is already counted. Resume only at half capacity, so that the reader is not woken for every frame.
            if (_waiting is not null && (_frames == 1 || (_frames - 1 <= _maxFrames / 2 && _bytes <= _maxBytes / 2)))
            {
                released = _waiting;
                _waiting = null;
            }
        }

        released?.TrySetResult();
    }

    /// <summary>Unblocks the reader, so that it sees the end of its stream.</summary>
    public void Abort()
    {
        TaskCompletionSource? released;
        lock (_lock)
        {
            _isAborted = true;
            released = _waiting;
            _waiting = null;
        }

        released?.TrySetResult();
    }
}
