using HyperToken.Messaging.Handlers;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Keeps the durable messages for whose type a subscription has no handler, unless another subscription handles that type. They wait in the
/// log, and the cursor has only their ranges, so they hold up no other message.
/// </summary>
/// <remarks>
/// A handler can appear on any node at any time. So one message of each type, its <i>sample</i>, is offered again now and then. Once a
/// sample does not come back, a <i>review</i> offers all kept messages again.
/// </remarks>
internal sealed class UnhandledMessages(LogContext context, CursorName name, LogReader reader, DeliveryWindow window)
{
    /// <summary>Beyond this many ranges in a stream, the handled messages in the narrowest gaps are kept too.</summary>
    public const int MaxRanges = 256;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(5);

    /// <summary>The other subscriptions read these in the cursor, as evidence that they may skip a type.</summary>
    private readonly SortedSet<string> _handled = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, KeptType> _kept = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _inReview = new(StringComparer.Ordinal);
    private Instant _sampleAt;
    private bool _needsReview;

    public bool IsEmpty => _kept.Count + _inReview.Count == 0;

    /// <summary>The types whose sample has come back, and their numbers of messages.</summary>
    public KeyValuePair<string, long>[] Report() =>
        [.. _kept.Where(each => each.Value.IsReported).Select(each => KeyValuePair.Create(each.Key, each.Value.Count))];

    /// <summary>Call it once the reader has the cursor's tracks.</summary>
    public void Restore(Cursor cursor)
    {
        _handled.UnionWith(cursor.HandledTypes);
        foreach (var saved in cursor.UnhandledTypes)
        {
            var track = saved.Stream.IsEmpty ? null : reader.Tracks.FirstOrDefault(each => each.Stream.Id == saved.Stream.ToStreamId());
            if (track is null)
                _inReview.Add(saved.Name);
            else
                _kept[saved.Name] = new KeptType(track, saved.Number) { Count = saved.Count };
        }

        _needsReview = _inReview.Count > 0;
    }

    public void SaveTo(Cursor cursor)
    {
        cursor.HandledTypes.Add(_handled);
        cursor.UnhandledTypes.Add(_inReview.Select(type => new UnhandledType { Name = type }));
        cursor.UnhandledTypes.Add(_kept.Where(each => !_inReview.Contains(each.Key)).Select(each => Write(each.Key, each.Value)));
    }

    /// <summary>Whether to offer a message that the reader has reached. A review passes over the handled messages in its ranges.</summary>
    public bool Admits(Track track, EnvelopeBody message) =>
        !track.InReview.Contains(message.Sequence, message.Sequence)
        || _inReview.Contains(ObjectTypeName.Unknown)
        || _inReview.Contains(ObjectTypeName.Of(message.Payload.Span));

    public void OnOutcome(Delivery delivery, OutcomeKind outcome)
    {
        switch (delivery.Track.Stream, outcome)
        {
            case (DurableStream, OutcomeKind.Confirmed):
                OnHandled(TypeOf(delivery));
                break;
            case (DurableStream stream, OutcomeKind.Unwanted):
                OnUnwanted(delivery, TypeOf(delivery), stream.Topic);
                break;
            case (_, OutcomeKind.Unwanted) when reader.WantsOnlyDurable:
                context.Warn($"skipped {name.Describe()}",
                    $"The {name.Describe()} skips a {TypeOf(delivery)}, which has no handler here and was broadcast, so is not durable.");
                break;
        }
    }

    /// <summary>Call it before the reader's turn.</summary>
    public void Advance()
    {
        if (_kept.Count > 0 && context.Now >= _sampleAt)
        {
            _sampleAt = context.Now + SampleInterval;
            foreach (var type in _kept.Values)
                OfferSample(type);
        }

        if (_needsReview)
            BeginReview();
        if (_inReview.Count > 0)
            EndReviewIfRead();
    }

    private static string TypeOf(Delivery delivery) =>
        delivery.Message is { } message ? ObjectTypeName.Of(message.Payload.Span) : ObjectTypeName.Unknown;

    private static UnhandledType Write(string type, KeptType kept) =>
        new() { Name = type, Count = kept.Count, Stream = kept.Track.Stream.Id.ToBytes(), Number = kept.Sample };

    private void OnHandled(string type)
    {
        if (type == ObjectTypeName.Unknown)
            return;

        _needsReview |= _kept.ContainsKey(type);
        if (_handled.Count < LogFrame.MaxTypes)
            _handled.Add(type);
    }

