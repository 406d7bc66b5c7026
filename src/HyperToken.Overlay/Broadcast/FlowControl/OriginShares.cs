using HyperToken.Overlay.Broadcast.Repair;

namespace HyperToken.Overlay.Broadcast;

/// <summary>
/// Tells the <em>light</em> origins from those that fill the lines, by their bytes among a peer's latest messages. Every peer receives the
/// same messages, so all come to about the same result without exchanging anything.
/// </summary>
internal sealed class OriginShares(MessageRing messages)
{
    /// <summary>
    /// A light origin has at most this share of the bytes of a typical one. Among equal origins none is light, however many there are.
    /// </summary>
    private const double LightShare = 1 / 8.0;

    private const int MaxMessages = 256;

    private static readonly TimeSpan Span = TimeSpan.FromSeconds(10);

    private readonly Dictionary<StreamId, long> _bytes = [];
    private long _lightBytes;
    private bool _hasLightOrigin;
    private Instant _nextCountAt;

    /// <summary>The rate of all origins together, as of the latest question. On full lines, that is what the network carries.</summary>
    public double BytesPerSecond { get; private set; }

    /// <summary>Returns the bytes that an origin could add and stay light. They are negative if it is not light.</summary>
    public long AllowanceOf(in StreamId origin, Instant now)
    {
        CountIfDue(now);
        return _lightBytes - _bytes.GetValueOrDefault(origin);
    }

    /// <summary>
    /// Returns whether a message's origin is light. The latest count may lack the message, so its own length matters too.
    /// </summary>
    public bool IsLight(HeldMessage held, Instant now) => AllowanceOf(held.Stream, now) > 0 && held.Length < _lightBytes;

    /// <summary>Returns whether a light origin has published lately.</summary>
    public bool HasLightOrigin(Instant now)
    {
        CountIfDue(now);
        return _hasLightOrigin;
    }

    /// <summary>Adds a message of this peer at once, so that a burst cannot spend the same allowance many times.</summary>
    public void OnPublished(HeldMessage held) => Add(held);

    private void Add(HeldMessage held) => _bytes[held.Stream] = _bytes.GetValueOrDefault(held.Stream) + held.Length;

    private void CountIfDue(Instant now)
    {
        if (now < _nextCountAt)
            return;

        _nextCountAt = now + Congestion.Tick;
        _bytes.Clear();
        var first = Math.Max(messages.FirstIndexSince(now - Span), messages.Count - MaxMessages);
        for (var index = first; index < messages.Count; index++)
            Add(messages[index]);

        // The typical origin is that of a random byte, so a crowd of light ones does not hide a heavy one.
        var total = _bytes.Values.Sum();
        var typical = total == 0 ? 0 : _bytes.Values.Sum(bytes => (double)bytes * bytes) / total;
        _lightBytes = (long)(LightShare * typical);
        BytesPerSecond = total == 0 ? 0 : total / Durations.Longer(now - messages[first].ReceivedAt, Congestion.Tick).TotalSeconds;

        // The first or last few chunks of a large message only look light.
        _hasLightOrigin = Enumerable.Range(first, messages.Count - first)
            .Any(index => !messages[index].IsChunk && _bytes[messages[index].Stream] < _lightBytes);
    }
}
