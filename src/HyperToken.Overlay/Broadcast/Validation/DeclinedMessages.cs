using HyperToken.Overlay.Broadcast.Chunks;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;

namespace HyperToken.Overlay.Broadcast.Validation;

/// <summary>Disposes of the envelopes that do not pass, so that neither other peers nor other messages suffer for them.</summary>
internal sealed class DeclinedMessages(
    MessageMemory memory, Forwarder forwarder, Declines declines, Offenders offenders, PartialMessages partial, WithheldChunks withheld,
    PeerCounters counters)
{
    /// <summary>Releases everybody who waits for this peer to pass an envelope on. It does so once for each task.</summary>
    public void Decline(ValidationTask task, Turn turn)
    {
        if (task.IsDeclined)
            return;

        // A message of a pack may have arrived singly meanwhile, and its placeholder must not displace it.
        var stream = task.Arrival.Envelope.Stream;
        var missing = Array.FindAll(
            task.Messages, message => task.IsLarge || (message.Chunk is null && !memory.HasReceived(stream, message.Sequence)));
        if (task.Messages[0].Chunk is not null && task.SharedFate != Fate.Refetch)
            DropMessageOfChunk(task, turn);
        else if (missing is not [])
            turn.Signal(new BroadcastsDeclined(missing, task.Outcomes[0]!.Value, task.Arrival.Header.Height));

        if (!task.IsLarge)
            Declines.AnswerSenders(task, turn);

        // Nobody can take a supernode's place for its leaves, so they judge for themselves what it has not found to be junk.
        if (!task.IsLarge && !task.LacksOnlyJunk)
            forwarder.SendToPrimaryLeaves(task.Arrival, turn);

        task.MarkDeclined();
    }

    /// <summary>Drops an envelope for good. Repair neither fetches its messages again nor reports them as missed.</summary>
    public void Drop(ValidationTask task, Turn turn)
    {
        List<EnvelopeBody>? rejected = null;
        for (var i = 0; i < task.Messages.Length; i++)
        {
            // A message that is too old to be recognized may be a replay, for which its author is not to blame.
            var isNew = task.IsLarge || memory.MarkReceived(task.Arrival.Envelope.Stream, task.Messages[i], turn.Now) == MemoryVerdict.New;
            if (isNew && task.Outcomes[i] == ValidationOutcome.Rejected)
                (rejected ??= []).Add(task.Messages[i]);
        }

        if (rejected is not null)
            offenders.Blame(rejected, task.Reason, task.Arrival, turn);
        if (task.IsLarge)
            return;

        counters.PayloadsReceived += task.Messages.Length;
        declines.OnDropped(task.Arrival.Envelope, task.LacksOnlyJunk);

        // Named subscriptions to the origin's topics would otherwise find a gap in the log.
        memory.NewForLog?.Add(task.Arrival.ToHeld(turn.Now));
    }

    /// <summary>Drops an envelope on which the validator has never given a verdict, and reports its messages as missed.</summary>
    public void GiveUp(ValidationTask task, Turn turn)
    {
        var messages = task.Messages;
        Drop(task, turn);
        counters.Missed += messages.Length;
        turn.Signal(new BroadcastsLost(messages[0].Origin, messages[0].Sequence, messages[^1].Sequence, messages.Length));
    }

    /// <summary>Forgets an envelope, so that repair fetches it again. It cannot do so for a large message, whose chunks are here.</summary>
    public void LeaveToRepair(ValidationTask task, Turn turn)
    {
        if (task.IsLarge)
        {
            GiveUp(task, turn);
            return;
        }

        counters.PayloadsReceived += task.Messages.Length;
        memory.PendingFetches.WaivePenalty(task.Arrival.Envelope.Stream, task.Arrival.Envelope.Range);
    }

    /// <summary>The first chunk that is dropped drops its large message, which must not be reported as missed.</summary>
    private void DropMessageOfChunk(ValidationTask chunk, Turn turn)
    {
        var whole = Chunk.WholeOf(chunk.Messages[0], payload: default);
        if (memory.TryRecordReassembled(whole, turn.Now) != MemoryVerdict.New)
            return;

        turn.Signal(new BroadcastsDeclined([whole], chunk.Outcomes[0]!.Value, chunk.Arrival.Header.Height));
        partial.Discard(whole.Id, turn);
        withheld.Settle(chunk.Messages[0], chunk.SharedFate == Fate.Junk, turn);
    }
}
