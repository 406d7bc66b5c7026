using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>Writes a <see cref="Track"/>, a reader's progress in one stream, into a cursor, and reads it back.</summary>
/// <remarks>
/// The position lies before the oldest message that is unconfirmed or parked, and ranges say which later ones are confirmed or unreadable.
/// </remarks>
internal static class SavedTrack
{
    /// <summary>The ranges of a cursor that its keepers consider when they decide what to retain.</summary>
    private const int MaxPlainRanges = DeliveryWindow.MaxOpen + DeliveryWindow.MaxParked;

    /// <param name="track">The track.</param>
    /// <param name="unconfirmed">Its messages that are unconfirmed or parked.</param>
    public static CursorStream Of(Track track, IReadOnlyList<Delivery> unconfirmed)
    {
        var confirmed = track.ConfirmedAhead.Union(track.Unreadable).Union(track.InReview);
        confirmed.Add(1, track.Position.LastRead);
        confirmed.Remove(track.Deferred);

        // In any other order, each removal would move all later ranges.
        foreach (var number in unconfirmed.Select(delivery => delivery.Sequence).Order())
            confirmed.Remove(number, number);

        var position = unconfirmed.Select(delivery => delivery.PositionBefore).Append(track.Position).MinBy(each => each.Next);
        if (track.Deferred.First < position.Next)
            position = new Position(track.Deferred.First - 1, LastSkipped: 0);

        confirmed.Remove(1, position.Next - 1);
        if (confirmed.First == position.Next)
        {
            position = new Position(confirmed.Ranges[0].Last, LastSkipped: 0);
            confirmed.Remove(1, position.LastRead);
        }

        var failures = unconfirmed.Where(each => (each.FailureIfCrashed ?? each.Failure) is not null)
            .Select(each => Write(each.Sequence, each.FailureIfCrashed ?? each.Failure!))
            .Concat(track.RestoredFailures.Where(each => each.Key >= track.Next || track.Deferred.Contains(each.Key, each.Key))
                .Select(each => Write(each.Key, each.Value)));
        var unhandled = track.Unhandled.Union(track.InReview);
        unhandled.Coalesce(UnhandledMessages.MaxRanges);
        return new CursorStream
        {
            Stream = track.Stream.Id.ToBytes(),
            Read = position.LastRead,
            Skipped = position.LastSkipped,
            DeliveryLimit = track.Limit.RequestedUpTo,
            IsSigned = track.Stream.IsSigned == true,
            Start = track.StartsAfter,
            AwaitsEnd = track.AwaitsEnd,
            DurableTopic = (track.Stream as DurableStream)?.Topic.Name ?? "",
            Done = { confirmed.Bounds },
            Unreadable = { track.Unreadable.Bounds },
            Unhandled = { unhandled.Bounds },
            Failures = { failures },
            LastSuspect = unconfirmed.Where(each => each.WasInFlightAtCrash).Select(each => each.Sequence)
                .Append(track.LimitAtCrash >= track.Next ? track.LimitAtCrash : 0).Max(),
        };
    }

    /// <summary>
    /// Packs the ranges beyond <see cref="MaxPlainRanges"/>, which deferred and failing messages cause, into two or three bytes each. A
    /// cursor names deferred messages and not their keys, because the release that fixes the handler may compute other keys.
    /// </summary>
    public static void Pack(Cursor cursor, int maxPackedRanges)
    {
        var total = cursor.Streams.Sum(saved => (long)saved.Done.Count / 2);
        foreach (var saved in total > MaxPlainRanges ? cursor.Streams : [])
        {
            var bounds = saved.Done.ToArray();
            var plain = ShareOf(MaxPlainRanges);
            saved.Done.Clear();
            saved.Done.Add(bounds[..plain]);
            var end = ShareOf(MaxPlainRanges + maxPackedRanges);
            for (var i = plain; i < end; i++)
                saved.DoneSteps.Add(bounds[i] - bounds[i - 1]);

            int ShareOf(long ranges) => (int)Math.Min(bounds.Length, 2 * (1 + (bounds.Length / 2 * ranges / total)));
        }
    }

