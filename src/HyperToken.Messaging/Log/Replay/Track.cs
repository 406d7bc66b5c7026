using HyperToken.Messaging.Status;

namespace HyperToken.Messaging.Log;

/// <summary>A position in a stream.</summary>
/// <param name="LastRead">The last message that was read.</param>
/// <param name="LastSkipped">
/// The last message that was skipped. Unlike <paramref name="LastRead"/>, no signature proves that it exists.
/// </param>
internal readonly record struct Position(ulong LastRead, ulong LastSkipped)
{
    public ulong Next => Math.Max(LastRead, LastSkipped) + 1;
}

/// <summary>One reader's progress in one stream.</summary>
internal sealed class Track(LogStream stream)
{
    public const int MaxUnreadableRanges = 256;

    public LogStream Stream => stream;

    public Position Position { get; private set; }

    public ulong Next => Position.Next;

    public bool IsBehind => Next <= stream.Last;

    /// <summary>
    /// The time of the entry at the reader's position, or of the entry before a hole (messages that the local log lacks).
    /// </summary>
    public Instant PositionTime { get; set; }

    public Queue<LogEntry> ReadAhead { get; } = [];

    /// <summary>The state in which the local log was last searched. Another search would give the same result.</summary>
    public (ulong Next, long EntriesAdded, ulong Version) LastSearchState { get; set; }

    public Hole? Hole { get; set; }

    /// <summary>The stream's latest sequence number when a hole was found, and the time from which that hole's time-out counts.</summary>
    public TimestampedSequence HeadWhenHoleFound { get; set; }

    /// <summary>Whether all <see cref="LogPartners"/> have been asked for a hole without success.</summary>
    public bool HasAskedAllPartners { get; set; }

    /// <summary>The broadcasts that the reader has to pass before it begins this durable stream.</summary>
    public (Track Track, ulong Last)? EarlierBroadcasts { get; set; }

    public ulong LastGapEnd { get; set; }

    /// <summary>The last message that was skipped because the reader began later.</summary>
    public ulong StartsAfter { get; set; }

    /// <summary>The messages ahead that the reader skips, because an earlier run of the subscription has confirmed them.</summary>
    public RangeSet ConfirmedAhead { get; set; } = new();

    /// <summary>The <see cref="DurableStream.Obsolete"/> messages that the subscription has dropped so far.</summary>
    public RangeSet Dropped { get; set; } = new();

    /// <summary>The messages that could not be read. The subscription retries them after each restart, but never waits for them.</summary>
    public RangeSet Unreadable { get; set; } = new();

    /// <summary>Those of <see cref="Unreadable"/> that no member had. In a durable topic, they are delivered if they turn up.</summary>
    public RangeSet Lost { get; set; } = new();

    /// <summary>
    /// The stream's end when all members first lacked a message, and that time. The holes up to there share one time-out.
    /// </summary>
    public TimestampedSequence FirstLack { get; set; }

    /// <summary>The ranges that hold <see cref="UnhandledMessages"/>.</summary>
    public RangeSet Unhandled { get; set; } = new();

    /// <summary>The ranges that held <see cref="UnhandledMessages"/>, until the reader has passed them again.</summary>
    public RangeSet InReview { get; set; } = new();

    /// <summary>The messages that the reader has passed over for now. See <see cref="DeferredMessages"/>.</summary>
    public RangeSet Deferred { get; set; } = new();

    /// <summary>The deferred messages that no subscriber has seen, although the <see cref="DeliveryLimit"/> covers them.</summary>
    public RangeSet Unseen { get; set; } = new();

    /// <summary>The last message that may have been in flight when an earlier run crashed.</summary>
    public ulong LimitAtCrash { get; set; }

    /// <summary>The failures of an earlier run, until the reader reaches their messages.</summary>
    public Dictionary<ulong, Failure> RestoredFailures { get; } = [];

    /// <summary>The last message that a hole at the position can include.</summary>
    public ulong MaxHoleEnd => Math.Min(ConfirmedAhead.First - 1, Unreadable.EndOfRangeWith(Next) ?? ulong.MaxValue);

    /// <summary>Whether the subscriber has received messages of this stream, and so must be notified if the stream's end is lost.</summary>
    public bool AwaitsEnd { get; set; }

    public DeliveryLimit Limit { get; } = new();

    public void BeginAfter(ulong number) => Seek(Position with { LastSkipped = StartsAfter = number });

    /// <summary>Lets the reader skip messages that it has not reached yet.</summary>
    public void SkipAhead(RangeSet numbers)
    {
        var ahead = numbers.Between(Next, long.MaxValue);
        ConfirmedAhead = ConfirmedAhead.Union(ahead);
        Unreadable.Remove(ahead);
    }

    /// <summary>Moves past the messages in <see cref="ConfirmedAhead"/>. Returns true if there were any.</summary>
    public bool SkipConfirmed()
    {
        var before = Next;
        while (ConfirmedAhead.First <= Next)
        {
            if (ConfirmedAhead.Ranges[0].Last >= Next)
                MarkRead(ConfirmedAhead.Ranges[0].Last);

            ConfirmedAhead.Remove(1, Next - 1);
        }

        return Next > before;
    }

    /// <summary>Advances the position, and releases the entries that have been read.</summary>
    public void MarkRead(ulong number)
    {
        Position = new Position(number, LastSkipped: 0);
        while (ReadAhead.TryPeek(out var entry) && entry.Last <= number)
            ReadAhead.Dequeue();
    }

    /// <summary>Goes back to some messages, and then skips those between them that were read.</summary>
    public void ReadAgain(RangeSet numbers)
    {
        ConfirmedAhead.Add(numbers.First, Position.LastRead);
        ConfirmedAhead.Remove(numbers);
        Deferred.Remove(numbers);
        if (numbers.First < Next)
            Seek(new Position(numbers.First - 1, LastSkipped: 0));
    }

    public void Seek(Position position)
    {
        Position = position;
        Hole = null;
        LastSearchState = default;
        ReadAhead.Clear();
    }
}