    private void OnUnwanted(Delivery delivery, string type, DurableTopic topic)
    {
        var kept = _kept.GetValueOrDefault(type);
        var sampled = _kept.Values.FirstOrDefault(each => each.IsOffered && each.Is(delivery));

        // Two subscriptions may lose their handlers at once. Each then has to see the other's new cursor before it relies on it.
        var mayRelyOnOthers = !_handled.Remove(type) && (kept is null || sampled is not null);
        if (topic.Declaration.IgnoredTypes.Contains(type) || (mayRelyOnOthers && IsHandledElsewhere(delivery, type, topic)))
        {
            _needsReview |= sampled is not null;
            return;
        }

        delivery.Track.Unhandled.Add(delivery.Sequence, delivery.Sequence);
        delivery.Track.Unhandled.Coalesce(MaxRanges);
        if (sampled is null)
            (kept ?? Keep(type, delivery)).Count++;
        else
            OnSampleReturned(sampled, type);
    }

    private bool IsHandledElsewhere(Delivery delivery, string type, DurableTopic topic) => topic.Cursors.Any(copy =>
        copy.Cursor.HandledTypes.Contains(type) && !copy.Cursor.Name.Equals(name)
        && !copy.Cursor.Name.IsOfDepartedNode(context.ClusterAddress, context.Members.Cluster ?? [])
        && new MessageFilter(copy.Cursor.Name.Topic).Wants(delivery.Message!));

    /// <summary>Types beyond the limit count as unknown, which a review takes for any type.</summary>
    private KeptType Keep(string type, Delivery first)
    {
        if (_kept.Count == 0)
            _sampleAt = context.Now + SampleInterval;

        var hasRoom = _inReview.Contains(type) || _kept.Keys.Union(_inReview).Count() < LogFrame.MaxTypes - 1;
        var key = hasRoom ? type : ObjectTypeName.Unknown;
        return _kept.GetValueOrDefault(key) ?? (_kept[key] = new KeptType(first.Track, first.Sequence));
    }

    /// <summary>Only now is the type worth a warning: another subscription has had time to show that it handles it.</summary>
    private void OnSampleReturned(KeptType kept, string type)
    {
        kept.IsOffered = false;
        if (!kept.IsReported)
        {
            context.Warn($"unhandled {name.Describe()} {type}", $"The {name.Describe()} keeps each {type}, because no subscription handles "
                + $"that type. Add a handler, or drop them with the topic's ignored-types = [\"{type}\"] (IgnoredTypes).");
        }

        kept.IsReported = true;
    }

    private void OfferSample(KeptType type)
    {
        var track = type.Track;
        if (!reader.Follows(track) || (type.IsOffered && !AwaitsOutcome(type)))
        {
            _needsReview = true;
        }
        else if (!type.IsOffered)
        {
            var sample = KeptIn(track).Between(type.Sample, type.Sample);
            type.IsOffered = true;
            track.Unhandled.Remove(sample);
            reader.ReadAgain(track, sample);
        }
    }

    /// <summary>A sample that has failed has found a handler.</summary>
    private bool AwaitsOutcome(KeptType type) =>
        (type.Sample >= type.Track.Next && !type.Track.ConfirmedAhead.Contains(type.Sample, type.Sample))
        || type.Track.Deferred.Contains(type.Sample, type.Sample)
        || window.Open.Any(each => type.Is(each) && each.Failure is null);

    private void BeginReview()
    {
        _needsReview = false;
        _inReview.UnionWith(_kept.Keys);
        _kept.Clear();
        foreach (var track in reader.Tracks.Where(each => !each.Unhandled.IsEmpty))
        {
            var numbers = KeptIn(track);
            track.Unhandled = new RangeSet();
            track.InReview = track.InReview.Union(numbers);
            reader.ReadAgain(track, numbers);
        }
    }

    private void EndReviewIfRead()
    {
        foreach (var track in reader.Tracks)
            track.InReview.Remove(1, track.Next - 1);

        if (reader.Tracks.All(track => track.InReview.IsEmpty))
            _inReview.Clear();
    }

    /// <summary>Returns the unhandled ranges of a stream, without the messages in their gaps that are not finished yet.</summary>
    private RangeSet KeptIn(Track track)
    {
        var finished = track.ConfirmedAhead.Clone();
        finished.Add(1, track.Next - 1);
        foreach (var open in window.All.Where(each => each.Track == track))
            finished.Remove(open.Sequence, open.Sequence);

        return track.Unhandled.Intersect(finished).Except(track.Deferred).Except(track.Unreadable);
    }

    private sealed class KeptType(Track track, ulong sample)
    {
        public Track Track => track;

        public ulong Sample => sample;

        public long Count { get; set; }

        /// <summary>Whether the sample is on its way to the subscriber.</summary>
        public bool IsOffered { get; set; }

        public bool IsReported { get; set; }

        public bool Is(Delivery delivery) => delivery.Track == track && delivery.Sequence == sample;
    }
}