    /// <summary>Returns the first and the last number of each range that <see cref="Pack"/> has packed.</summary>
    public static IEnumerable<ulong> PackedBoundsOf(CursorStream saved)
    {
        var bound = saved.Done.LastOrDefault();
        foreach (var step in saved.DoneSteps)
            yield return bound += step;
    }

    /// <param name="track">A track that has not read anything yet.</param>
    /// <param name="saved">Its part of a cursor.</param>
    /// <param name="cursor">That cursor.</param>
    public static void Restore(Track track, CursorStream saved, Cursor cursor)
    {
        track.Seek(new Position(saved.Read, saved.Skipped));

        // A stored cursor may not say where the subscription began, so it may have skipped everything up to its position.
        track.StartsAfter = cursor.HasStarts ? saved.Start : track.Position.Next - 1;
        track.AwaitsEnd = saved.AwaitsEnd;
        track.ConfirmedAhead = ConfirmedAheadOf(saved).Union(RangeSet.Of(PackedBoundsOf(saved)));
        track.Unreadable = RangeSet.Of(saved.Unreadable);
        track.Unhandled = RangeSet.Of(saved.Unhandled);
        track.LimitAtCrash = cursor.IsRunning ? saved.DeliveryLimit : saved.LastSuspect;
        track.Limit.Use(saved.DeliveryLimit);
        foreach (var (number, failure) in FailuresOf(saved, cursor))
            track.RestoredFailures[number] = failure;

        track.ReadAgain(track.Unreadable);
    }

    /// <summary>Returns a stream's failures, plain and packed, with the numbers of their messages.</summary>
    public static IEnumerable<(ulong Number, Failure Failure)> FailuresOf(CursorStream saved, Cursor cursor) =>
        saved.Failures.Select(each => (each.Number, Read(each))).Concat(PackedFailures.Unpack(saved, new Instant(cursor.Saved)));

    /// <summary>Returns the messages that a subscription needs no more: none if its cursor does not know the stream.</summary>
    public static RangeSet FinishedOf(CursorStream? saved)
    {
        if (saved is null)
            return new RangeSet();
        var finished = ConfirmedAheadOf(saved);
        finished.Add(1, new Position(saved.Read, saved.Skipped).Next - 1);
        finished.Remove(RangeSet.Of(saved.Unreadable));
        finished.Remove(RangeSet.Of(saved.Unhandled));
        return finished;
    }

    /// <summary>
    /// Returns the messages that other runs of the subscription need not deliver either. That leaves out those before its start, unless an
    /// operator has chosen it: the run may have started afresh by mistake.
    /// </summary>
    public static RangeSet SettledOf(CursorStream saved, Cursor cursor) =>
        FinishedOf(saved).Between(cursor.Generation > 0 ? 1 : saved.Start + 1, long.MaxValue);

    /// <summary>Returns the messages beyond the position that the subscription has finished with.</summary>
    private static RangeSet ConfirmedAheadOf(CursorStream saved)
    {
        var confirmed = RangeSet.Of(saved.Done);

        // A stored cursor may have a single range in these two fields. They are 0 otherwise, which adds nothing.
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
        Crashes = (uint)failure.Crashes,
        MayBeOutage = failure.MayBeOutage,
    };

    private static Failure Read(CursorFailure saved) =>
        new(saved.Id, saved.Attempts, saved.Cause, new Instant(saved.At), TimeSpan.FromMilliseconds((long)saved.PauseMillis),
            saved.IsParked)
        {
            Crashes = (int)Math.Min(saved.Crashes, (uint)saved.Attempts + 1),
            MayBeOutage = saved.MayBeOutage,
        };
}
