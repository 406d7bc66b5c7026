using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using HyperToken.Overlay.Wire;

namespace HyperToken.Transport.ByteStreams;

/// <summary>
/// Writes frames to a byte stream, each prefixed with its length (4 bytes, big-endian). The stream ends with a close frame: the length 0
/// and one byte for the reason. One caller writes at a time; any thread may call <see cref="Abort"/>.
/// </summary>
internal sealed class FrameWriter
{
    /// <summary>The size of a frame's length prefix.</summary>
    public const int LengthBytes = 4;

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PipeWriter _output;
    private readonly int _flushBytes;
    private bool _isWriting;
    private bool _isEnded;
    private long _frames;
    private long _bytes;

    /// <param name="output">The stream.</param>
    /// <param name="flushBytes">The approximate number of bytes to write between flushes.</param>
    public FrameWriter(PipeWriter output, int flushBytes)
    {
        _output = output;
        _flushBytes = flushBytes;
    }

    /// <summary>The number of frames written.</summary>
    public long Frames => Volatile.Read(ref _frames);

    /// <summary>The bytes written, excluding length prefixes.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Completes when the stream has ended and no write is in progress.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Writes frames, then a close frame if a reason is given. The task completes when the stream can accept more data.</summary>
    /// <returns>False if the stream has ended: by its close frame, by an abort, or because the other side has stopped reading.</returns>
    public async ValueTask<bool> WriteAsync(IReadOnlyList<EncodedFrame> frames, LinkCloseReason? closeReason)
    {
        lock (_lock)
        {
            if (_isEnded)
                return false;

            _isWriting = true;
        }

        var staysOpen = false;
        try
        {
            staysOpen = await TryWriteAllAsync(frames, closeReason).ConfigureAwait(false) && closeReason is null;
        }
        finally
        {
            staysOpen = EndWriting(staysOpen);
        }

        return staysOpen;
    }

    /// <summary>Ends the stream immediately, and cancels any write in progress.</summary>
    public void Abort()
    {
        bool isWriting;
        lock (_lock)
        {
            if (_isEnded)
                return;

            _isEnded = true;
            isWriting = _isWriting;
        }

        if (isWriting)
            _output.CancelPendingFlush();
        else
            Complete();
    }

    private async ValueTask<bool> TryWriteAllAsync(IReadOnlyList<EncodedFrame> frames, LinkCloseReason? closeReason)
    {
        ReserveOneBuffer(frames);
        for (var i = 0; i < frames.Count; i++)
        {
            var frame = frames[i];

            // Each flush becomes one message on the connection, so short frames and packs share the flush at the end of the batch.
            if (frame.Length <= _flushBytes || frame.Envelope?.IsPack == true)
            {
                WriteWhole(frame);
            }
            else
            {
                WriteLength(frame.Length);
                if (!await TryWritePiecesAsync(frame.Head).ConfigureAwait(false)
                    || !await TryWritePiecesAsync(frame.Tail).ConfigureAwait(false))
                    return false;
            }

            Volatile.Write(ref _frames, _frames + 1);
            Volatile.Write(ref _bytes, _bytes + frame.Length);
        }

        if (closeReason is { } reason)
        {
            WriteLength(0);
            _output.Write([(byte)reason]);
        }

        return await TryFlushAsync().ConfigureAwait(false);
    }

    /// <summary>The connection sends each buffer of its pipe separately, which ends a TLS record or a WebSocket message.</summary>
    private void ReserveOneBuffer(IReadOnlyList<EncodedFrame> frames)
    {
        var bytes = 0;
        for (var i = 0; i < frames.Count && frames[i].Length <= _flushBytes; i++)
            bytes += LengthBytes + frames[i].Length;

        if (bytes > 0)
            _output.GetSpan(bytes);
    }

    private void WriteWhole(in EncodedFrame frame)
    {
        var span = _output.GetSpan(LengthBytes + frame.Length);
        BinaryPrimitives.WriteInt32BigEndian(span, frame.Length);
        frame.Head.Span.CopyTo(span[LengthBytes..]);
        frame.Tail.Span.CopyTo(span[(LengthBytes + frame.Head.Length)..]);
        _output.Advance(LengthBytes + frame.Length);
    }

    private void WriteLength(int length)
    {
        BinaryPrimitives.WriteInt32BigEndian(_output.GetSpan(LengthBytes), length);
        _output.Advance(LengthBytes);
    }

    /// <summary>Writes a long frame piece by piece, so that it never fills the stream.</summary>
    private async ValueTask<bool> TryWritePiecesAsync(ReadOnlyMemory<byte> bytes)
    {
        for (var written = 0; written < bytes.Length; written += _flushBytes)
        {
            _output.Write(bytes.Span.Slice(written, Math.Min(_flushBytes, bytes.Length - written)));
            if (!await TryFlushAsync().ConfigureAwait(false))
                return false;
        }

        return true;
    }

    private async ValueTask<bool> TryFlushAsync()
    {
        var flushed = await _output.FlushAsync().ConfigureAwait(false);
        return !flushed.IsCanceled && !flushed.IsCompleted;
    }

    /// <summary>Ends a write. Returns whether the stream stays open, which an abort during the write prevents.</summary>
    private bool EndWriting(bool staysOpen)
    {
        lock (_lock)
        {
            _isWriting = false;
            if (staysOpen && !_isEnded)
                return true;

            _isEnded = true;
        }

        Complete();
        return false;
    }

    private void Complete()
    {
        _output.Complete();
        _ended.SetResult();
    }
}
