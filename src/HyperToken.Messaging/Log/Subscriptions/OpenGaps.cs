using Google.Protobuf;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Messages that no peer retains, or that this node cannot read. <c>First</c> and <c>Last</c> are 0 if the range is unknown. Objects that
/// were never broadcast have no sequence numbers: then <c>First</c> is 0, and <c>Last</c> is their count.
/// </summary>
internal sealed record LogGap(PeerId? Publisher, ulong First, ulong Last, bool IsUnreadable = false)
{
    public static readonly LogGap Unknown = new(Publisher: null, First: 0, Last: 0);

    /// <summary>The message that cannot be read, if it is available.</summary>
    public EnvelopeBody? Message { get; init; }

    /// <summary>How many messages of the range are known to belong to other topics.</summary>
    public long Foreign { get; init; }

    /// <summary>Whether the messages belong to a durable topic, and are still delivered if they turn up.</summary>
    public bool IsDurable { get; init; }

    /// <summary>The number of messages, or null if it is unknown.</summary>
    public long? Count => Last == 0 ? null : (long)(Last - Math.Max(First, 1) + 1) - Foreign;

    public static LogGap Of(CursorGap saved) =>
        new(saved.Publisher.IsEmpty ? null : new PeerId(saved.Publisher.Span), saved.First, saved.Last, saved.IsUnreadable)
        {
            Foreign = (long)Math.Min(saved.Foreign, saved.Last - saved.First),
            IsDurable = saved.IsDurable,
        };

    public CursorGap ToSaved() => new()
    {
        Publisher = ByteString.CopyFrom(Publisher?.ToByteArray() ?? []),
        First = First,
        Last = Last,
        IsUnreadable = IsUnreadable,
        Foreign = (ulong)Foreign,
        IsDurable = IsDurable,
    };
}

/// <summary>
/// The gaps that a subscriber may not have processed yet. They are saved with the cursor, so that a crash hides none. Gaps are not
/// confirmed. A gap counts as processed shortly after the subscriber has received it and has confirmed all earlier messages.
/// </summary>
internal sealed class OpenGaps(LogContext context, DeliveryWindow window)
{
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(1);

    private readonly List<OpenGap> _open = [];

    public IEnumerable<LogGap> All => _open.Select(each => each.Gap);

    /// <summary>Adds a gap. Beyond the limit, a single gap of unknown extent represents all further gaps.</summary>
    public void Add(LogGap gap)
    {
        if (_open.Count == LogFrame.MaxGaps)
            _open[^1] = new OpenGap(LogGap.Unknown, window.TotalOpened) { Latest = gap };
        else
            _open.Add(new OpenGap(gap, window.TotalOpened) { Latest = gap });
    }

    public void OnDelivered(LogGap gap) =>
        _open.Find(each => !each.IsDelivered && (each.Latest == gap || each.Gap == gap))?.IsDelivered = true;

    /// <summary>Marks all gaps as undelivered, because the subscriber is new.</summary>
    public void Reset()
    {
        foreach (var open in _open)
        {
            open.IsDelivered = false;
            open.ReachedAt = Instant.Never;
        }
    }

    /// <summary>Removes the gaps that the subscriber has processed. Call it only while a subscriber is attached.</summary>
    /// <param name="isEnding">Whether the subscription is stopping gracefully, and cannot wait for the grace period.</param>
    public void RemoveProcessed(bool isEnding)
    {
        if (_open.Count == 0)
            return;

        foreach (var open in _open.Where(each => each.IsDelivered && window.OldestOpenIndex >= each.MessagesBefore))
            open.ReachedAt = Instant.Min(open.ReachedAt, context.Now);

        _open.RemoveAll(open => context.IsDueElseSchedule(open.ReachedAt + (isEnding ? TimeSpan.Zero : GracePeriod)));
    }

    private sealed record OpenGap(LogGap Gap, long MessagesBefore)
    {
        /// <summary>The last gap that this entry represents.</summary>
        public required LogGap Latest { get; init; }

        public bool IsDelivered { get; set; }

        /// <summary>The time since which the gap is delivered and no earlier message is open.</summary>
        public Instant ReachedAt { get; set; } = Instant.Never;
    }
}
