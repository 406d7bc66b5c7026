using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Keeps a subscription from delivering durable messages that its cursor does not know to be finished: those that are obsolete, and those
/// that it has confirmed according to another node's file.
/// </summary>
internal sealed class SettledElsewhere(
    LogReader reader, CursorLineage lineage, DeliveryWindow window, DeferredMessages deferred, SubscriberChannel subscriber)
{
    /// <summary>Call it before the reader's turn.</summary>
    public void Skip(CursorName name)
    {
        foreach (var track in reader.TakePartlySettled())
        {
            var stream = (DurableStream)track.Stream;
            track.SkipAhead(stream.StoredConfirmations.FinishedBy(name, lineage.Generation));
            if (!track.Dropped.Ranges.SequenceEqual(stream.Obsolete.Ranges))
                Drop(track, stream.Obsolete);
        }
    }

    /// <summary>Drops messages wherever they are, even if they are parked or in flight.</summary>
    private void Drop(Track track, RangeSet numbers)
    {
        if (!track.Deferred.Intersect(numbers).IsEmpty)
            deferred.Reset();

        track.Dropped = numbers;
        track.SkipAhead(numbers);
        track.Unreadable.Remove(numbers);
        track.Lost.Remove(numbers);
        track.Unhandled.Remove(numbers);
        track.InReview.Remove(numbers);

        // The latest goes first, or the subscriber could take it as soon as its predecessor is withdrawn.
        foreach (var delivery in window.All.Where(IsDropped).Reverse())
            subscriber.Skip(delivery);

        bool IsDropped(Delivery each) => each.Track == track && numbers.Contains(each.Sequence, each.Sequence);
    }
}
