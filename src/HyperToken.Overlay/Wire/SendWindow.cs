using static HyperToken.Overlay.Durations;

namespace HyperToken.Overlay.Wire;

/// <summary>
/// Tracks the payloads that have left a link's queue and not reached the other side. Pipes, sockets and proxies hold hundreds of kilobytes,
/// which take a slow line many seconds, and which nothing overtakes. So pings follow the payloads as marks, and their answers show what has
/// arrived. The window is what the link delivers in a round trip and a short delay.
/// </summary>
/// <param name="salt">Gives a link's marks numbers of their own, because an answer may return over the link that replaces it.</param>
internal sealed class SendWindow(long salt)
{
    public const int InitialBytes = 32 << 10;

    /// <summary>Less than a chunk. Links that share a slow line must not overflow its router together, or TCP starves some.</summary>
    private const int MinBytes = 8 << 10;

    private const int MaxBytes = 64 << 20;
    private const int MaxGrowth = 4;

    /// <summary>Fast links have few marks, so that they cost next to nothing.</summary>
    private const int MarksPerWindow = 4;
    private const int MaxMarkDistance = 256 << 10;

    /// <summary>A receiver that answers none gets no more. Its answers fit into its queue for control frames.</summary>
    private const int MaxMarks = 256;

    /// <summary>The request numbers of other pings count from zero.</summary>
    private const ulong FirstRequest = 1UL << 62;

    /// <summary>The longest delay on a link of a leaf, whose heartbeats must be answered in time.</summary>
    private static readonly TimeSpan LeafDelay = TimeSpan.FromMilliseconds(400);

    private static readonly TimeSpan MarkTimeout = TimeSpan.FromSeconds(2);
    private static readonly EncodedFrame AnyPong = FrameCodec.Encode(new PongFrame(0));

    private readonly Queue<Mark> _marks = [];
    private long _size = InitialBytes;
    private TimeSpan _minRoundTrip = IdleRoundTrip;
    private TimeSpan? _pacedDelay;

    /// <summary>The delay that the size allows for. It lags behind <see cref="Delay"/>, which can change with every frame.</summary>
    private TimeSpan _sizedDelay = LeafDelay;

    private Position _sent;
    private Position _confirmed;
    private Mark _latest;
    private ulong _nextRequest = FirstRequest + (ulong)salt;

    /// <summary>Whether one of the two peers is a leaf.</summary>
    public bool HasLeaf { get; set; }

    /// <summary>Whether payloads wait for <see cref="Space"/>. Other links send no marks, and so cost nothing.</summary>
    public bool IsPacing => HasLeaf || _pacedDelay is not null;

    /// <summary>The <see cref="Pacing.HasLightOrigin"/> of the latest payload.</summary>
    public bool HasLightOrigin { get; private set; }

    /// <summary>The payload bytes that may be sent now.</summary>
    public long Space => _size - (_sent.Bytes - _confirmed.Bytes);

    public long ConfirmedBytes => _confirmed.Bytes;

    /// <summary>The bytes of this peer's own messages that the other side has confirmed.</summary>
    public long ConfirmedOwnBytes => _confirmed.OwnBytes;

    /// <summary>The bytes of this peer's own messages that a mark will confirm. The few behind the last mark count as sent.</summary>
    public long UnconfirmedOwnBytes => _latest.Position.OwnBytes - _confirmed.OwnBytes;

    /// <summary>Whether the window is full, and no answer will open it. That happens if it has shrunk since the latest mark.</summary>
    public bool NeedsMark => IsPacing && Space <= 0 && _marks.Count == 0;

    /// <summary>The time from which a full window counts as stuck, unless an answer arrives.</summary>
    public Instant StuckAt => _latest.SentAt + MarkTimeout;

    private TimeSpan Delay => _pacedDelay is { } paced && (!HasLeaf || paced < LeafDelay) ? paced : LeafDelay;

    /// <summary>Returns how long the oldest mark has been unanswered, or null if none is.</summary>
    public TimeSpan? OldestWait(Instant now) => _marks.TryPeek(out var oldest) ? now - oldest.SentAt : null;

