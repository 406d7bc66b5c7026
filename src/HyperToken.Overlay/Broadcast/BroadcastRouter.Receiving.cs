using HyperToken.Overlay.Broadcast.Packs;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast;

/// <content>The broadcasts of others: each is checked, kept and delivered here, and then goes to the <see cref="Forwarder"/>.</content>
public sealed partial class BroadcastRouter
{
    /// <summary>Handles the broadcast of a contradiction. It runs while a pack is half accepted, so it must not publish anything.</summary>
    internal Action<EnvelopeBody, Turn>? OnConflict { get; init; }

    /// <summary>Processes a broadcast frame.</summary>
    internal ReceiveOutcome OnPayload(Contact from, BroadcastFrame frame, LinkTrust trust, Turn turn)
    {
        var (header, envelope) = frame;

        // A pack has the id of its last message, which may have come alone before.
        var known = _memory.Find(header.Id);
        if (known is not null && (!envelope.IsPack || known.Count > 1))
            return AnswerDuplicate(from, header, known, envelope.IsPack ? known.Count : 1, turn);

        if (!envelope.TryOpenAll(out var messages)
            || envelope.Id != header.Id
            || messages[0] is { Target: not null } or { Sequence: >= EnvelopeBody.FirstDirectSequence })
            return Refuse(count: 1, isSendersFault: SignatureChecks.IsToBlame(from));

        // Check before remembering: a forged message would block the real one.
        var form = FormWithoutCheck(from, messages[0], trust);
        if (form is null && _memory.Signatures?.Check(from, envelope, messages) is { } verdict and not SignatureVerdict.Accepted)
            return RefuseUnproven(from, envelope, messages, verdict, turn);

        var isTooLong = IsAnyTooLong(messages);
        if (messages.Length > 1 && (isTooLong || known is not null || _memory.HasPartOf(envelope)))
            return AcceptOneByOne(from, frame, trust, turn);
        if (isTooLong)
            return RefuseTooLong(from, frame, messages[0], turn);

        // The sender may have received the forged chunks first, and this peer the real ones, or the other way round.
        if (messages[0].Chunk is not null && !_large.Accepts(messages[0]))
            return Refuse(count: 1, isSendersFault: false);

        return Accept(from, frame, messages, form, turn);
    }

    /// <summary>Returns the form in which a message is kept if its link vouches for it, or null if it has to be checked now.</summary>
    private MessageForm? FormWithoutCheck(Contact from, EnvelopeBody message, LinkTrust trust)
    {
        if (_memory.Signatures is not { } signatures || message.Chunk is not null)
            return null;
        if (trust == LinkTrust.Cluster && _memory.Cluster?.Includes(from.Id) == true)
            return message.Proof is null && (message.Origin == from.Id || signatures.Signs(message))
                ? MessageForm.Unsigned
                : MessageForm.Whole;

        return signatures.MayPostpone(from, message, trust, _random) ? MessageForm.Unchecked : null;
    }

    /// <summary>Keeps, delivers and forwards the messages of a valid envelope, if they are new.</summary>
    private ReceiveOutcome Accept(Contact from, BroadcastFrame frame, EnvelopeBody[] messages, MessageForm? form, Turn turn)
    {
        var (header, first) = (frame.Header, messages[0]);
        var verdict = _memory.TryHold(frame.Envelope, messages, turn.Now, out var held, AgeIn(header), form);
        if (verdict is MemoryVerdict.New or MemoryVerdict.Known)
            _announcements?.OnPayload(from, header.Id, turn.Now);
        if (verdict == MemoryVerdict.Known)
            return AnswerDuplicate(from, header, held, messages.Length, turn);

        _counters.PayloadsReceived += messages.Length;
        if (held is null)
        {
            _counters.CountRefused(verdict, messages.Length);
            return ReceiveOutcome.Refused;
        }

        held.Hops = header.Hops;
        if (first.Origin == from.Id && first.Chunk is null && header.Plan != BroadcastPlan.Repair)
            _queues?.OnArrived(first, turn.Now);

        foreach (var message in messages)
            Deliver(message, header, turn);

        _forwarder.ToLeaves(held, first.Origin, from.Id, turn);
        if (header.Plan != BroadcastPlan.Repair)
        {
            _forwarder.Forward(held, header, first, from, turn);
            return ReceiveOutcome.Delivered;
        }

        _counters.Repaired += messages.Length;
        if (first.Chunk is null && _settings.Plan is null or BroadcastPlan.Tree or BroadcastPlan.Supernode && !turn.Neighbours.IsLeaf)
            _tree.OnRepairedPayload(held, turn);

        return ReceiveOutcome.Repaired;
    }

