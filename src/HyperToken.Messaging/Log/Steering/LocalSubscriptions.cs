using Google.Protobuf;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Log;

/// <summary>Answers operators' requests for the subscriptions that this node runs, and for the cursors that it keeps.</summary>
internal sealed class LocalSubscriptions(
    LogContext context, StreamCatalog catalog, LocalLog local, SubscriptionTable running, KeptCursors cursors)
{
    /// <summary>Operators see at most this many bytes of an object.</summary>
    private const int MaxShownBytes = 16 << 10;

    /// <summary>Operators see the objects of this many failed messages, because the node that asks holds the whole list.</summary>
    private const int MaxShownObjects = DeliveryWindow.MaxOpen + DeliveryWindow.MaxParked;

    /// <summary>Whether a cursor is behind or has parked messages, and may have no subscriber.</summary>
    public bool HasUnattendedCursor => Idle().Any(each => UnattendedSubscriptionMonitor.IsUnattended(each) || MayBeBehindElsewhere(each));

    /// <param name="request">The request.</param>
    /// <param name="isVisible">Whether the requesting node may see a subscription.</param>
    public SubscriptionList List(ListSubscriptions request, Func<CursorName, bool> isVisible)
    {
        var page = new SubscriptionList();
        page.HasMore = request.FailedOf is not { } name
            ? Fill(page.Subscriptions, Running().Concat(Idle()).Where(each => isVisible(each.Name)).Skip(request.Skip))
            : isVisible(name) && Fill(page.Messages, FailedOf(name, request.Skip));
        return page;
    }

    /// <summary>Retries or skips one message, or all parked ones. Returns the number of messages affected.</summary>
    public uint RetryOrSkip(Steer request) =>
        uint.CreateSaturating(Find(request.Name)?.RetryOrSkip(request.HasId ? request.Id : null, request.IsRetry) ?? 0);

    private FailedMessage Describe(Delivery delivery, bool showsObject)
    {
        var failure = delivery.Failure!;
        var described = new FailedMessage
        {
            Id = failure.Id,
            Attempts = failure.Attempts,
            Cause = failure.Cause,
            IsParked = failure.IsParked,
            PublishedAt = delivery.Stamp.PublishedAt.Micros,
        };
        if (!showsObject || (delivery.Message ?? local.FindMessage(delivery.Track.Stream, delivery.Sequence)) is not { } broadcast)
            return described;

        var message = TopicMessage.TryRead(broadcast);
        var content = message?.Content ?? broadcast.Payload;
        var shown = content[..Math.Min(content.Length, MaxShownBytes)];

        // A broadcast without a topic is wrapped in a blank topic message, so that the response has one format.
        var wrapped = message ?? new TopicMessage(Topic: "", SerializerId: 0, Manifest: "", content, Sender: "");
        var payload = wrapped with { Content = shown };
        described.Payload = UnsafeByteOperations.UnsafeWrap(payload.ToPayload());
        described.ContentBytes = content.Length;
        return described;
    }

    /// <summary>Fills one page of a response. Returns true if there are more items than fit into a page.</summary>
    private bool Fill<T>(ICollection<T> page, IEnumerable<T> items)
        where T : IMessage
    {
        var bytes = 0;
        foreach (var item in items)
        {
            if ((bytes += item.CalculateSize()) > context.MaxPageBytes / 2 && page.Count > 0)
                return true;

            page.Add(item);
        }

        return false;
    }

    /// <summary>Only the replicas of a durable topic know its backlog.</summary>
    private bool MayBeBehindElsewhere(SubscriptionInfo info) => info is { SeemsToRun: false, IsDeleted: false }
        && catalog.DurableTopics.Any(topic => !topic.IsReplica && topic.Declaration.IsReadBy(info.Name.Topic));

    private NamedSubscription? Find(CursorName name) => running.All.FirstOrDefault(each => each.Name.Equals(name));

    private IEnumerable<FailedMessage> FailedOf(CursorName name, int skip) => Find(name) is { } subscription
        ? subscription.Failed.Skip(skip).Select((delivery, index) => Describe(delivery, showsObject: index < MaxShownObjects - skip))
        : cursors.Known.Where(copy => copy.Cursor.Name.Equals(name))
            .SelectMany(copy => copy.Cursor.Streams).SelectMany(saved => saved.Failures).Skip(skip)
            .Select(each => new FailedMessage { Id = each.Id, Attempts = each.Attempts, Cause = each.Cause, IsParked = each.IsParked });

    private IEnumerable<SubscriptionInfo> Running() =>
        from subscription in running.All
        where !subscription.Key.IsTransient
        let report = subscription.Report()
        select new SubscriptionInfo
        {
            Name = subscription.Name,
            Cursor = subscription.Head,
            RunsHere = true,
            State = (uint)report.State,
            Behind = report.Behind,
            DelayMillis = (long)report.Delay.TotalMilliseconds,
            Failing = report.Failing,
            Parked = report.Parked,
            IsStalled = report.IsStalled,
            IsStuck = report.IsStuck,
            KeepsUnhandled = subscription.KeepsUnhandled,
        };

    private IEnumerable<SubscriptionInfo> Idle()
    {
        var names = running.All.Select(each => each.Name).ToHashSet();
        return cursors.Known.Where(copy => !names.Contains(copy.Cursor.Name)).Select(Describe);
    }

    private SubscriptionInfo Describe(CursorCopy copy)
    {
        var cursor = copy.Cursor;
        var (behind, oldest) = BacklogOf(cursor);
        var failures = cursor.Streams.SelectMany(saved => SavedTrack.FailuresOf(saved, cursor), (_, each) => each.Failure).ToArray();

        // A subscription that runs and is behind saves its cursor twice within half the repair window, so another node's recent save
        // suggests that it runs there.
        var isFresh = copy.From is not null && context.Now - copy.At < context.PeerSettings.Broadcast.Repair.Window / 2;
        return new SubscriptionInfo
        {
            Name = cursor.Name,
            Cursor = new CursorHead { Version = cursor.Version, Created = cursor.Created, Generation = cursor.Generation },
            IsDeleted = cursor.IsDeleted || cursor.HasSuccessor,
            SeemsToRun = isFresh && cursor.IsRunning,
            State = (uint)SubscriptionState.NoSubscriber,
            Behind = behind,
            DelayMillis = (long)(context.Now - oldest).TotalMilliseconds,
            Failing = failures.Count(failure => !failure.IsParked),
            Parked = failures.Count(failure => failure.IsParked),
            KeepsUnhandled = cursor.UnhandledTypes.Count > 0,
        };
    }

    /// <summary>
    /// Returns the size of a cursor's backlog, and the time of its oldest message. That time is an estimate, which assumes that the unread
    /// messages arrived after the cursor was saved.
    /// </summary>
    private (long Behind, Instant Oldest) BacklogOf(Cursor cursor)
    {
        var saved = cursor.Streams.ToDictionary(each => each.Stream.ToStreamId());
        var behind = 0.0;
        var oldest = context.Now;
        foreach (var stream in catalog.ReadBy(cursor.Name.Topic).Where(each => each is DurableStream || each.LastAt.Micros >= cursor.Since))
        {
            var read = saved.TryGetValue(stream.Id, out var place)
                ? Math.Max(
                    new Position(place.Read, place.Skipped).Next - 1, place.Done.Concat(SavedTrack.PackedBoundsOf(place)).LastOrDefault())
                : 0;
            read = Math.Max(read, (stream as DurableStream)?.Obsolete.EndOfRangeWith(read + 1) ?? 0);
            if (stream.Last > read)
            {
                behind = behind + stream.Last - read;
                oldest = Instant.Min(oldest, Instant.Max(stream.FirstAt, new Instant(cursor.Saved)));
            }
        }

        return ((long)behind, oldest);
    }
}