    /// <summary>Returns the unconfirmed bytes that have been on their way for longer than distance explains.</summary>
    public long LateBytes(Instant now) =>
        _marks.Where(mark => now - mark.SentAt > IdleRoundTrip).Select(mark => mark.Position.Bytes)
            .LastOrDefault(_confirmed.Bytes) - _confirmed.Bytes;

    /// <summary>Returns the request number of an answer that may belong to a mark, or null for any other frame.</summary>
    public static ulong? RequestOf(in EncodedFrame frame) =>
        frame.Length == AnyPong.Length && FrameCodec.TryDecode(frame, AnyPong.Length, out var decoded) == FrameError.None
            ? RequestOf(decoded)
            : null;

    /// <inheritdoc cref="RequestOf(in EncodedFrame)"/>
    public static ulong? RequestOf(Frame? frame) => frame is PongFrame { Request: >= FirstRequest } pong ? pong.Request : null;

    /// <summary>Follows the <see cref="BroadcastFrame.Pacing"/> of a frame that is about to be queued.</summary>
    /// <param name="frame">The frame.</param>
    /// <param name="hasBacklog">Whether payloads wait. A frame without pacing, such as one of repair, must not flush them.</param>
    public void OnQueued(Frame? frame, bool hasBacklog)
    {
        if (frame?.Payload is not { Pacing: var pacing } || (pacing is null && hasBacklog))
            return;

        _pacedDelay = pacing?.Delay;
        HasLightOrigin = pacing?.HasLightOrigin ?? false;

        // The answers that would shrink the window are a whole window away. A leaf's link always measures, so it regains what it needs.
        if (HasLeaf && Delay < _sizedDelay)
        {
            _size = Math.Max(MinBytes, (long)(_size * (Delay / _sizedDelay)));
            _sizedDelay = Delay;
        }

        // Marks cannot show the round trip without queues if they begin only when the line is full.
        _minRoundTrip = Shorter(_minRoundTrip, pacing?.RoundTrip ?? _minRoundTrip);
    }

    /// <summary>Records a payload, and returns the mark that has to follow it, if one does.</summary>
    public PingFrame? OnSent(int length, bool isOwn, Instant now)
    {
        _sent = new Position(_sent.Bytes + length, _sent.OwnBytes + (isOwn ? length : 0));
        return _sent.Bytes - _latest.Position.Bytes >= Math.Min(_size / MarksPerWindow, MaxMarkDistance) ? AddMark(now) : null;
    }

    /// <summary>
    /// Returns a mark for a full window whose latest one is overdue, or null. An answer is lost if the other side sends it over a link
    /// that has been replaced.
    /// </summary>
    public PingFrame? MarkIfStuck(Instant now) => Space <= 0 && (_marks.Count == 0 || now >= StuckAt) ? AddMark(now) : null;

    /// <summary>Records the answer to a mark, which confirms the earlier ones too.</summary>
    public void OnAnswered(ulong request, Instant now)
    {
        if (!_marks.TryPeek(out var mark) || request < mark.Request || request > _latest.Request)
            return;

        do
            mark = _marks.Dequeue();
        while (mark.Request != request);

        _confirmed = mark.Position;
        var roundTrip = now - mark.SentAt;
        _minRoundTrip = Shorter(_minRoundTrip, roundTrip);

        // A quick answer behind few bytes says only that the link carries at least as much.
        var share = (_minRoundTrip + Delay) / Longer(roundTrip, TimeSpan.FromTicks(1));
        var carried = (long)Math.Clamp(mark.BytesAhead * share, MinBytes, MaxBytes);

        // A full line idles now and then. If the window grew meanwhile, the next burst would fill the socket (RFC 7661).
        var maxSize = _pacedDelay is null ? MaxGrowth * _size : Math.Max(_size, 2 * mark.BytesAhead);
        _size = share < 1 ? carried : Math.Clamp(carried, _size, maxSize);
        _sizedDelay = Delay;
    }

    private PingFrame? AddMark(Instant now)
    {
        if (_marks.Count == MaxMarks)
            return null;

        _latest = new Mark(_nextRequest++, _sent, _sent.Bytes - _confirmed.Bytes, now);
        _marks.Enqueue(_latest);
        return new PingFrame(_latest.Request);
    }

    private readonly record struct Position(long Bytes, long OwnBytes);

    private readonly record struct Mark(ulong Request, Position Position, long BytesAhead, Instant SentAt);
}