    /// <summary>Handles the messages of a pack one by one, because this peer takes only some of them.</summary>
    private ReceiveOutcome AcceptOneByOne(Contact from, BroadcastFrame pack, LinkTrust trust, Turn turn)
    {
        var outcome = ReceiveOutcome.Duplicate;
        var silent = turn with { Output = new WithoutAcks(turn.Output) };
        foreach (var single in Pack.Unpack(pack))
        {
            var next = OnPayload(from, single, trust, single.Header.Id == pack.Header.Id ? turn : silent);
            if (outcome != ReceiveOutcome.Malformed && next is not (ReceiveOutcome.Duplicate or ReceiveOutcome.Refused))
                outcome = next;
        }

        return outcome;
    }

    private ReceiveOutcome AnswerDuplicate(Contact from, in HopHeader header, HeldMessage? kept, int count, Turn turn)
    {
        _counters.PayloadsReceived += count;
        _counters.Duplicates += count;
        if (!Forwarder.AcceptOrDecline(from, header, turn))
            return ReceiveOutcome.Duplicate;

        if (kept is null)
            _tree.AcknowledgeOnly(from, header, turn);
        else
            _tree.OnDuplicatePayload(kept, from, header, turn);

        return ReceiveOutcome.Duplicate;
    }

    private ReceiveOutcome RefuseUnproven(Contact from, Envelope envelope, EnvelopeBody[] messages, SignatureVerdict verdict, Turn turn)
    {
        if (verdict == SignatureVerdict.Forged)
            _tree.Scores.Forged(from.Id, turn.Now);
        else if (messages[0].Proof is null)
            _memory.Asked.Excuse(envelope.Stream, envelope.Range);

        return Refuse(messages.Length, isSendersFault: verdict == SignatureVerdict.Forged);
    }

    /// <summary>Only the origin is to blame: a peer that passes the message on has a higher limit, and cannot know this peer's.</summary>
    private ReceiveOutcome RefuseTooLong(Contact from, BroadcastFrame frame, EnvelopeBody message, Turn turn)
    {
        _memory.Skip(frame.Envelope.Stream, message, turn.Now);
        if (Forwarder.AcceptOrDecline(from, frame.Header, turn))
            _tree.AcknowledgeOnly(from, frame.Header, turn);

        return Refuse(count: 1, isSendersFault: message.Origin == from.Id && SignatureChecks.IsToBlame(from));
    }

    private ReceiveOutcome Refuse(int count, bool isSendersFault)
    {
        _counters.PayloadsReceived += count;
        _counters.Refused++;
        return isSendersFault ? ReceiveOutcome.Malformed : ReceiveOutcome.Refused;
    }

    private bool IsAnyTooLong(EnvelopeBody[] messages)
    {
        foreach (var message in messages)
        {
            if ((message.Chunk?.Length ?? message.Payload.Length) > _settings.MaxPayloadBytes)
                return true;
        }

        return false;
    }

    /// <summary>Hands a message to the application. A large one follows when its last chunk has arrived.</summary>
    private void Deliver(EnvelopeBody body, in HopHeader header, Turn turn)
    {
        if ((body.Chunk is null ? body : _large.Add(body, header.Plan == BroadcastPlan.Repair, turn)) is not { } whole)
            return;

        _counters.Delivered++;
        if (whole is { Type: ClaimConflict.MessageType, ClientId: null })
            OnConflict?.Invoke(whole, turn);

        turn.Output.Deliver(whole, header.Hops);
    }

    private static TimeSpan AgeIn(in HopHeader header) =>
        TimeSpan.FromSeconds((long)(header.Plan == BroadcastPlan.Repair ? header.TimeToLive : header.Age));

    /// <summary>The sender of a pack expects one acknowledgement, and one for each message could overflow the link.</summary>
    private sealed class WithoutAcks(IPeerOutput output) : IPeerOutput
    {
        public void Send(Contact to, Frame frame)
        {
            if (frame is not AckFrame)
                output.Send(to, frame);
        }

        public void Signal(PeerSignal signal) => output.Signal(signal);

        public void Deliver(EnvelopeBody body, int hops) => output.Deliver(body, hops);
    }
}

/// <summary>The result of receiving a broadcast frame.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ReceiveOutcome
{
    /// <summary>The message was new. It was delivered and forwarded.</summary>
    Delivered = 0,

    /// <summary>The message was received before, or published by this peer.</summary>
    Duplicate,

    /// <summary>The envelope is unreadable or does not match the id in the header, which is the sender's fault.</summary>
    Malformed,

    /// <summary>The message was new and came by repair. It was delivered but not forwarded.</summary>
    Repaired,

    /// <summary>
    /// The message was not delivered, because it may have been delivered before and this can no longer be checked. This is
    /// nobody's fault.
    /// </summary>
    Refused,
}
