using HyperToken.Overlay;
using HyperToken.Overlay.Wire;

namespace HyperToken.Simulation.Network;

/// <summary>
/// The line between a peer and the network, whose bandwidth all its links share. A struct, because each of a million peers has one.
/// </summary>
internal struct AccessLine
{
    /// <summary>Frames up to this size overtake longer ones, as in the queue of a live link.</summary>
    private const int LargeFrameBytes = 8 << 10;

    private long _sendingUntil;
    private long _sendingSmallUntil;
    private long _lastLargeFrameMicros;
    private long _receivingUntil;

    /// <summary>Occupies the line, and returns the time at which the peer has received all of a frame.</summary>
    public Instant Receive(Instant arrival, Frame frame, long bandwidth)
    {
        _receivingUntil = Math.Max(arrival.Micros, _receivingUntil + MicrosOf(frame, bandwidth));
        return new Instant(_receivingUntil);
    }

    /// <summary>
    /// Occupies the line, and returns the departure time of a frame. Frames leave one after another, but small frames overtake queued large
    /// ones, as they do on live links and in the fair queues of operating systems.
    /// </summary>
    public Instant Depart(Instant ready, Frame frame, long bandwidth)
    {
        var micros = MicrosOf(frame, bandwidth);
        var wait = Math.Max(0, _sendingUntil - ready.Micros);
        _sendingUntil = ready.Micros + wait + micros;

        // A pack counts as small whatever its size, so that packs keep their order, as on live links.
        if (FrameCodec.LengthOf(frame) > LargeFrameBytes && frame is not BroadcastFrame { Envelope.IsPack: true })
        {
            _lastLargeFrameMicros = micros;
            return new Instant(_sendingUntil);
        }

        // A small frame waits for earlier small frames, or else for at most one large frame, whose transmission cannot be interrupted.
        var start = _sendingSmallUntil > ready.Micros ? _sendingSmallUntil : ready.Micros + Math.Min(wait, _lastLargeFrameMicros);
        _sendingSmallUntil = start + micros;
        return new Instant(_sendingSmallUntil);
    }

    /// <summary>Returns the transmission time of a frame on the peer's line, in either direction.</summary>
    private static long MicrosOf(Frame frame, long bandwidth) => Math.Max(1, FrameCodec.LengthOf(frame) * 1_000_000L / bandwidth);
}
