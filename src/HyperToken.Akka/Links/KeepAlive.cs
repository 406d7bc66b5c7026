using HyperToken.Overlay.Wire;

namespace HyperToken.Links;

/// <summary>
/// Detects a dead peer on a silent TCP connection, as WebSocket pings do. TCP's own keep-alive detects neither a hung process nor a dead
/// one behind a proxy. The link responds to probes itself, so they do not reset its idle time-out.
/// </summary>
internal sealed class KeepAlive
{
    /// <summary>The number of checks per <c>hypertoken.link.keep-alive</c>.</summary>
    public const int LooksPerInterval = 2;

    public static readonly EncodedFrame Probe = new(new byte[] { FrameCodec.Version, 37 }, default);
    public static readonly EncodedFrame Answer = new(new byte[] { FrameCodec.Version, 38 }, default);

    private long _signsOfLife;
    private int _silentLooks;

    public enum Verdict
    {
        Wait,
        Probe,
        Gone,
    }

    public static bool Is(in EncodedFrame frame, in EncodedFrame kind) => frame.Head.Span.SequenceEqual(kind.Head.Span);

    /// <param name="signsOfLife">The total number of bytes received on the connection.</param>
    public Verdict Look(long signsOfLife)
    {
        (_silentLooks, _signsOfLife) = (signsOfLife == _signsOfLife ? _silentLooks + 1 : 0, signsOfLife);
        return _silentLooks >= 2 * LooksPerInterval ? Verdict.Gone : _silentLooks == LooksPerInterval ? Verdict.Probe : Verdict.Wait;
    }
}
