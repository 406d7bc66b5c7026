using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Leaves;
using HyperToken.Overlay.Broadcast.Offline;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast;

/// <summary>Encodes, signs and sends this peer's own broadcasts, and applies flow control to them.</summary>
internal sealed class BroadcastPublisher(
    BroadcastSettings settings,
    MessageMemory memory,
    Congestion congestion,
    BroadcastSignatures signatures,
    TreeBroadcasts tree,
    Forwarder forwarder,
    LeafUplink uplink,
    OfflineBacklog offline,
    SilenceWatch silence,
    LargeMessages large,
    PublishWindow window,
    RandomSource random,
    PeerCounters counters)
{
    private const int MinWindowOfSingleCopies = 8;

    /// <summary>Signs this peer's messages, or null if it does not sign.</summary>
    public MessageSigner? Signer { get; init; }

    /// <summary>Detects overload in a cluster. Null unless <see cref="PeerSettings.DelaysAcks"/> is set.</summary>
    public ClusterOverloadDetector? OverloadDetector { get; init; }

    /// <inheritdoc cref="BroadcastRouter.OwnUnacknowledged"/>
    public int OwnUnacknowledged =>
        tree.Own.Unacknowledged + tree.Counts.OwnAwaited + uplink.Count + large.OwnChunks.PendingMessageCount + UnsentCount;

    /// <inheritdoc cref="BroadcastRouter.IsWindowFull"/>
    public bool IsWindowFull => InFlight >= WindowSize || large.OwnChunks.IsFull || congestion.HoldsPublisher;

    /// <summary>A full line may deliver nothing for seconds, while TCP recovers from a loss.</summary>
    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(10);

    /// <summary>The number of messages in the send buffer.</summary>
    public int UnsentCount => memory.SendBuffer?.Count ?? 0;

    /// <summary>
    /// Whether this peer publishes faster than it can send several copies. Cluster members always send them themselves, because their
    /// messages may be unsigned, and their flow control needs every member's acknowledgement.
    /// </summary>
    private bool IsOwnLineTheLimit =>
        OverloadDetector is null && (congestion.IsOwnLineBusy || congestion.Uplink.IsLongButUnmeasured)
        && tree.Own.InFlight > 0 && IsMajorPublisher;

    /// <summary>With one copy of each message, the smallest window would leave the line idle while acknowledgements return.</summary>
    private int WindowSize => window.Size < MinWindowOfSingleCopies && IsOwnLineTheLimit ? MinWindowOfSingleCopies : window.Size;

    /// <summary>Whether an eighth of the latest messages are this peer's. Among many publishers, a first hop relieves nobody.</summary>
    private bool IsMajorPublisher =>
        Math.Min(memory.Window.Count, 64) is var latest
        && 8 * Enumerable.Range(1, latest).Count(i => memory.Window[^i].Hops == 0) >= latest;

    private int InFlight => tree.Own.InFlight + uplink.InFlight;

    /// <summary>The time from which the host should send the next pack. Every input may change it.</summary>
    public Instant PackDueAt(TimeSpan linger) =>
        InFlight < WindowSize ? memory.SendBuffer!.DueAt(linger, BatchDelay(memory.SendBuffer)) : Instant.Never;

    /// <summary>Publishes a message of this peer.</summary>
    /// <param name="body">The message.</param>
    /// <param name="plan">The plan to use.</param>
    /// <param name="reachLimit">
    /// Tree and supernode plan: the time after which <see cref="ReachKnown"/> reports how many peers were reached, even if the
    /// count is incomplete. Null if the count is not wanted.
    /// </param>
    /// <param name="turn">The current turn.</param>
    /// <returns>The number of contacts that the message was sent to.</returns>
    public int Publish(EnvelopeBody body, BroadcastPlan plan, TimeSpan? reachLimit, Turn turn)
    {
        counters.Published++;

        // A contact counts once for each chunk that it gets, so cap the sum at the number of contacts.
        if (large.TrySplit(body, plan, reachLimit, turn))
            return Math.Min(PublishChunks(turn), Math.Max(1, turn.Neighbours.Table.Count));

        return Publish(Seal([body], turn), body.Origin, plan, reachLimit, firstHop: null, turn);
    }

    /// <summary>Returns how much more the host may broadcast now. Live and simulated peers share this flow control.</summary>
    public PublishCapacity CapacityWithin(PublishSettings limits)
    {
        var backlog = tree.Own.ReceiverBacklog;
        if (large.OwnChunks.IsFull || limits.MaxReceiverBacklog?.Minus(backlog.Envelopes, backlog.Bytes).IsAvailable == false)
            return PublishCapacity.None;

        // One pack keeps filling while the window is full, so the busier the network, the more messages share a signature.
        var capacity = InFlight < WindowSize ? SendBuffer.Capacity : new PublishCapacity(Pack.MaxMessages, Pack.MaxBytes);
        if (congestion.HoldsPublisher)
            capacity = capacity with { MaxLength = congestion.LightAllowance };

        // The large messages of a peer that is offline must not hold up its relay and its topics, which may be all that is left.
        var unacknowledged = OwnUnacknowledged - (offline.IsEmpty ? 0 : large.OwnChunks.PendingMessageCount);
        return capacity.Minus(UnsentCount, memory.SendBuffer?.Bytes ?? 0).AtMost(limits.MaxUnacknowledged - unacknowledged);
    }

    /// <summary>Tells how far the peer's own messages are, without what waits in its links.</summary>
    public SendProgress MeasureUnsent()
    {
        var unconfirmed = congestion.Unconfirmed;
        var pending = unconfirmed.Bytes + (memory.SendBuffer?.Bytes ?? 0);
        var patience = pending > UplinkBacklog.BurstBytes ? Durations.Longer(StallTime, congestion.LongestWait) : TimeSpan.Zero;
        return new SendProgress(pending, unconfirmed.ConfirmedBytes, patience);
    }

    /// <summary>Adds a message of this peer to the send buffer.</summary>
    public void Buffer(EnvelopeBody message)
    {
        (memory.SendBuffer ??= new SendBuffer()).Add(message);
        counters.Published++;
    }

    /// <summary>Sends the next pack of the send buffer, which must not be empty.</summary>
    /// <returns>The number of contacts that it was sent to.</returns>
    public int SendPack(BroadcastPlan plan, Turn turn) =>
        Publish(SealNextPack(turn), turn.Neighbours.Table.Self, plan, reachLimit: null, firstHop: null, turn);

    /// <summary>Like <see cref="SendPack"/>, and counts the peers that have the whole pack.</summary>
    public int SendCountedPack(TimeSpan reachLimit, bool isImpatient, Turn turn, out MessageId id)
    {
        var held = SealNextPack(turn);
        var sentTo = Publish(held, turn.Neighbours.Table.Self, BroadcastPlan.Tree, reachLimit, firstHop: null, turn);
        held.Reach!.ImpatientSince = isImpatient ? turn.Now : null;
        id = held.Id;
        return sentTo;
    }

    /// <summary>Sends the next chunks of this peer's large messages, until their window is full.</summary>
    /// <returns>The number of contacts that a chunk was sent to, each counted once for every chunk.</returns>
    public int PublishChunks(Turn turn)
    {
        var sentTo = 0;

        // Receivers give up a message that stalls, so throttling has a floor.
        while ((!congestion.HoldsChunks || large.OwnChunks.IsBehind(memory.Keeps, turn.Now))
            && large.OwnChunks.TryNext(out var chunk, out var message))
        {
            message.BegunAt ??= turn.Now;
            var held = Seal([chunk], turn);

            // This peer spreads the last chunk itself if the application wants to know how many peers it reaches.
            var isLastChunk = message.IsSent;
            var reachLimit = isLastChunk ? message.ReachLimit : null;
            var firstHop = reachLimit is null && message.Layout.UsesFirstHops && Forwarder.UsesTree(message.Plan)
                ? (message.FirstHops ??= new FirstHopSelector(turn.Neighbours, tree.Timeouts, message.ChunkCount, random)).Next()
                : null;
            sentTo += Publish(held, chunk.Origin, message.Plan, reachLimit, firstHop, turn);
        }

        large.OwnChunks.ReportProgress(turn.Output);
        return sentTo;
    }

    /// <summary>
    /// Sends the next messages that have waited through an outage, until the window is full. As for a leaf, one contact spreads each of
    /// them, because this peer may not know the others again yet.
    /// </summary>
    public void PublishOfflineBacklog(Turn turn)
    {
        while (offline.Peek(turn.Now) is { } next && (next.IsChunk ? large.OwnChunks.HasFreeSlot : tree.Own.InFlight < WindowSize))
        {
            if (uplink.IsInUse(turn.Neighbours))
            {
                if (uplink.Count >= WindowSize)
                    return;

                uplink.Publish(offline.Take(turn.Now), turn);
            }
            else
            {
                if (new FirstHopSelector(turn.Neighbours, tree.Timeouts, int.MaxValue, random).Next() is not { } first)
                    return;

                var held = offline.Take(turn.Now);
                forwarder.SendToLeaves(held, turn.Neighbours.Table.Self, from: turn.Neighbours.Table.Self, turn);
                tree.PublishThrough(first, held, turn.Neighbours.Role is null ? BroadcastPlan.Tree : BroadcastPlan.Supernode, turn);
            }
        }
    }

    /// <summary>
    /// Publishes the messages that this peer still had to send to a supernode when it became one itself. After an outage, it may know only
    /// a leaf so far. Repair then has to bring them to all other peers, so they must not have expired.
    /// </summary>
    public void PublishUplinkBacklog(Turn turn)
    {
        foreach (var (waiting, outage) in uplink.TakeAll())
        {
            var held = outage > TimeSpan.Zero ? memory.DiscountOutage(waiting, outage, turn.Now) : waiting;
            Publish(held, turn.Neighbours.Table.Self, BroadcastPlan.Supernode, reachLimit: null, firstHop: null, turn);
        }
    }

    /// <summary>
    /// Returns how long a pack that is not full waits for more messages, counted from the previous pack. If callers wait for the log file,
    /// the pack waits for one message from each (<c>GroupCommitSize</c>). Otherwise, a pack in a cluster waits only under overload.
    /// Outside a cluster, each pack costs every peer a signature check and a hop, but that load does not slow this publisher down. So
    /// Nagle's algorithm (RFC 896) applies: messages are batched until the previous pack is acknowledged, up to a time limit.
    /// </summary>
    private TimeSpan BatchDelay(SendBuffer buffer)
    {
        var mustWait = buffer.GroupCommitSize > 0 ? buffer.Count < buffer.GroupCommitSize : OverloadDetector is null && InFlight > 0;
        var pause = mustWait ? SendBuffer.AckWait + tree.Timeouts.Lateness : OverloadDetector?.PauseFor(buffer) ?? TimeSpan.Zero;
        return pause < SendBuffer.MaxPause ? pause : SendBuffer.MaxPause;
    }

    /// <param name="held">The message, or a chunk of a large one.</param>
    /// <param name="origin">This peer.</param>
    /// <param name="plan">The plan to use.</param>
    /// <param name="reachLimit">The time limit of a count of reached peers, or null to begin none.</param>
    /// <param name="firstHop">The peer that spreads a chunk, or null if this peer does.</param>
    /// <param name="turn">The current turn.</param>
    private int Publish(HeldMessage held, in PeerId origin, BroadcastPlan plan, TimeSpan? reachLimit, Contact? firstHop, Turn turn)
    {
        congestion.OnPublished(held, turn.Now);
        if (reachLimit is { } limit && (turn.Neighbours.IsLeaf || Forwarder.UsesTree(plan)))
            tree.Counts.BeginOwn(held, limit, turn.Now);

        if (uplink.IsInUse(turn.Neighbours))
            return uplink.Publish(held, turn);

        var sentTo = forwarder.SendToLeaves(held, origin, from: origin, turn);
        if (firstHop is null && held.Reach is null && Forwarder.UsesTree(plan) && IsOwnLineTheLimit)
            firstHop = new FirstHopSelector(turn.Neighbours, tree.Timeouts, int.MaxValue, random).Next();

        if (firstHop is not null)
        {
            tree.PublishThrough(firstHop, held, plan, turn);
            return sentTo + 1;
        }

        var subtrees = 0;
        if (Forwarder.UsesTree(plan))
            subtrees = tree.Publish(held, plan, turn);
        else
            sentTo += forwarder.Gossip(
                held, new HopHeader(held.Id, plan, (byte)(settings.TimeToLive - 1), Hops: 1), origin, from: null, turn);

        if (held.ForwardingState is not TreeMessage { IsOwnUnacknowledged: true })
            OnNoAckExpected(held, sentTo, turn);

        return sentTo + subtrees;
    }

    private void OnNoAckExpected(HeldMessage held, int sentTo, Turn turn)
    {
        if (sentTo > 0)
            silence.OnSent(held, turn.Now);
        else if (offline.TryKeep(held, turn))
            return;

        // An older message comes from a leaf that was cut off, and has elected itself.
        large.OwnChunks.OnHandedOver(held, isGivenUp: sentTo == 0 && held.ReceivedAt < turn.Now, turn.Now);
    }

    private HeldMessage SealNextPack(Turn turn)
    {
        var messages = memory.SendBuffer!.Take(turn.Now, congestion.MaxPackBytes(turn));

        // Date the pack from now. Otherwise other cluster members would mistake its time in the send buffer for queueing delay, and all
        // would keep throttling each other.
        if (OverloadDetector is not null)
            messages[0] = messages[0] with { CreatedMicros = turn.Now.Micros };

        return Seal(messages, turn);
    }

    /// <summary>
    /// Encodes, signs and retains messages. Chunks are signed even in a <see cref="ClosedCluster"/>: all chunks of a message share one
    /// signature.
    /// </summary>
    private HeldMessage Seal(EnvelopeBody[] messages, Turn turn)
    {
        var staysUnsigned = messages[0].Chunk is null && signatures.Cluster?.MaySkipSignature(turn.Neighbours) == true;
        var held = memory.HoldOwn(Envelope.Seal(messages, staysUnsigned ? null : Signer?.SignNow(messages)), messages, turn.Now);
        if (staysUnsigned)
            held.PostponeSignature();

        held.IsOwnHousekeeping = Array.TrueForAll(messages, IsHousekeeping);
        return held;
    }

    /// <summary>Nobody misses such a message if it is lost with its peer, as when all relays stop together.</summary>
    private static bool IsHousekeeping(EnvelopeBody message) =>
        message is { Type: InternalMessageTypes.Relay or InternalMessageTypes.Status, ClientId: null, Chunk: null };
}
