using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Log;

/// <summary>
/// Tells replicas and readers which messages of a durable topic this node holds, and all members which role it has. Only changes are sent,
/// so an idle topic costs nothing.
/// </summary>
internal sealed class InventoryExchange(
    LogContext context, StreamCatalog catalog, DurableMembers members, DurableStorage storage, DurableHolding holding, LogRequests requests)
{
    private readonly Dictionary<DurableTopic, uint> _lacking = [];

    private int MaxBytes => context.MaxPageBytes / 8;

    public static StreamCopy Describe(DurableStream stream, RangeSet held, LogContext context) => new()
    {
        Head = HeadExchange.HeadOf(stream, context),
        Held = { held.Bounds },
        Released = { stream.Released.Bounds },
        Obsolete = { stream.Obsolete.Bounds },
        Confirmations = { stream.StoredConfirmations.All },
        WithheldFor = (ulong)Math.Max(0, (stream.WithheldUntil ?? context.Now).Micros - context.Now.Micros),
    };

    /// <summary>Sends the inventories that are due. Changes of streams wait for a tick, because they never stop under load.</summary>
    public void Send(DurableTopic topic, bool isTick)
    {
        // A node keeps asking for receipts, until it may delete its copies.
        var needsReceipts = !topic.IsReplica || topic is { IsBesideFiles: true, TakesCopies: false };
        foreach (var stream in isTick && needsReceipts ? topic.Streams.Where(each => !each.Held.IsEmpty) : [])
            topic.Announce(stream);

        var role = new TopicRole
        {
            IsReplica = topic.IsReplica,
            IsReading = topic.IsRead,
            FullBecause = topic.FullBecause,
            IsCounting = holding.AwaitsInventories(topic) || topic is { LacksBacklog: true, Bytes: 0 },
            Lacking = LackingOf(topic, isTick),
        };
        foreach (var member in members.Listed.Where(each => each.IsResponsive))
        {
            var copy = member.CopyOf(topic);
            var wantsStreams = copy.Role.IsReplica || copy.Role.IsReading || topic.OtherReplicas.Contains(member)
                || IsDrainedWithObsolete(member, topic);
            var isDue = !role.Equals(copy.Sent.Role)
                || (wantsStreams && (!copy.Sent.IsComplete || (isTick && HasNewsFor(copy, topic))));
            if (isDue && !copy.AwaitsReceipt && members.MaySendTo(member))
                Send(member, topic, role, wantsStreams);
            else if (isDue && !copy.AwaitsReceipt)
            {
                copy.Sent = copy.Sent with { IsComplete = false };
                topic.NeedsReview = true;
            }
        }
    }

    public void OnInventory(DurableMember from, DurableTopic topic, LogMessage request)
    {
        var inventory = request.Inventory;
        var copy = from.CopyOf(topic);
        var receipt = new InventoryReceipt();
        if ((inventory.Role.IsReading && !copy.Role.IsReading) || (inventory.Role.IsReplica && !copy.Role.IsReplica))
        {
            copy.Sent = copy.Sent with { Version = 0, IsComplete = false };
            topic.NeedsReview = true;
        }

        copy.Role = inventory.Role;
        copy.HasListedAll = copy.HasListedAll || inventory.IsComplete;

        foreach (var retired in inventory.Retired)
            storage.Retire(topic, retired);

        // A node with a file never relies on one without while both are replicas, so it may vouch for that one's overflow too.
        var givesReceipts = topic.IsReplica && (!copy.Role.IsReplica || (copy.IsFull && storage.IsFile && !from.Profile!.HasFile));
        foreach (var theirs in inventory.Streams)
        {
            if (Merge(topic, theirs, copy) is not { } stream)
                continue;

            WarnOfOldFile(from, stream);
            if (givesReceipts)
            {
                var settled = copy.Held[stream].Intersect(stream.Settled).Bounds.Take(theirs.Held.Count + LogFrame.MaxGaps);
                receipt.Settled.Add(new NumberList { Stream = theirs.Head.Stream, Numbers = { settled } });
            }
        }

        topic.NeedsReview |= inventory.IsComplete && !copy.HasListedToReplica;
        copy.HasListedToReplica |= inventory.IsComplete;
        requests.Answer(from.Peer, request, new LogMessage { Receipt = receipt });
    }

    /// <summary>A drained member keeps its file although it is no replica, so it has to hear of a purge.</summary>
    private static bool IsDrainedWithObsolete(DurableMember member, DurableTopic topic) =>
        member.Profile?.IsDraining == true && topic.Streams.Any(stream => !member.HeldOf(stream).Intersect(stream.Obsolete).IsEmpty);

    private static bool HasNewsFor(RemoteCopy copy, DurableTopic topic) =>
        copy.RetiredVersion < topic.Retired.Version || ChangedFor(copy, topic).Any();

    private static IEnumerable<DurableStream> ChangedFor(RemoteCopy copy, DurableTopic topic) =>
        topic.Streams.Where(stream => stream.InventoryVersion > copy.Sent.Version && stream.Last > 0);

    private void WarnOfOldFile(DurableMember member, DurableStream stream)
    {
        if (stream.Topic.Retired.Find(stream.Id) is not null && !member.HeldOf(stream).Intersect(stream.Obsolete).IsEmpty)
        {
            context.Warn($"obsolete {stream.Topic.Name}", $"Member {member.Name} has an old log file, with messages of "
                + $"'{stream.Topic.Name}' that were confirmed and have expired since. They are not delivered again.");
        }
    }

    /// <summary>Every change of the role costs a request to each member, so a count that is falling waits for a tick.</summary>
    private uint LackingOf(DurableTopic topic, bool isTick)
    {
        if (isTick || _lacking.GetValueOrDefault(topic) == 0)
            _lacking[topic] = uint.CreateSaturating(holding.LackingOf(topic));
        return _lacking[topic];
    }

    private void Send(DurableMember to, DurableTopic topic, TopicRole role, bool withStreams)
    {
        var copy = to.CopyOf(topic);
        var replicas = topic.OtherReplicas;
        var inventory = new Inventory { Topic = topic.Name, Role = role, IsComplete = withStreams };
        var before = copy.Sent;
        var version = before.Version;
        var retiredVersion = withStreams ? AddRetired(inventory, topic.Retired, after: copy.RetiredVersion) : copy.RetiredVersion;
        var bytes = inventory.CalculateSize();
        foreach (var stream in ChangedFor(copy, topic).Where(_ => withStreams).OrderBy(each => each.InventoryVersion))
        {
            if (bytes > MaxBytes)
            {
                inventory.IsComplete = false;
                break;
            }

            inventory.Streams.Add(Describe(stream, stream.Held.Between(1, stream.Last), context));
            version = stream.InventoryVersion;
            bytes += inventory.Streams[^1].CalculateSize();
        }

        copy.Sent = (role, version, inventory.IsComplete);
        copy.AwaitsReceipt = true;
        members.Ask(to, new LogMessage { Inventory = inventory }, answer =>
        {
            copy.AwaitsReceipt = false;
            if (answer?.Receipt is not { } receipt)
            {
                // It is unknown which role the member has heard last.
                copy.Sent = (null, Math.Min(copy.Sent.Version, before.Version), IsComplete: false);
                return;
            }

            copy.RetiredVersion = retiredVersion;

            // Two nodes must not both delete a copy because the other one has it. So a receipt counts only if its sender is a replica in
            // its own view, and this node has been none from before its request until it deletes.
            topic.NeedsReview = true;
            foreach (var settled in replicas == topic.OtherReplicas && replicas.Contains(to) ? receipt.Settled : [])
            {
                if (catalog.Find(settled.Stream.ToStreamId()) is DurableStream stream)
                    copy.Settled[stream] = RangeSet.Of(settled.Numbers);
            }
        });
    }

    /// <summary>Adds as many retired streams as fit, and returns the version of the last.</summary>
    private ulong AddRetired(Inventory inventory, RetiredStreams retired, ulong after)
    {
        var bytes = 0;
        foreach (var (record, version) in retired.ChangedAfter(after))
        {
            inventory.Retired.Add(record);
            if ((bytes += record.CalculateSize()) > MaxBytes)
            {
                inventory.IsComplete = false;
                return version;
            }
        }

        return retired.Version;
    }

    private DurableStream? Merge(DurableTopic topic, StreamCopy theirs, RemoteCopy copy)
    {
        var head = theirs.Head;
        var released = RangeSet.Of(theirs.Released);
        var rememberFor = TimeSpan.FromMicroseconds(Math.Min(head.RememberFor, context.Settings.RememberStreamsFor.TotalMicroseconds));

        // This node may have just forgotten the stream, and its subscriptions would take it for one that they have missed.
        if (catalog.Find(head.Stream.ToStreamId()) is null && theirs.Held.Count == 0
            && (rememberFor < DurablePublisher.MaxIdleTime || (DurableRetention.IsCrowded(topic) && released.Contains(1, head.Last))))
        {
            if (copy.Role.IsReplica)
                storage.Retire(topic, head.Stream.ToStreamId(), released);

            return null;
        }

        var stream = catalog.GetDurable(head.Stream.ToStreamId(), topic.Name);
        if (stream.MergeFinished(theirs, context.Now) && topic.IsReplica)
            storage.Save(stream);
        var withheldFor = TimeSpan.FromMicroseconds(Math.Min(theirs.WithheldFor, context.Settings.GapTimeout.TotalMicroseconds));
        stream.WithholdAtMostUntil(theirs.WithheldFor > 0 ? context.Now + withheldFor : Instant.Zero);
        copy.Held[stream] = RangeSet.Of(theirs.Held);
        if (!copy.HasListedToReplica)
            stream.LastBeforeReplica = Math.Max(stream.LastBeforeReplica, head.Last);

        stream.Publisher ??= head.Publisher.IsEmpty ? null : new PeerId(head.Publisher.Span);
        stream.FirstAt = Instant.Min(stream.FirstAt, context.TimeOf(head.FirstAge));

        // Only acknowledgements move the end of this node's own stream.
        if (!stream.IsOwn)
            catalog.Extend(stream, new TimestampedSequence(head.Last, context.TimeOf(head.LastAge)), context.Now + rememberFor);
        catalog.Changed?.Invoke(stream);
        return stream;
    }
}
