namespace HyperToken.Messaging.Log;

/// <summary>
/// Takes a reader past the holes of durable topics. A hole becomes a gap only after all members have been asked. Even then the cursor keeps
/// waiting for the messages, because a node with a file may return.
/// </summary>
internal sealed class DurableHoles(LogContext context, DurableFetcher fetcher, Action<LogGap> onGap)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    /// <summary>Returns true if the track has moved.</summary>
    public bool TryResolve(Track track, DurableStream stream, Hole hole, bool isNewReader)
    {
        var released = stream.Released.Between(hole.First, hole.Last);
        var isReleased = released.First == hole.First;
        var last = isReleased ? released.Ranges[0].Last : Math.Min(hole.Last, released.First - 1);
        if (isReleased && isNewReader)
        {
            track.Seek(track.Position with { LastSkipped = last });
            return true;
        }

        // The ranges of unhandled messages may have grown over handled ones that were released before.
        if (isReleased && track.InReview.EndOfRangeWith(hole.First) is { } reviewEnd)
        {
            track.MarkRead(Math.Min(last, reviewEnd));
            return true;
        }

        if (!context.IsDueElseSchedule(hole.AskAt) || fetcher.TryFill(stream, hole))
            return false;

        last = Math.Min(last, fetcher.AvailableOf(stream).Between(hole.First, last).First - 1);
        var isReported = track.Unreadable.Contains(hole.First, last);
        if (!IsOverdue(track, hole, isLacking: last >= hole.First) && (last < hole.First || !(isReported || isReleased)))
        {
            // The messages may have moved between two members while those were asked, or a read of the file may have failed.
            hole.LackingPeers.Clear();
            track.LastSearchState = default;
            hole.AskAt = context.Now + RetryInterval;
            context.WakeAt(hole.AskAt);
            return false;
        }

        if (!isReported)
            onGap(new LogGap(stream.Publisher, hole.First, last) { IsDurable = true });
        track.Unreadable.Add(hole.First, last);
        track.Lost.Add(hole.First, last);
        track.MarkRead(last);
        return true;
    }

    /// <summary>Whether the reader has to wait; see <see cref="DurableStream.WithheldUntil"/>.</summary>
    public bool IsWithheld(DurableStream stream)
    {
        if (stream.WithheldUntil is not { } until || context.IsDueElseSchedule(until))
            return false;

        context.Warn($"withheld {stream.Topic.Name}", $"A backlog of '{stream.Topic.Name}' comes from log files that were not used lately. "
            + "It waits for up to hypertoken.log.gap-timeout, because a node with a newer file may know that it was confirmed.");
        return true;
    }

    /// <summary>Goes back to lost messages that have turned up.</summary>
    public void RewindToFound(Track track)
    {
        if (track.Lost.IsEmpty || track.Lost.Intersect(fetcher.AvailableOf((DurableStream)track.Stream)) is not { IsEmpty: false } found)
            return;

        track.Lost.Remove(found);
        track.ReadAgain(found);
    }

    private bool IsOverdue(Track track, Hole hole, bool isLacking)
    {
        hole.VainRounds = isLacking && fetcher.ReachesAll ? hole.VainRounds + 1 : 0;
        if (hole.VainRounds == 0 || hole.First > track.FirstLack.Number)
            track.FirstLack = new TimestampedSequence(track.Stream.Last, context.Now);
        return hole.VainRounds > 1 && context.Now >= track.FirstLack.At + context.Settings.GapTimeout;
    }
}
