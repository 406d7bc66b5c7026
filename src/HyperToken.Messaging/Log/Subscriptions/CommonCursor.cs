using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>Combines the cursors of several nodes into one that skips only what all of them have finished.</summary>
internal static class CommonCursor
{
    /// <param name="cursors">The cursors.</param>
    /// <param name="owner">The one whose name and lineage the result has.</param>
    public static Cursor Of(Cursor[] cursors, Cursor owner)
    {
        // A stream that a cursor does not list is read from its beginning.
        var streams = cursors.SelectMany(cursor => cursor.Streams).GroupBy(saved => saved.Stream)
            .Where(each => each.Count() == cursors.Length);
        var common = new Cursor
        {
            Name = owner.Name,
            Version = owner.Version + 1,
            Created = owner.Created,
            Absorbed = { owner.Absorbed },
            Generation = owner.Generation,
            Saved = owner.Saved,
            Gaps = { owner.Gaps },
            Since = cursors.Min(cursor => cursor.Since),
            ForgottenUntil = cursors.Min(cursor => cursor.ForgottenUntil),
            MayHaveLostEarlier = cursors.Any(cursor => cursor.MayHaveLostEarlier),
            Streams = { streams.Select(each => Combine([.. each])) },
            HasStarts = true,

            // Its subscriber may have had any of the messages that only the others lack.
            MarkUntil = long.MaxValue,
        };
        SavedTrack.Pack(common, maxPackedRanges: 0);
        return common;
    }

    private static CursorStream Combine(CursorStream[] copies)
    {
        var finished = copies.Select(SavedTrack.FinishedOf).Aggregate((one, other) => one.Intersect(other));
        var last = finished.EndOfRangeWith(1) ?? 0;
        var position = copies.Select(saved => new Position(saved.Read, saved.Skipped))
            .FirstOrDefault(each => each.Next == last + 1, new Position(last, LastSkipped: 0));
        return new CursorStream
        {
            Stream = copies[0].Stream,
            DurableTopic = copies[0].DurableTopic,
            IsSigned = copies.Any(saved => saved.IsSigned),
            AwaitsEnd = copies.Any(saved => saved.AwaitsEnd),
            Start = copies.Min(saved => saved.Start),
            DeliveryLimit = copies.Max(saved => saved.DeliveryLimit),
            Read = position.LastRead,
            Skipped = position.LastSkipped,
            Done = { finished.Between(last + 1, long.MaxValue).Bounds },
        };
    }
}
