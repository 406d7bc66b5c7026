using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Leaves;
using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast;

/// <summary>Verifies, deduplicates and delivers the broadcasts of other peers, and passes them to the <see cref="Forwarder"/>.</summary>
internal sealed class PayloadReceiver(
    BroadcastSettings settings,
    MessageMemory memory,
    Congestion congestion,
    BroadcastSignatures signatures,
    NeighbourScores scores,
    TreeBroadcasts tree,
    Forwarder forwarder,
    LargeMessages large,
    SupernodeSettings? supernode,
    RandomSource random,
    PeerCounters counters)
{
    // Allocated on first use: only leaves need it.
    private Announcements? _announcements;

    // Allocated on first use: most networks have one limit.
    private TooLongNotices? _tooLong;

    /// <summary>
    /// Handles the broadcast of a claim conflict. It runs in the middle of processing a pack, so it must not publish anything.
    /// </summary>
    public Action<EnvelopeBody, Turn>? OnConflict { get; init; }

    /// <inheritdoc cref="BroadcastPublisher.OverloadDetector"/>
    public ClusterOverloadDetector? OverloadDetector { get; init; }

    /// <summary>Null while the peer has neither a validator nor a ban.</summary>
    public BroadcastFilter? Filter { get; set; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _announcements?.NextDeadline ?? Instant.Never;

    /// <summary>Records that a supernode has announced a message that this leaf lacks.</summary>
    public void OnAnnounced(Contact from, MessageId id, Turn turn)
    {
        if (Filter?.Knows(id) != true)
            (_announcements ??= new Announcements(supernode ?? new(), memory, congestion, counters)).OnHave(from, id, turn);
    }

    /// <summary>Requests the announced messages that have not arrived in time.</summary>
    public void Advance(Turn turn) => _announcements?.Advance(turn);

    /// <summary>Processes a broadcast frame.</summary>
    public ReceiveOutcome OnPayload(Contact from, BroadcastFrame frame, LinkTrust trust, Turn turn)
    {
        if (IsMember(from, trust))
            frame = frame with { Envelope = Envelope.FromChecked(frame.Envelope.Bytes) };

        var (header, envelope) = frame;

        // A pack has the id of its last message, which may have arrived separately before.
        var known = memory.Find(header.Id);
        if (known is not null && (!envelope.IsPack || known.Count > 1))
            return OnDuplicate(from, header, known, envelope.IsPack ? known.Count : 1, turn);
        if (Filter?.TryTakeDuplicate(from, frame, turn) == true)
            return ReceiveOutcome.Duplicate;

        if (!envelope.TryOpenAll(out var messages)
            || envelope.Id != header.Id
            || messages[0] is { Target: not null } or { Sequence: >= EnvelopeBody.FirstDirectSequence })
            return Refuse(count: 1, isSendersFault: SignatureChecks.IsToBlame(from));

        // Verify before storing: a forged message would block the real one.
        var form = FormWithoutCheck(from, messages[0], trust);
        if (form is null && signatures.Checks?.Check(from, envelope, messages) is { } verdict and not SignatureVerdict.Accepted)
            return RefuseUnverified(from, envelope, messages, verdict, turn);

        var isTooLong = IsAnyTooLong(messages);
        if (messages.Length > 1 && (isTooLong || known is not null || memory.HasPartOf(envelope)))
            return AcceptOneByOne(from, frame, trust, turn);
        if (isTooLong)
            return RefuseTooLong(from, frame, messages[0], turn);

        // If a chunk contradicts earlier chunks of its message, either may be the forgery, so the sender is not blamed.
        if (messages[0].Chunk is not null && !large.Accepts(messages[0]))
            return Refuse(count: 1, isSendersFault: false);

        var arrival = new Arrival(from, frame, messages, form, turn.Now) { NeedsNoAnswer = turn.Output is WithoutAnswers };
        if (Filter?.TryHoldBack(arrival, turn) != true)
            return Accept(arrival, judged: null, turn);

        _announcements?.OnPayload(from, header.Id, frame.Envelope.Length, turn.Now);
        return ReceiveOutcome.Refused;
    }

    /// <summary>Goes on with an envelope that the <see cref="Filter"/> has held back, and lets pass now.</summary>
    public void OnPassed(ValidationTask task, Turn turn)
    {
        var arrival = task.Arrival;
        if (task.IsLarge)
        {
            DeliverOnce(task.Messages[0], task, arrival.Header.Hops, turn);
            return;
        }

        // Some messages of a pack may have arrived singly meanwhile.
        foreach (var part in arrival.Messages.Length > 1 && memory.HasPartOf(arrival.Envelope) ? arrival.Unpack() : [arrival])
            Accept(part, task, part.Within(turn));
        foreach (var (from, header) in task.Duplicates ?? [])
            OnDuplicate(from, header, memory.Find(header.Id), arrival.Messages.Length, turn);
    }

    /// <summary>
    /// Returns the form in which to store a message from a trusted link, or null if its signature has to be verified now.
    /// </summary>
    private MessageForm? FormWithoutCheck(Contact from, EnvelopeBody message, LinkTrust trust)
    {
        if (signatures.Checks is not { } checks)
            return null;
        if (message.Chunk is not null)
            return IsMember(from, trust) && message.Proof is not null ? MessageMemory.FormOf(message) : null;

        // Cluster members need no check. But peers outside the cluster reject a message without a signature, so it is stored as Unsigned,
        // which is forwarded only to members.
        if (IsMember(from, trust))
            return message.Proof is null ? MessageForm.Unsigned : MessageForm.Whole;

        return checks.MayPostpone(from, message, trust, random) ? MessageForm.Unchecked : null;
    }

    private bool IsMember(Contact from, LinkTrust trust) => trust == LinkTrust.Cluster && signatures.Cluster?.Includes(from.Id) == true;

    /// <summary>Keeps, delivers and forwards the messages of a valid envelope, if they are new.</summary>
    private ReceiveOutcome Accept(in Arrival arrival, ValidationTask? judged, Turn turn)
    {
        var (from, frame, messages, form, _) = arrival;
        var header = frame.Header;
        var first = messages[0];
        var verdict = memory.TryHold(frame.Envelope, messages, turn.Now, out var held, arrival.AgeAt(turn.Now), form);
        if (verdict is MemoryVerdict.New or MemoryVerdict.Known)
            _announcements?.OnPayload(from, header.Id, frame.Envelope.Length, turn.Now);
        if (verdict == MemoryVerdict.Known)
            return OnDuplicate(from, header, held, messages.Length, turn);

        counters.PayloadsReceived += messages.Length;
        if (held is null)
        {
            counters.CountRefused(verdict, messages.Length);
            return ReceiveOutcome.Refused;
        }

        held.Hops = header.Hops;
        if (first.Origin == from.Id && first.Chunk is null && header.Plan != BroadcastPlan.Repair)
            OverloadDetector?.OnArrived(first, arrival.At);

        // The last chunk may end the wait of all, and then goes to the leaves with the others.
        if (held.IsChunk)
            Filter?.OnChunk(held, first, turn.Now);

        var isWithheld = held.Withholding != Withholding.None;
        foreach (var message in messages)
        {
            if (message.Chunk is null)
                DeliverOnce(message, judged, header.Hops, turn);
            else
                OnChunk(message, arrival, turn);
        }

        if (!isWithheld)
            forwarder.SendToLeaves(held, first.Origin, from.Id, turn);

        if (header.Plan != BroadcastPlan.Repair)
        {
            forwarder.Forward(held, header, first, from, turn);
            return ReceiveOutcome.Delivered;
        }

        counters.Repaired += messages.Length;
        if (first.Chunk is null && settings.Plan is null or BroadcastPlan.Tree or BroadcastPlan.Supernode && !turn.Neighbours.IsLeaf)
            tree.OnRepairedPayload(held, turn);

        return ReceiveOutcome.Repaired;
    }

    /// <summary>Handles the messages of a pack one by one, because this peer accepts only some of them.</summary>
    private ReceiveOutcome AcceptOneByOne(Contact from, BroadcastFrame pack, LinkTrust trust, Turn turn)
    {
        var outcome = ReceiveOutcome.Duplicate;
        var silent = WithoutAnswers.Of(turn);
        var lacksOne = false;
        foreach (var single in PackSplitter.Unpack(pack))
        {
            // The answer to the last message stands for the pack, so this peer must not be counted if it lacks another.
            var isLast = single.Header.Id == pack.Header.Id;
            var isDeclined = isLast && lacksOne && pack.Header.WantsReach;
            if (isDeclined)
                Declines.AnswerPayload(from, pack.Header, isJunk: false, turn);

            var next = OnPayload(from, single, trust, isLast && !isDeclined ? turn : silent);
            lacksOne |= next is ReceiveOutcome.Refused or ReceiveOutcome.Malformed || Filter?.Knows(single.Header.Id) == true;
            if (outcome != ReceiveOutcome.Malformed && next is not (ReceiveOutcome.Duplicate or ReceiveOutcome.Refused))
                outcome = next;
        }

        return outcome;
    }

    private ReceiveOutcome OnDuplicate(Contact from, in HopHeader header, HeldMessage? kept, int count, Turn turn)
    {
        counters.PayloadsReceived += count;
        counters.Duplicates += count;
        if (!Forwarder.TryAcceptSubtree(from, header, turn))
            return ReceiveOutcome.Duplicate;

        if (kept is null)
            tree.AcknowledgeOnly(from, header, turn);
        else
            tree.OnDuplicatePayload(kept, from, header, turn);

        if (kept is not null && from.Mode == ContactMode.Leaf)
            tree.Own.TakeOverFromLeaf(kept);

        return ReceiveOutcome.Duplicate;
    }

    private ReceiveOutcome RefuseUnverified(Contact from, Envelope envelope, EnvelopeBody[] messages, SignatureVerdict verdict, Turn turn)
    {
        if (verdict == SignatureVerdict.Forged)
            scores.RecordForgery(from.Id, turn.Now);
        else if (messages[0].Proof is null)
            memory.PendingFetches.WaivePenalty(envelope.Stream, envelope.Range);

        return Refuse(messages.Length, isSendersFault: verdict == SignatureVerdict.Forged);
    }

    /// <summary>Rejects a message that exceeds the size limit. Nobody is at fault, because other peers cannot know this limit.</summary>
    private ReceiveOutcome RefuseTooLong(Contact from, BroadcastFrame frame, EnvelopeBody message, Turn turn)
    {
        memory.MarkReceived(frame.Envelope.Stream, message, turn.Now);

        // A refused message must not be reported as missed.
        if (message.Chunk is not null)
            memory.TryRecordReassembled(Chunk.WholeOf(message, payload: default), turn.Now);

        if (Forwarder.TryAcceptSubtree(from, frame.Header, turn))
            tree.AcknowledgeOnly(from, frame.Header, turn);

        (_tooLong ??= new TooLongNotices()).OnRefused(from, frame.Header.Id, message, turn);
        return Refuse(count: 1, isSendersFault: false);
    }

    private ReceiveOutcome Refuse(int count, bool isSendersFault)
    {
        counters.PayloadsReceived += count;
        counters.Refused++;
        return isSendersFault ? ReceiveOutcome.Malformed : ReceiveOutcome.Refused;
    }

    private bool IsAnyTooLong(EnvelopeBody[] messages)
    {
        foreach (var message in messages)
        {
            if (message.WholeLength > settings.MaxPayloadBytes)
                return true;
        }

        return false;
    }

    /// <summary>A large message is delivered when its last chunk has arrived. Nobody reads its parts before a validator has.</summary>
    private void OnChunk(EnvelopeBody chunk, in Arrival arrival, Turn turn)
    {
        var isRepair = arrival.Header.Plan == BroadcastPlan.Repair;
        var showsParts = Filter?.HasValidator != true;
        if (large.Add(chunk, isRepair, showsParts, turn) is { } whole && Filter?.TryHoldBackLarge(whole, arrival, turn) != true)
            Deliver(whole, arrival.Header.Hops, turn);
    }

    /// <summary>Delivers a message, unless the validator has given it a content id that this peer knows.</summary>
    private void DeliverOnce(EnvelopeBody whole, ValidationTask? judged, int hops, Turn turn)
    {
        if (judged?.ContentIdOf(whole) is not { } contentId || memory.TryAddContentId(contentId, turn.Now))
        {
            Deliver(whole, hops, turn);
            return;
        }

        counters.ContentRepeats++;
        turn.Signal(new BroadcastsDeclined([whole], ValidationOutcome.Accepted, Height: 0));
    }

    private void Deliver(EnvelopeBody whole, int hops, Turn turn)
    {
        counters.Delivered++;
        if (whole is { Type: InternalMessageTypes.Status or InternalMessageTypes.Relay, ClientId: null })
            counters.HousekeepingDelivered++;
        if (whole is { Type: ClaimConflict.MessageType, ClientId: null })
            OnConflict?.Invoke(whole, turn);

        turn.Output.Deliver(whole, hops);
    }
}
