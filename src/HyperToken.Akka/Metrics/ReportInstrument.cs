using HyperToken.Inspection;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Topics;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;

namespace HyperToken.Metrics;

/// <summary>Describes how something in a peer's report is measured that is not one of its counters.</summary>
internal sealed record ReportInstrument(InstrumentKind Kind, string Name, string Unit, string Description, Func<PeerReport, IEnumerable<Reading>> Read)
    : Instrument<PeerReport>(Kind, Name, Unit, Description, Read)
{
    /// <summary>All instruments of this kind.</summary>
    public static readonly IReadOnlyList<ReportInstrument> All =
    [
        new(InstrumentKind.Counter, "hypertoken.link.io", "By", "Bytes that all links have carried, those that are closed included.",
            report => Directions(report.Traffic.BytesIn, report.Traffic.BytesOut)),
        new(InstrumentKind.Counter, "hypertoken.link.frames", "{frame}", "Frames that all links have carried, those that are closed included.",
            report => Directions(report.Traffic.FramesIn, report.Traffic.FramesOut)),
        new(InstrumentKind.Counter, "hypertoken.link.dropped", "{frame}", "Payload frames that links were too slow for, or lost when they closed.",
            report => [report.Traffic.Dropped]),
        new(InstrumentKind.Counter, "hypertoken.frame.errors", "{frame}", "Frames that could not be understood, by kind of error.",
            report => Enum.GetValues<FrameError>().Where(error => error != FrameError.None)
                .Select(error => new Reading(report.FrameErrors.GetValueOrDefault(error), "error.type", Words.Of(error)))),
        new(InstrumentKind.UpDownCounter, "hypertoken.link.open", "{link}", "Open links.", report => [report.LinkReports.Count]),
        new(InstrumentKind.UpDownCounter, "hypertoken.link.queue.frames", "{frame}", "Frames that wait for a link.",
            report => [report.LinkReports.Sum(link => (long)link.QueuedFrames)]),
        new(InstrumentKind.UpDownCounter, "hypertoken.link.queue.size", "By", "Bytes of the frames that wait for a link.",
            report => [report.LinkReports.Sum(link => link.QueuedBytes)]),
        new(InstrumentKind.UpDownCounter, "hypertoken.table.contacts", "{contact}", "Contacts in the routing table; a leaf has none.",
            report => [report.Table.Count]),
        new(InstrumentKind.UpDownCounter, "hypertoken.table.suspects", "{contact}", "Contacts in the routing table whose last exchange failed.",
            report => [SuspectsOf(report.Table)]),
        new(InstrumentKind.UpDownCounter, "hypertoken.lookup.running", "{lookup}", "Lookups that have not ended.", report => [report.RunningLookups]),
        new(InstrumentKind.UpDownCounter, "hypertoken.broadcast.waiting", "{message}", "Own messages that wait for the links.",
            report => [report.WaitingBroadcasts]),
        new(InstrumentKind.UpDownCounter, "hypertoken.role.current", "{peer}", "1 for the role the peer has, 0 for the others; nothing where peers have none.",
            report => report.Role is { } role ? States("hypertoken.role", role.Snapshot.Role, Enum.GetValues<PeerRole>()) : []),
        new(InstrumentKind.UpDownCounter, "hypertoken.role.leaves", "{peer}", "Leaves attached to this supernode; nothing where peers have no roles.",
            report => report.Role is { } role
                ?
                [
                    new Reading(role.Snapshot.PrimaryLeaves.Count, "hypertoken.leaf.kind", "primary"),
                    new Reading(role.Snapshot.StandbyLeaves.Count, "hypertoken.leaf.kind", "standby"),
                ]
                : []),
        new(InstrumentKind.UpDownCounter, "hypertoken.role.supernodes", "{peer}", "Supernodes this leaf is attached to; nothing where peers have no roles.",
            report => report.Role is { Snapshot: var role } ? [role.IsLeaf ? role.Supernodes.Count : 0] : []),
        new(InstrumentKind.UpDownCounter, "hypertoken.strategy.current", "{peer}", "1 for the strategy the peer follows, 0 for the others.",
            report => States("hypertoken.strategy", report.Strategy, Enum.GetValues<RoutingStrategy>())),
        new(InstrumentKind.Gauge, "hypertoken.network.peers", "{peer}", "Peers in the network, as this one estimates it; nothing while it cannot tell.",
            report => report.EstimatedPeers > 0 ? [report.EstimatedPeers] : []),
        new(InstrumentKind.Gauge, "hypertoken.role.score", "1", "The peer's own score as a supernode, 0 to 1; nothing where peers have no roles.",
            report => report.Role is { } role ? [role.Score] : []),
        new(InstrumentKind.Gauge, "hypertoken.peer.uptime", "s", "Time since the peer was started.", report => [report.Uptime.TotalSeconds]),
        new(InstrumentKind.UpDownCounter, "hypertoken.subscription.behind", "{message}", "Broadcasts that a named subscription has yet to confirm or pass over.",
            report => Subscriptions(report, each => each.Behind)),
        new(InstrumentKind.Gauge, "hypertoken.subscription.delay", "s", "The age of the oldest broadcast that a named subscription has yet to confirm or pass over.",
            report => Subscriptions(report, each => each.Delay.TotalSeconds)),
        new(InstrumentKind.Counter, "hypertoken.subscription.gaps", "{gap}", "Times a named subscription has missed messages.",
            report => Subscriptions(report, each => each.Gaps)),
        new(InstrumentKind.Counter, "hypertoken.subscription.failures", "{attempt}", "Attempts to handle a message that have failed.",
            report => Subscriptions(report, each => each.Failures)),
        new(InstrumentKind.UpDownCounter, "hypertoken.subscription.failing", "{message}", "Messages that have failed and will come again.",
            report => Subscriptions(report, each => each.Failing)),
        new(InstrumentKind.UpDownCounter, "hypertoken.subscription.parked", "{message}", "Messages that wait to be retried or skipped.",
            report => report.Log.Subscriptions.Concat(report.Log.Unattended).Select(each => new Reading(each.Parked, TagsOf(each)))),
        new(InstrumentKind.UpDownCounter, "hypertoken.subscription.stalled", "{subscription}",
            "1 while failed or parked messages hold up the others, and 0 otherwise.",
            report => Subscriptions(report, each => each.IsStalled ? 1 : 0)),
        new(InstrumentKind.Gauge, "hypertoken.subscription.oldest_failure", "{attempt}",
            "The failed attempts of the oldest message that will come again, with its id; nothing without one.",
            report => report.Log.Subscriptions.SelectMany(OldestFailureOf)),
        new(InstrumentKind.UpDownCounter, "hypertoken.subscription.unattended", "{message}",
            "The backlog of a subscription without a subscriber, or of a group without a member; nothing for the others.",
            report => SubscriptionTroubles.Unattended(report.Log).Select(each => new Reading(each.Behind, TagsOf(each)))),
        new(InstrumentKind.UpDownCounter, "hypertoken.log.file.size", "By", "The content of the log file; nothing without one.",
            report => report.Log.FileBytes is { } bytes ? [bytes] : []),
        new(InstrumentKind.Counter, "hypertoken.log.file.failures", "{failure}", "Reads and writes of the log file that have failed.",
            report => [report.Log.Counters.FileFailures]),
        new(InstrumentKind.Counter, "hypertoken.log.replayed", "{message}", "Messages read from the logs of other peers.", report => [report.Log.Counters.Replayed]),
        new(InstrumentKind.Counter, "hypertoken.log.sent", "By", "Bytes that other peers have read from this log.", report => [report.Log.Counters.BytesSent]),
        new(InstrumentKind.Counter, "hypertoken.log.refused", "{item}", "Requests and messages that the log refused as forged, malformed or not allowed.",
            report => [report.Log.Counters.Refused]),
        new(InstrumentKind.Counter, "hypertoken.log.dropped", "{item}", "Packs, requests, publishers and cursors for which the log had no room.",
            report => [report.Log.Counters.Dropped]),
        new(InstrumentKind.Counter, "hypertoken.topic.unreadable", "{message}", "Objects that no serializer of this node could read, by type.",
            report => report.Topics.Unreadable.Select(each => new Reading(each.Value, "hypertoken.object.type", each.Key))),
        new(InstrumentKind.Counter, "hypertoken.topic.sent", "{message}", "Objects sent straight to the nodes that listen, once for each node.",
            report => [report.Topics.Counters.Sent]),
        new(InstrumentKind.Counter, "hypertoken.topic.broadcast", "{message}", "Objects of selective topics that were broadcast too, for a log or an older peer.",
            report => [report.Topics.Counters.Broadcast]),
        new(InstrumentKind.Counter, "hypertoken.topic.dropped", "{item}", "Objects, subscriptions and nodes that were malformed, or had no room or no receiver any more.",
            report => [report.Topics.Counters.Dropped]),
        new(InstrumentKind.UpDownCounter, "hypertoken.topic.mailbox", "{message}",
            "The longest mailbox of the plain subscribers that cannot keep up with a topic; nothing while all do.",
            report => report.Topics.LongMailboxes.Select(each => new Reading(each.Value, "hypertoken.topic", each.Key))),
        new(InstrumentKind.Counter, "hypertoken.topic.reader.dropped", "{message}",
            "Objects that readers without a name or a group have dropped, because they were too slow or failed.",
            report => [report.Topics.DroppedByReaders]),
        new(InstrumentKind.Counter, "hypertoken.group.repeated", "{message}", "Messages that this node has handed to members of groups as possible repetitions.",
            report => [report.Topics.Counters.Repeated]),
    ];

    private static IEnumerable<Reading> Subscriptions(PeerReport report, Func<SubscriptionReport, double> read) =>
        report.Log.Subscriptions.Select(each => new Reading(read(each), TagsOf(each)));

    private static KeyValuePair<string, object?>[] TagsOf(SubscriptionReport subscription) =>
        [new("hypertoken.subscription", subscription.Name), new("hypertoken.topic", subscription.Topic)];

    private static Reading[] OldestFailureOf(SubscriptionReport subscription) => subscription.OldestFailure is { IsParked: false } failure
        ? [new Reading(failure.Attempts, [.. TagsOf(subscription), new("messaging.message.id", ObjectStamp.Format(failure.Id))])]
        : [];

    private static Reading[] Directions(long received, long sent) =>
        [new(received, "network.io.direction", "receive"), new(sent, "network.io.direction", "transmit")];

    private static IEnumerable<Reading> States<TState>(string tag, TState current, TState[] all)
        where TState : struct, Enum =>
        all.Select(state => new Reading(EqualityComparer<TState>.Default.Equals(state, current) ? 1 : 0, tag, Words.Of(state)));

    private static int SuspectsOf(NeighbourSnapshot table)
    {
        var suspects = 0;
        for (var bucket = table.LowestBucket; bucket < Overlay.Identity.PeerId.Bits; bucket++)
        {
            foreach (ref readonly var entry in table.Bucket(bucket))
                suspects += entry.IsSuspect ? 1 : 0;
        }

        return suspects;
    }
}
