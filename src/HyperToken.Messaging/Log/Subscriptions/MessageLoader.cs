using HyperToken.Messaging.Handlers;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Reads unloaded messages back from the log when their subscriber needs them. It has a reader of its own, so the subscription's reader
/// keeps its position, and a full window cannot keep out the message that all others wait for.
/// </summary>
internal sealed class MessageLoader(LogReader reader, StreamCatalog catalog, LocalLog local, DeliveryWindow window)
{
    private readonly Dictionary<Track, Batch> _batches = [];

    /// <summary>Whether <see cref="Advance"/> has work that waits for nothing.</summary>
    public bool HasWork { get; private set; }

    public bool CanLoad(Delivery delivery) => local.Keeps(delivery.Track.Stream, delivery.Sequence);

    public void Request(Delivery delivery)
    {
        if (delivery.IsLoading)
            return;

        delivery.IsLoading = true;
        (_batches.GetValueOrDefault(delivery.Track) ?? (_batches[delivery.Track] = new Batch())).Next.Add(delivery);
        HasWork = true;
    }

    /// <summary>Requests as many messages as a subscriber would at once.</summary>
    public void RequestFirstOf(IEnumerable<Delivery> deliveries)
    {
        var bytes = 0L;
        foreach (var delivery in deliveries.Take(JobQueue.MaxDueRetries))
        {
            if (delivery.Message is null)
                Request(delivery);

            bytes += delivery.Bytes;
            if (bytes >= JobQueue.MaxDueBytes)
                return;
        }
    }

    /// <summary>Loads the messages that are available now.</summary>
    public void Advance(SubscriberChannel subscriber)
    {
        HasWork = false;
        foreach (var (track, batch) in _batches)
        {
            if (batch.Current.Count == 0)
                Begin(batch, track.Stream);

            HasWork |= Read(batch, subscriber);
            if (batch.Current.Count == 0 && batch.Next.Count == 0)
                _batches.Remove(track);
        }
    }

    private void Begin(Batch batch, LogStream stream)
    {
        batch.Current = new Queue<Delivery>(batch.Next.Where(IsOpen).OrderBy(each => each.Sequence));
        batch.Next.Clear();
        batch.Track = new Track(stream);
        batch.Track.ConfirmedAhead.Add(1, long.MaxValue);
        foreach (var delivery in batch.Current)
            batch.Track.ConfirmedAhead.Remove(delivery.Sequence, delivery.Sequence);
    }

    /// <summary>Returns true if more work is ready.</summary>
    private bool Read(Batch batch, SubscriberChannel subscriber)
    {
        var track = batch.Track!;

        // The log may have deleted a message that was confirmed or skipped meanwhile, and that is no gap.
        foreach (var ended in batch.Current.Where(each => !IsOpen(each)))
            track.ConfirmedAhead.Add(ended.Sequence, ended.Sequence);

        for (var budget = LogComponent.EntriesPerTurn; budget > 0; budget--)
        {
            var entry = NextEntryOf(track);
            while (batch.Current.TryPeek(out var passed) && passed.Sequence < track.Next)
            {
                batch.Current.Dequeue();
                if (IsOpen(passed))
                    subscriber.OnLost(passed);
            }

            if (entry is null)
                return batch.Current.Count == 0 && batch.Next.Count > 0;

            Load(batch, entry, subscriber);
        }

        return true;
    }

    /// <summary>Returns null while the next message is being fetched. The reader reports those that it gives up as gaps.</summary>
    private LogEntry? NextEntryOf(Track track)
    {
        if (catalog.Find(track.Stream.Id) == track.Stream)
            return reader.Peek([track])?.Entry;

        for (track.SkipConfirmed(); track.IsBehind; track.SkipConfirmed())
            reader.Skip(track, track.MaxHoleEnd);

        return null;
    }

    private void Load(Batch batch, LogEntry entry, SubscriberChannel subscriber)
    {
        var track = batch.Track!;
        if (entry.DecodeMessages() is not { } messages || !entry.IsFilledBy(messages))
        {
            reader.Skip(track, track.Next);
            return;
        }

        while (batch.Current.TryPeek(out var delivery) && delivery.Sequence <= entry.Last)
        {
            batch.Current.Dequeue();
            track.MarkRead(delivery.Sequence);
            delivery.IsLoading = false;
            if (IsOpen(delivery))
                subscriber.OnLoaded(delivery, messages[(int)(delivery.Sequence - entry.First)]);
        }
    }

    private bool IsOpen(Delivery delivery) => window.Find(delivery.Number) is not null;

    /// <summary>The requests for one stream. Later ones wait for the current ones, because going back would restart a fetch.</summary>
    private sealed class Batch
    {
        /// <summary>Skips everything but <see cref="Current"/>.</summary>
        public Track? Track { get; set; }

        public Queue<Delivery> Current { get; set; } = [];

        public List<Delivery> Next { get; } = [];
    }
}
