namespace HyperToken.Overlay.Log;

/// <summary>A place in a stream.</summary>
/// <param name="Read">The last message that was read.</param>
/// <param name="Skipped">The last message that was passed over. Unlike the other number, no signature proves this one.</param>
internal readonly record struct Position(ulong Read, ulong Skipped)
{
    public ulong Next => Math.Max(Read, Skipped) + 1;
}

/// <summary>One reader's progress in one stream.</summary>
internal sealed class Track(LogStream stream)
{
    public const int MaxUnreadableRanges = 256;

    public LogStream Stream => stream;

    public Position Position { get; private set; }

    public ulong Next => Position.Next;

    public bool IsBehind => Next <= stream.Last;

    /// <summary>The time of the entry at which the reader stands, or of the one before a hole.</summary>
    public Instant NextAt { get; set; }

    public Queue<LogEntry> Ahead { get; } = [];

    /// <summary>The state in which the local log was last searched. Another search would find the same.</summary>
    public (ulong Next, long Additions, ulong Version) Searched { get; set; }

    public Hole? Hole { get; set; }

    /// <summary>A head of the stream, and when the log learned of it.</summary>
    public DatedNumber Known { get; set; }

    /// <summary>Whether all partners have been asked for a hole in vain.</summary>
    public bool WasSought { get; set; }

    public ulong LastGapEnd { get; set; }

    /// <summary>The last message that was passed over because the reader began later.</summary>
    public ulong Start { get; set; }

    /// <summary>The messages ahead that the reader passes over, because an earlier life or lineage has confirmed them.</summary>
    public RangeSet Done { get; set; } = new();

    /// <summary>The messages that could not be read. Each life tries them again, but none waits for them.</summary>
    public RangeSet Unreadable { get; set; } = new();

    /// <summary>The failures of an earlier life, until the reader reaches their messages.</summary>
    public Dictionary<ulong, Failure> Failures { get; } = [];

    /// <summary>The last message that a hole at the position can include.</summary>
    public ulong HoleLimit => Math.Min(Done.First - 1, Unreadable.EndOfRangeWith(Next) ?? ulong.MaxValue);

    /// <summary>Whether the subscriber has got messages of this stream, and so would have to hear that its end is lost.</summary>
    public bool AwaitsEnd { get; set; }

    public Lease Lease { get; } = new();

    public void BeginAfter(ulong number) => Seek(Position with { Skipped = Start = number });

    /// <summary>Moves past the messages that are done. Returns true if there were any.</summary>
    public bool SkipDone()
    {
        var before = Next;
        while (Done.First <= Next)
        {
            if (Done.Ranges[0].Last >= Next)
                MarkRead(Done.Ranges[0].Last);

            Done.Remove(1, Next - 1);
        }

        return Next > before;
    }

    /// <summary>Moves on, and lets go of the entries that are read.</summary>
    public void MarkRead(ulong number)
    {
        Position = new Position(number, Skipped: 0);
        while (Ahead.TryPeek(out var entry) && entry.Last <= number)
            Ahead.Dequeue();
    }

    public void Seek(Position position)
    {
        (Position, Hole, Searched) = (position, null, default);
        Ahead.Clear();
    }
}
