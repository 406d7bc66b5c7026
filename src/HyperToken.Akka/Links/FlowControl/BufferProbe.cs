using HyperToken.Overlay.Wire;
using static HyperToken.Overlay.Durations;

namespace HyperToken.Links;

/// <summary>
/// Measures how long frames wait after they have left a link's queue. Pipes, sockets and proxies hold hundreds of kilobytes, which take a
/// slow line many seconds. A ping overtakes the queue but not these buffers, so its round trip reveals them.
/// </summary>
internal sealed class BufferProbe(TimeProvider time)
{
    /// <summary>Less traffic than this is not worth a ping.</summary>
    private const int MinBytes = 16 << 10;

    public static readonly EncodedFrame Ping = FrameCodec.Encode(new PingFrame(ulong.MaxValue));
    public static readonly EncodedFrame Pong = FrameCodec.Encode(new PongFrame(ulong.MaxValue));

    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private long _sentAt;
    private long _bytesAtPing;
    private bool _isPending;
    private TimeSpan _roundTrip;

    /// <summary>Returns the round trip, or null once the buffers have drained, and whether to send a <see cref="Ping"/>.</summary>
    /// <param name="bytesWritten">The total number of bytes that have left the queue.</param>
    public (TimeSpan? RoundTrip, bool MustPing) Sample(long bytesWritten)
    {
        lock (_lock)
        {
            var sincePing = time.GetElapsedTime(_sentAt);

            // The buffers have been draining since the answer.
            var estimate = _isPending ? Longer(_roundTrip, sincePing) : _roundTrip - (sincePing - _roundTrip);
            var isWanted = bytesWritten - _bytesAtPing >= MinBytes;
            var mustPing = isWanted && !_isPending && sincePing >= MinInterval;
            if (mustPing)
                (_isPending, _sentAt, _bytesAtPing, _roundTrip) = (true, time.GetTimestamp(), bytesWritten, estimate);

            return (_isPending || isWanted || estimate > TimeSpan.Zero ? Longer(estimate, TimeSpan.Zero) : null, mustPing);
        }
    }

    /// <summary>Returns whether a frame is the awaited answer, and records it if so.</summary>
    public bool TryAccept(in EncodedFrame frame)
    {
        if (!frame.Head.Span.SequenceEqual(Pong.Head.Span))
            return false;

        lock (_lock)
        {
            if (!_isPending)
                return false;

            (_isPending, _roundTrip) = (false, time.GetElapsedTime(_sentAt));
            return true;
        }
    }
}
