using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using HyperToken.Overlay.Wire;

namespace HyperToken.Transport.ByteStreams;

/// <summary>
/// Reads the frames that a <see cref="FrameWriter"/> has written to the other end of a byte stream. It reads a frame only when asked, so
/// the rest stays in the stream and slows the writer down. One caller reads at a time and calls <see cref="Complete"/> at the end; any
/// thread may call <see cref="Abort"/>.
/// </summary>
internal sealed class FrameReader
{
    private const int CloseFrameBytes = FrameWriter.LengthBytes + 1;
    private readonly PipeReader _input;
    private readonly int _maxFrameBytes;
    private ReadOnlySequence<byte> _buffer;
    private bool _holdsBuffer;
    private bool _isInputCompleted;
    private volatile bool _isAborted;
    private long _frames;
    private long _bytes;

    /// <param name="input">The stream.</param>
    /// <param name="maxFrameBytes">The maximum frame size. A larger frame ends the stream.</param>
    public FrameReader(PipeReader input, int maxFrameBytes)
    {
        _input = input;
        _maxFrameBytes = maxFrameBytes;
    }

    /// <summary>The number of frames read.</summary>
    public long Frames => Volatile.Read(ref _frames);

    /// <summary>The bytes read, excluding length prefixes.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Reads the next frame into a new buffer, or reports the end of the stream.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<FrameReadResult> NextAsync()
    {
        while (true)
        {
            if (_isAborted)
                return new FrameReadResult(default, StreamEnd.Aborted);
            if (_holdsBuffer)
            {
                if (TryTake(out var result))
                    return result;

                // The frame is not complete yet: the next read waits for more bytes.
                _input.AdvanceTo(_buffer.Start, _buffer.End);
                _holdsBuffer = false;
                if (_isInputCompleted)
                    return new FrameReadResult(default, StreamEnd.Gone);
            }

            var more = await _input.ReadAsync().ConfigureAwait(false);
            _buffer = more.Buffer;
            _holdsBuffer = true;
            _isInputCompleted = more.IsCompleted;
        }
    }

    /// <summary>Ends the current read and all that follow.</summary>
    public void Abort()
    {
        _isAborted = true;
        _input.CancelPendingRead();
    }

    /// <summary>Stops reading permanently, which the writer on the other side notices.</summary>
    public void Complete() => _input.Complete();

    private bool TryTake(out FrameReadResult result)
    {
        result = default;
        Span<byte> lengthPrefix = stackalloc byte[FrameWriter.LengthBytes];
        if (_buffer.Length < FrameWriter.LengthBytes)
            return false;

        _buffer.Slice(0, FrameWriter.LengthBytes).CopyTo(lengthPrefix);
        var length = BinaryPrimitives.ReadInt32BigEndian(lengthPrefix);
        if (length == 0)
            return TryTakeCloseFrame(out result);

        if (length < 0 || length > _maxFrameBytes)
        {
            result = new FrameReadResult(default, StreamEnd.Faulty(FrameError.Oversized));
            return true;
        }

        if (_buffer.Length < FrameWriter.LengthBytes + length)
            return false;

        var frame = GC.AllocateUninitializedArray<byte>(length);
        _buffer.Slice(FrameWriter.LengthBytes, length).CopyTo(frame);
        _buffer = _buffer.Slice(FrameWriter.LengthBytes + length);
        Volatile.Write(ref _frames, _frames + 1);
        Volatile.Write(ref _bytes, _bytes + length);
        result = new FrameReadResult(new EncodedFrame(frame, default), End: null);
        return true;
    }

    private bool TryTakeCloseFrame(out FrameReadResult result)
    {
        result = default;
        if (_buffer.Length < CloseFrameBytes)
            return false;

        var reason = (LinkCloseReason)_buffer.Slice(FrameWriter.LengthBytes, 1).FirstSpan[0];
        result = new FrameReadResult(default, Enum.IsDefined(reason) ? new StreamEnd(reason) : StreamEnd.Faulty(FrameError.Malformed));
        return true;
    }
}
