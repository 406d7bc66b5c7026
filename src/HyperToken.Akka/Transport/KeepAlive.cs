using HyperToken.Overlay.Wire;

namespace HyperToken.Transport;

/// <summary>
/// Detects a dead peer on a silent TCP connection, as WebSocket pings do. TCP's own keep-alive detects neither a hung process nor a dead
/// one behind a proxy. The link responds to probes itself, so they do not reset its idle time-out.
/// </summary>
/// <param name="isConfigured">Whether <c>hypertoken.link.keep-alive</c> was set.</param>
internal sealed class KeepAlive(bool isConfigured)
{
    /// <summary>The number of checks per <c>hypertoken.link.keep-alive</c>.</summary>
    public const int ChecksPerInterval = 2;

    // Both frames consist of the protocol's version and a frame kind.
    public static readonly EncodedFrame Probe = new(new byte[] { FrameCodec.Version, 37 }, default);
    public static readonly EncodedFrame Response = new(new byte[] { FrameCodec.Version, 38 }, default);

    // By default, the probe comes after 40 to 50 s: later than the pings of the tree's links, and before a NAT drops the connection.
    private readonly int _probeAfterChecks = isConfigured ? ChecksPerInterval : 4;
    private readonly int _goneAfterChecks = isConfigured ? 2 * ChecksPerInterval : 5;

    private long _bytesReceived;
    private int _silentChecks;

    public enum Verdict
    {
        Wait,
        Probe,
        Gone,
    }

    /// <summary>Whether a frame equals <paramref name="kind"/>, which is <see cref="Probe"/> or <see cref="Response"/>.</summary>
    public static bool Is(in EncodedFrame frame, in EncodedFrame kind) => frame.Head.Span.SequenceEqual(kind.Head.Span);

    /// <summary>Records a periodic check. Silence first calls for a probe; if it lasts, the peer counts as gone.</summary>
    /// <param name="bytesReceived">The total number of bytes received on the connection.</param>
    public Verdict Check(long bytesReceived)
    {
        _silentChecks = bytesReceived == _bytesReceived ? _silentChecks + 1 : 0;
        _bytesReceived = bytesReceived;
        return _silentChecks >= _goneAfterChecks ? Verdict.Gone : _silentChecks == _probeAfterChecks ? Verdict.Probe : Verdict.Wait;
    }
}
