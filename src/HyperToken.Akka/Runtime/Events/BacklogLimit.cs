using HyperToken.Common;
using HyperToken.Overlay.Broadcast;
using HyperToken.Peers;

namespace HyperToken.Runtime;

/// <summary>The bound on the events that wait for one subscriber. It warns of a long backlog, and counts what is dropped.</summary>
/// <param name="maxBytes">The bound.</param>
/// <param name="subscriber">Names the subscriber in warnings.</param>
/// <param name="log">Where the warnings go.</param>
/// <param name="count">Counts dropped events.</param>
internal sealed class BacklogLimit(long maxBytes, string subscriber, LimitLog log, Action<int> count)
{
    /// <summary>The memory that an event takes besides its content.</summary>
    public const int EventBytes = 200;

    private const string Setting = "hypertoken.subscriber-backlog";

    private long _warnAt = maxBytes / 4;

    public long MaxBytes => maxBytes;

    /// <summary>A full backlog shrinks to this size, so that the subscriber sees a few gaps, and not one after every message.</summary>
    public long ResumeBytes => maxBytes - (maxBytes / 8);

    public static int BytesOf(EnvelopeBody message) => EventBytes + message.Type.Length + message.Payload.Length;

    /// <summary>Warns when the backlog reaches a quarter of the bound, and again while it grows.</summary>
    public void Watch(long bytes)
    {
        if (bytes < maxBytes / 8)
        {
            _warnAt = maxBytes / 4;
        }
        else if (bytes >= _warnAt)
        {
            _warnAt = bytes + (maxBytes / 8);
            log.WarnOf(
                nameof(BacklogLimit),
                $"{subscriber} falls behind: {bytes >> 10} KiB of messages wait for it. Beyond {Setting}, {maxBytes >> 10} KiB, "
                + "it will miss messages. Speed it up, or use a named subscription and a log file.");
        }
    }

    public void OnDropped(int events)
    {
        count(events);
        log.WarnOfLimit(Setting, $"{subscriber} is too slow, and misses messages. It gets {nameof(MessagesMissed)} in their place");
    }
}
