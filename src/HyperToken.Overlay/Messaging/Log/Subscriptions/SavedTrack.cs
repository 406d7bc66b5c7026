using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Log;

/// <summary>Writes a <see cref="Track"/>, a reader's progress in one stream, into a cursor, and reads it back.</summary>
/// <remarks>
/// The position lies before the oldest message that is unconfirmed or parked, and ranges say which later ones are confirmed or unreadable.
/// An earlier release ignores these ranges, so it redelivers those messages, and skips none.
/// </remarks>
internal static class SavedTrack
{
    /// <param name="track">The track.</param>
    /// <param name="unconfirmed">Its messages that are unconfirmed or parked.</param>
    public static CursorStream Of(Track track, IReadOnlyList<Delivery> unconfirmed)
    {
        var confirmed = RangeSet.Of(track.ConfirmedAhead.Bounds.Concat(track.Unreadable.Bounds));
        confirmed.Add(1, track.Position.LastRead);
        foreach (var delivery in unconfirmed)
            confirmed.Remove(delivery.Message.Sequence, delivery.Message.Sequence);

        var position = unconfirmed.Select(delivery => delivery.PositionBefore).Append(track.Position).MinBy(each => each.Next);
        confirmed.Remove(1, position.Next - 1);
        if (confirmed.First == position.Next)
        {
            position = new Position(confirmed.Ranges[0].Last, LastSkipped: 0);
            confirmed.Remove(1, position.LastRead);
        }

        var failures = unconfirmed.Where(each => each.Failure is not null).Select(each => Write(each.Message.Sequence, each.Failure!))
            .Concat(track.RestoredFailures.Where(each => each.Key >= track.Next).Select(each => Write(each.Key, each.Value)));
        return new CursorStream
        {
            Stream = track.Stream.Id.ToBytes(),
            Read = position.LastRead,
            Skipped = position.LastSkipped,
            Lease = track.Lease.RequestedUpTo,
            IsSigned = track.Stream.IsSigned == true,
            Start = track.StartsAfter,
            AwaitsEnd = track.AwaitsEnd,
            DurableTopic = (track.Stream as DurableStream)?.Topic.Name ?? "",
            Done = { confirmed.Bounds.Take(2 * (DeliveryWindow.MaxOpen + DeliveryWindow.MaxParked)) },
            Unreadable = { track.Unreadable.Bounds },
            Failures = { failures },
        };
    }

    /// <param name="track">A track that has not read anything yet.</param>
    /// <param name="saved">Its part of a cursor.</param>
    /// <param name="hasStart">Whether the cursor records where the subscription began.</param>
    public static void Restore(Track track, CursorStream saved, bool hasStart)
    {
        track.Seek(new Position(saved.Read, saved.Skipped));

        // An earlier release does not record where the subscription began, so it may have skipped everything up to its position.
        (track.StartsAfter, track.AwaitsEnd) = (hasStart ? saved.Start : track.Position.Next - 1, saved.AwaitsEnd);
        (track.ConfirmedAhead, track.Unreadable) = (ConfirmedAheadOf(saved), RangeSet.Of(saved.Unreadable));
        track.Lease.Use(saved.Lease);
        foreach (var failure in saved.Failures)
            track.RestoredFailures[failure.Number] = Read(failure);

        if (track.Unreadable.IsEmpty)
            return;

        // Go back to retry the unreadable messages, and skip the ones between them that were read.
        track.ConfirmedAhead.Add(track.Unreadable.First, saved.Read);
        foreach (var (first, last) in track.Unreadable.Ranges)
            track.ConfirmedAhead.Remove(first, last);
        if (track.Unreadable.First < track.Next)
            track.Seek(new Position(track.Unreadable.First - 1, LastSkipped: 0));
    }

    /// <summary>Returns the messages that a subscription needs no more: none if its cursor does not know the stream.</summary>
    public static RangeSet FinishedOf(CursorStream? saved)
    {
        if (saved is null)
            return new RangeSet();
        var finished = ConfirmedAheadOf(saved);
        finished.Add(1, new Position(saved.Read, saved.Skipped).Next - 1);
        return saved.Unreadable.Count == 0 ? finished : finished.Except(RangeSet.Of(saved.Unreadable));
    }

    /// <summary>Returns the messages beyond the position that the subscription has finished with.</summary>
    private static RangeSet ConfirmedAheadOf(CursorStream saved)
    {
        var confirmed = RangeSet.Of(saved.Done);

        // An earlier release saves a single range in these two fields. They are 0 otherwise, which adds nothing.
        confirmed.Add(saved.ResumeAfter + 1, saved.ResumeTo);
        return confirmed;
    }

    private static CursorFailure Write(ulong number, Failure failure) => new()
    {
        Number = number,
        Id = failure.Id,
        Attempts = failure.Attempts,
        Cause = failure.Cause,
        At = failure.At.Micros,
        PauseMillis = (uint)failure.RetryDelay.TotalMilliseconds,
        IsParked = failure.IsParked,
    };

    private static Failure Read(CursorFailure saved) =>
        new(saved.Id, saved.Attempts, saved.Cause, new Instant(saved.At), TimeSpan.FromMilliseconds((long)saved.PauseMillis),
            saved.IsParked);
}
