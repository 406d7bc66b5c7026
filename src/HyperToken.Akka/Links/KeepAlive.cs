using HyperToken.Overlay.Wire;

namespace HyperToken.Links;

/// <summary>
/// Finds out whether the other side of a silent TCP connection is still there, as a WebSocket's pings do. TCP's own keep-alive would notice
/// neither a process that hangs nor a dead one behind a proxy. The link answers these frames itself, so they do not keep it from being idle.
/// </summary>
internal sealed class KeepAlive
{
    /// <summary>The number of looks in <c>hypertoken.link.keep-alive</c>.</summary>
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

    /// <param name="signsOfLife">A number that grows whenever something arrives.</param>
    public Verdict Look(long signsOfLife)
    {
        (_silentLooks, _signsOfLife) = (signsOfLife == _signsOfLife ? _silentLooks + 1 : 0, signsOfLife);
        return _silentLooks >= 2 * LooksPerInterval ? Verdict.Gone : _silentLooks == LooksPerInterval ? Verdict.Probe : Verdict.Wait;
    }
}
