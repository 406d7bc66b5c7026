using HyperToken.Actors;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.LifeCycle;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;
using HyperToken.TopicHosts;

namespace HyperToken.Operations;

/// <summary>Defines a metric that is read from a peer's report, other than its counters.</summary>
internal sealed record ReportInstrument(
    InstrumentKind Kind, string Name, string Unit, string Description, Func<PeerReport, IEnumerable<Reading>> Read)
    : Instrument<PeerReport>(Kind, Name, Unit, Description, Read)
{
    public static readonly IReadOnlyList<ReportInstrument> All =
    [
        new(InstrumentKind.Counter, "hypertoken.link.io", "By", "Bytes sent and received over all links, including closed links.",
            report => Directions(report.Traffic.BytesIn, report.Traffic.BytesOut)),
        new(InstrumentKind.Counter, "hypertoken.link.frames", "{frame}", "Frames sent and received over all links, including closed links.",
            report => Directions(report.Traffic.FramesIn, report.Traffic.FramesOut)),
        new(
            InstrumentKind.Counter,
            "hypertoken.link.dropped",
            "{frame}",
            "Broadcast frames dropped because a link's send queue was full, or the link closed.",
            report => [report.Traffic.Dropped]),
        new(InstrumentKind.UpDownCounter, "hypertoken.subscriber.backlog", "By",
            "The longest backlog among the handlers and actors that subscribe to the peer's events.",
            report => [report.SubscriberBacklogBytes]),
        new(InstrumentKind.Counter, "hypertoken.subscriber.dropped", "{message}",
            "Messages that a peer's subscriber was too slow for, or could not read.", report => [report.DroppedForSubscribers]),
        new(InstrumentKind.Counter, "hypertoken.frame.errors", "{frame}", "Invalid frames received, by type of error.",
            report => Enum.GetValues<FrameError>().Where(error => error != FrameError.None)
                .Select(error => new Reading(report.FrameErrors.GetValueOrDefault(error), "error.type", ViewFormat.Of(error)))),
        new(InstrumentKind.UpDownCounter, "hypertoken.link.open", "{link}", "Open links.", report => [report.LinkReports.Count]),
        new(InstrumentKind.UpDownCounter, "hypertoken.link.queue.frames", "{frame}", "Frames in the send queues of all links.",
            report => [report.LinkReports.Sum(link => (long)link.QueuedFrames)]),
        new(InstrumentKind.UpDownCounter, "hypertoken.link.queue.size", "By", "Bytes in the send queues of all links.",
            report => [report.LinkReports.Sum(link => link.QueuedBytes)]),
        new(InstrumentKind.UpDownCounter, "hypertoken.table.contacts", "{contact}", "Contacts in the routing table; a leaf has none.",
            report => [report.Table.Count]),
        new(
            InstrumentKind.UpDownCounter,
            "hypertoken.table.suspects",
            "{contact}",
            "Contacts in the routing table whose last exchange failed.",
            report => [SuspectsOf(report.Table)]),
        new(InstrumentKind.UpDownCounter, "hypertoken.lookup.running", "{lookup}", "Kademlia lookups in progress.", report =>
            [report.RunningLookups]),
        new(
            InstrumentKind.UpDownCounter,
            "hypertoken.broadcast.waiting",
            "{message}",
            "Messages published by this peer that are waiting for link capacity.",
            report => [report.WaitingBroadcasts]),
        new(InstrumentKind.Counter, "hypertoken.broadcast.declined", "{frame}",
            "Times a neighbour declined to forward a broadcast from this peer, because of its validator or a ban.",
            report => [report.Counters.Declined]),
        new(InstrumentKind.Counter, "hypertoken.validation.outcomes", "{attempt}",
            "Attempts to validate a message of another peer, by outcome. A broadcast without a verdict is tried again.",
            report => Enum.GetValues<ValidationOutcome>()
                .Select(outcome => new Reading(report.Counters.ValidationsWith(outcome), "hypertoken.outcome", ViewFormat.Of(outcome)))),
        new(InstrumentKind.Counter, "hypertoken.validation.own_refused", "{message}",
            "This peer's own broadcasts that were not published, because its validator did not accept them or was too busy.",
            report => [report.Validation.OwnRefused]),
        new(InstrumentKind.UpDownCounter, "hypertoken.validation.waiting", "{message}",
            "Broadcasts of other peers that wait for a verdict, or for their next attempt.",
            report => [report.Validation.Waiting]),
        new(InstrumentKind.Counter, "hypertoken.validation.mutes", "{mute}",
            "Times this peer muted an author for a type of message, because its validator had rejected too many of them.",
            report => [report.Counters.Mutes]),
        new(InstrumentKind.Counter, "hypertoken.validation.repeats", "{message}",
            "Accepted broadcasts that were not delivered, because this peer had delivered or published their content id.",
            report => [report.Counters.ContentRepeats]),
        new(InstrumentKind.Counter, "hypertoken.validation.ids_forgotten", "{id}",
            "Content ids that were forgotten early, because more than broadcast.repair.max-messages came within the retention.",
            report => [report.Counters.ContentIdsForgotten]),
        new(InstrumentKind.UpDownCounter, "hypertoken.validation.bans", "{peer}", "Peers that are banned at this peer now.",
            report => [report.Validation.Bans.Count]),
        new(InstrumentKind.UpDownCounter, "hypertoken.channel.joined", "{channel}",
            "Channels that this peer is a member of, for its application or for a relay's pages.",
            report => [ChannelsReport.In(report).Joined.Count]),
        new(InstrumentKind.UpDownCounter, "hypertoken.channel.carried", "{channel}",
            "Channels that this supernode carries for its leaves.",
            report => [ChannelsReport.In(report).Carried]),
        new(InstrumentKind.UpDownCounter, "hypertoken.channel.kept", "{channel}",
            "Channels whose participants meet at this peer, because it is one of their keepers.",
            report => [ChannelsReport.In(report).Kept]),
        new(InstrumentKind.UpDownCounter, "hypertoken.channel.size", "By",
            "The memory that the messages of all channels take for repair.",
            report => [ChannelsReport.In(report).Bytes]),
        new(InstrumentKind.Counter, "hypertoken.channel.dropped", "{frame}",
            "Frames of channels that were dropped, because their link was backed up or their sender too fast.",
            report => [report.Counters.ChannelFramesDropped]),
        new(InstrumentKind.Counter, "hypertoken.channel.refused", "{request}",
            "Requests of leaves to carry a further channel that this supernode refused at a limit.",
            report => [report.Counters.ChannelsRefused]),
        new(
            InstrumentKind.UpDownCounter,
            "hypertoken.role.current",
            "{peer}",
            "1 for the peer's current role, 0 for every other role. Not reported if the strategy has no roles.",
            report => report.Role is { } role ? States("hypertoken.role", role.Snapshot.Role, Enum.GetValues<PeerRole>()) : []),
        new(
            InstrumentKind.UpDownCounter,
            "hypertoken.role.leaves",
            "{peer}",
            "Leaves attached to this supernode. Not reported if the strategy has no roles.",
            report => report.Role is { } role
                ?
                [
                    new Reading(role.Snapshot.PrimaryLeaves.Count, "hypertoken.leaf.kind", "primary"),
                    new Reading(role.Snapshot.StandbyLeaves.Count, "hypertoken.leaf.kind", "standby"),
                ]
                : []),
        new(
            InstrumentKind.UpDownCounter,
            "hypertoken.role.supernodes",
            "{peer}",
            "Supernodes that this leaf is attached to. Not reported if the strategy has no roles.",
            report => report.Role is { Snapshot: var role } ? [role.IsLeaf ? role.Supernodes.Count : 0] : []),
        new(
            InstrumentKind.UpDownCounter,
            "hypertoken.strategy.current",
            "{peer}",
            "1 for the peer's current routing strategy, 0 for every other strategy.",
            report => States("hypertoken.strategy", report.Strategy, Enum.GetValues<RoutingStrategy>())),
        new(
            InstrumentKind.Gauge,
            "hypertoken.network.peers",
            "{peer}",
            "This peer's estimate of the number of peers in the network. Not reported without an estimate.",
            report => report.EstimatedPeers > 0 ? [report.EstimatedPeers] : []),
        new(
            InstrumentKind.Gauge,
            "hypertoken.role.score",
            "1",
            "The peer's supernode score, from 0 to 1. Not reported if the strategy has no roles.",
            report => report.Role is { } role ? [role.Score] : []),
        new(InstrumentKind.Gauge, "hypertoken.peer.uptime", "s", "Time since the peer was started.", report =>
            [report.Uptime.TotalSeconds]),
        new(
            InstrumentKind.UpDownCounter,
            "hypertoken.subscription.behind",
            "{message}",
            "The backlog of a named subscription: broadcasts that it has not yet confirmed or skipped.",
            report => Subscriptions(report, each => each.Behind)),
        new(
            InstrumentKind.Gauge,
            "hypertoken.subscription.delay",
            "s",
            "The age of the oldest broadcast in a named subscription's backlog.",
            report => Subscriptions(report, each => each.Delay.TotalSeconds)),
        new(InstrumentKind.Counter, "hypertoken.subscription.gaps", "{gap}", "Times a named subscription has missed messages.",
            report => Subscriptions(report, each => each.Gaps)),
        new(InstrumentKind.Counter, "hypertoken.subscription.failures", "{attempt}", "Failed attempts of a subscriber to handle a message.",
            report => Subscriptions(report, each => each.Failures)),
        new(
            InstrumentKind.UpDownCounter,
            "hypertoken.subscription.failing",
            "{message}",
            "Messages of a subscription that failed and will be redelivered.",
            report => Subscriptions(report, each => each.Failing)),
        new(
            InstrumentKind.UpDownCounter,
            "hypertoken.subscription.parked",
            "{message}",
            "Parked messages of a subscription, which wait to be retried or skipped.",
            report => report.Log.Subscriptions.Concat(report.Log.Unattended).Select(each => new Reading(each.Parked, TagsOf(each)))),
        new(InstrumentKind.UpDownCounter, "hypertoken.subscription.stalled", "{subscription}",
            "1 while failed or parked messages block a subscription's later messages, otherwise 0.",
            report => Subscriptions(report, each => each.IsStalled ? 1 : 0)),
        new(InstrumentKind.Gauge, "hypertoken.subscription.oldest_failure", "{attempt}",
            "Failed attempts of the oldest message that awaits redelivery, labelled with its id. Not reported if there is none.",
            report => report.Log.Subscriptions.SelectMany(OldestFailureOf)),
        new(InstrumentKind.UpDownCounter, "hypertoken.subscription.unattended", "{message}",
            "The backlog of a subscription without a subscriber, or of a group without a member. Not reported otherwise.",
            report => SubscriptionTroubles.Unattended(report.Log).Select(each => new Reading(each.Behind, TagsOf(each)))),
        new(
            InstrumentKind.UpDownCounter,
            "hypertoken.log.file.size",
            "By",
            "The size of the log file's content. Not reported without a log file.",
            report => report.Log.FileBytes is { } bytes ? [bytes] : []),
        new(InstrumentKind.Counter, "hypertoken.log.file.failures", "{failure}", "Reads and writes of the log file that have failed.",
            report => [report.Log.Counters.FileFailures]),
        new(InstrumentKind.Counter, "hypertoken.log.replayed", "{message}", "Messages read from the logs of other peers.", report =>
            [report.Log.Counters.Replayed]),
        new(InstrumentKind.Counter, "hypertoken.log.sent", "By", "Bytes that other peers have read from this peer's log.", report =>
            [report.Log.Counters.BytesSent]),
        new(
            InstrumentKind.Counter,
            "hypertoken.log.refused",
            "{item}",
            "Requests and messages that the log rejected as forged, malformed or not allowed.",
            report => [report.Log.Counters.Refused]),
        new(
            InstrumentKind.Counter,
            "hypertoken.log.dropped",
            "{item}",
            "Packs, requests, publishers and cursors that the log dropped because it was at capacity.",
            report => [report.Log.Counters.Dropped]),
        new(
            InstrumentKind.Counter,
            "hypertoken.topic.unreadable",
            "{message}",
            "Topic messages that this node could not deserialize, by type.",
            report => report.Topics.Unreadable.Select(each => new Reading(each.Value, "hypertoken.object.type", each.Key))),
        new(
            InstrumentKind.Counter,
            "hypertoken.topic.sent",
            "{message}",
            "Topic messages sent directly to nodes with subscribers, counted once per node.",
            report => [report.Topics.Counters.Sent]),
        new(
            InstrumentKind.Counter,
            "hypertoken.topic.broadcast",
            "{message}",
            "Messages on selective topics that were also broadcast, for a log.",
            report => [report.Topics.Counters.Broadcast]),
        new(
            InstrumentKind.Counter,
            "hypertoken.topic.dropped",
            "{item}",
            "Topic messages, subscriptions and nodes dropped because they were malformed, exceeded a limit or had no receiver left.",
            report => [report.Topics.Counters.Dropped]),
        new(InstrumentKind.UpDownCounter, "hypertoken.topic.mailbox", "{message}",
            "The longest mailbox among a topic's plain subscribers that are falling behind. Not reported while all keep up.",
            report => report.Topics.LongMailboxes.Select(each => new Reading(each.Value, "hypertoken.topic", each.Key))),
        new(InstrumentKind.Counter, "hypertoken.topic.reader.dropped", "{message}",
            "Topic messages dropped by subscribers without a name or a group, because they were too slow or failed.",
            report => [report.Topics.DroppedBySlowSubscribers]),
        new(
            InstrumentKind.Counter,
            "hypertoken.group.repeated",
            "{message}",
            "Messages that this node delivered to group members as possible duplicates.",
            report => [report.Topics.Counters.Repeated]),
        new(InstrumentKind.Gauge, "hypertoken.durable.replicas", "{node}",
            "The replicas of a durable topic; 0 while it is still broadcast.",
            report => Durable(report, each => each.Replicas.Count)),
        new(InstrumentKind.UpDownCounter, "hypertoken.durable.size", "By",
            "The size of this node's copy of a durable topic.",
            report => Durable(report, each => each.Bytes)),
        new(InstrumentKind.UpDownCounter, "hypertoken.durable.limit", "By",
            "The keep-bytes of a durable topic on this node.",
            report => Durable(report, each => each.KeepBytes)),
        new(InstrumentKind.UpDownCounter, "hypertoken.durable.full", "{topic}",
            "1 while unconfirmed messages fill this node's copy of a durable topic, otherwise 0.",
            report => Durable(report, each => each.FullBecause.Length > 0 ? 1 : 0)),
        new(InstrumentKind.Gauge, "hypertoken.durable.mismatches", "{node}",
            "Members that lack a durable topic's declaration, or have a conflicting one.",
            report => Durable(report, each => each.NotDeclaredBy.Count + each.ConflictsWith.Count)),
        new(InstrumentKind.Gauge, "hypertoken.durable.unconfirmed", "{message}",
            "Messages of a durable topic that a subscription has yet to confirm. Only replicas report it.",
            report => Replicated(report, each => each.Unconfirmed)),
        new(InstrumentKind.Gauge, "hypertoken.durable.oldest_unconfirmed", "s",
            "The age of a durable topic's oldest unconfirmed message. Only replicas report it.",
            report => Replicated(report, each => each.OldestUnconfirmed.TotalSeconds)),
        new(InstrumentKind.Gauge, "hypertoken.durable.missing_copies", "{copy}",
            "Copies of unconfirmed messages that a durable topic's replicas lack. Only replicas report it.",
            report => Replicated(report, each => each.MissingCopies)),
        new(InstrumentKind.UpDownCounter, "hypertoken.life_cycle.stage", "{peer}",
            "1 for the stage of the node's life cycle, and 0 for the others.",
            report => States("hypertoken.stage", report.LifeCycle.Stage, Enum.GetValues<LifeStage>())),
        new(InstrumentKind.Gauge, "hypertoken.kept.missing", "{item}",
            "Items that their holders have yet to copy, as far as this node knows. While it drains, those that it has yet to hand over.",
            report => Kept(report, each => each.Missing)),
        new(InstrumentKind.Gauge, "hypertoken.kept.last_copies", "{item}",
            "Items of this node that no other node which stays is known to have.",
            report => Kept(report, each => each.LastCopies)),
    ];

    private static IEnumerable<Reading> Kept(PeerReport report, Func<Holding, double> read) =>
        report.LifeCycle.Holdings.Select(each => new Reading(read(each), "hypertoken.kind", ViewFormat.Of(each.Kind)));

    private static IEnumerable<Reading> Durable(PeerReport report, Func<DurableTopicReport, double> read) =>
        report.Log.DurableTopics.Select(each => new Reading(read(each), "hypertoken.topic", each.Name));

    private static IEnumerable<Reading> Replicated(PeerReport report, Func<DurableTopicReport, double> read) =>
        report.Log.DurableTopics.Where(each => each.IsReplica).Select(each => new Reading(read(each), "hypertoken.topic", each.Name));

    private static IEnumerable<Reading> Subscriptions(PeerReport report, Func<SubscriptionReport, double> read) =>
        report.Log.Subscriptions.Select(each => new Reading(read(each), TagsOf(each)));

    private static KeyValuePair<string, object?>[] TagsOf(SubscriptionReport subscription) =>
        [new("hypertoken.subscription", subscription.Name), new("hypertoken.topic", subscription.Topic)];

    private static Reading[] OldestFailureOf(SubscriptionReport subscription) => subscription.OldestFailure is { IsParked: false } failure
        ? [new Reading(failure.Attempts, [.. TagsOf(subscription), new("messaging.message.id", ObjectStamp.FormatId(failure.Id))])]
        : [];

    private static Reading[] Directions(long received, long sent) =>
        [new(received, "network.io.direction", "receive"), new(sent, "network.io.direction", "transmit")];

    private static IEnumerable<Reading> States<TState>(string tag, TState current, TState[] all)
        where TState : struct, Enum =>
        all.Select(state => new Reading(EqualityComparer<TState>.Default.Equals(state, current) ? 1 : 0, tag, ViewFormat.Of(state)));

    private static int SuspectsOf(NeighbourSnapshot table)
    {
        var suspects = 0;
        for (var bucket = table.LowestBucket; bucket < Overlay.Identity.PeerId.Bits; bucket++)
        {
            foreach (ref readonly var entry in table.Bucket(bucket))
            {
                if (entry.IsSuspect)
                    suspects++;
            }
        }

        return suspects;
    }
}
