using System.Runtime.CompilerServices;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Validation;

/// <summary>
/// Holds the application's broadcasts back until its validator has accepted them (docs/explanation/validation.md), and drops those of
/// <see cref="Offenders"/>. A peer has no filter until it has a validator or a ban.
/// </summary>
/// <param name="settings">The limits.</param>
/// <param name="maxBytes">The maximum length of the waiting envelopes together, and again that of the waiting large messages.</param>
/// <param name="memory">The messages that this peer has.</param>
/// <param name="offenders">The authors that are banned or muted.</param>
/// <param name="declines">Answers the senders of messages that do not pass.</param>
/// <param name="declined">Disposes of these messages.</param>
/// <param name="withheld">Keeps the chunks of large messages from leaves until their verdict.</param>
/// <param name="pass">Delivers and forwards a task whose messages were all accepted.</param>
/// <param name="counters">The counters to update.</param>
internal sealed class BroadcastFilter(
    ValidationSettings settings,
    long maxBytes,
    MessageMemory memory,
    Offenders offenders,
    Declines declines,
    DeclinedMessages declined,
    WithheldChunks withheld,
    Action<ValidationTask, Turn> pass,
    PeerCounters counters)
    : IPeerFeature
{
    /// <summary>The maximum number of further senders that await the verdict on one envelope. Others are declined.</summary>
    private const int MaxDuplicates = 8;

    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);

    /// <summary>A sender's time-out allows for a validator that is faster than this.</summary>
    private static readonly TimeSpan SlowVerdict = TimeSpan.FromMilliseconds(20);

    /// <summary>Repair cannot bring a large message again, so a flood of small ones must not take its place.</summary>
    private readonly ValidationQueue _large = new(settings.MaxWaiting, maxBytes);

    /// <summary>The longest that recent verdicts have taken, or zero if the last one has not come at all.</summary>
    private TimeSpan _verdictTime;

    /// <summary>Whether the host answers <see cref="ValidationWanted"/>. Otherwise only bans apply.</summary>
    public bool HasValidator { get; set; }

    /// <summary>The envelopes that are held back. Large messages are not among them: their chunks have passed.</summary>
    public ValidationQueue Queue { get; } = new(settings.MaxWaiting, maxBytes);

    /// <summary>The number of messages that are held back.</summary>
    public int Count => Queue.Count + _large.Count;

    public Instant NextDeadline => Instant.EarliestOf(Queue.NextDeadline, _large.NextDeadline, withheld.NextDeadline);

    /// <inheritdoc cref="SharedCount.ShareWith"/>
    public void ShareLimits(StrongBox<long>? small, StrongBox<long>? large)
    {
        Queue.ShareLimit(small);
        _large.ShareLimit(large);
    }

    /// <summary>Whether a message is neither delivered nor missing, because it is held back or was dropped.</summary>
    public bool Knows(in MessageId id) => Queue.Find(id) is not null || declines.FindDropped(id) is not null;

    /// <summary>Handles a further copy of an envelope that the filter <see cref="Knows"/>. Returns false for any other.</summary>
    public bool TryTakeDuplicate(Contact from, BroadcastFrame frame, Turn turn)
    {
        var task = Queue.Find(frame.Header.Id);
        var dropped = task is null ? declines.FindDropped(frame.Header.Id) : null;

        // A pack has the id of its last message, which may have arrived separately before.
        if ((task?.Messages.Length ?? dropped?.Count) is not { } count || (count == 1 && frame.Envelope.IsPack))
            return false;

        if (task is { IsDeclined: false } && (task.Duplicates ??= []).Count < MaxDuplicates)
        {
            task.Duplicates.Add((from, frame.Header));
            return true;
        }

        counters.PayloadsReceived += count;
        counters.Duplicates += count;
        Declines.AnswerPayload(from, frame.Header, dropped?.IsJunk == true, turn);
        return true;
    }

    /// <summary>Answers an offer of a message that the filter <see cref="Knows"/>. Returns false if the usual answer applies.</summary>
    /// <param name="from">The contact that offers the message, or asks this peer to serve a subtree.</param>
    /// <param name="id">The message's id.</param>
    /// <param name="isRollCall">Whether the contact counts the receivers. It keeps asking a peer that seems to lack the message.</param>
    /// <param name="turn">The current turn.</param>
    public bool TryAnswerOffer(Contact from, MessageId id, bool isRollCall, Turn turn)
    {
        var task = Queue.Find(id);
        if (!Knows(id) || (task is { IsDeclined: false } && isRollCall))
            return false;

        // While the verdict is awaited, this peer has the message and serves nobody yet.
        if (task is { IsDeclined: false })
            turn.Send(from, new HaveFrame(id, Served: 0));
        else
            Declines.AnswerOffer(from, id, task is null && declines.FindDropped(id)!.Value.IsJunk, turn);

        return true;
    }

    /// <summary>Takes an envelope over, unless it may pass at once.</summary>
    public bool TryHoldBack(in Arrival arrival, Turn turn) =>
        !memory.HasReceived(arrival.Envelope.Stream, arrival.Messages[0].Sequence) && TryHoldBack(arrival, arrival.Messages, turn);

    /// <inheritdoc cref="WithheldChunks.OnChunk"/>
    public void OnChunk(HeldMessage held, EnvelopeBody chunk, Instant now)
    {
        if (IsJudged(chunk))
            withheld.OnChunk(held, chunk, now);
    }

    /// <summary>Takes a large message over that its last chunk has just completed, unless it may be delivered at once.</summary>
    public bool TryHoldBackLarge(EnvelopeBody whole, in Arrival lastChunk, Turn turn)
    {
        if (IsJudged(whole))
            withheld.OnComplete(lastChunk.Messages[0]);

        return TryHoldBack(lastChunk, [whole], turn);
    }

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        if (signal is not Validated { Request: { Subject: ValidationTask task } request, Verdicts: var verdicts }
            || QueueOf(task).Find(task.Id) != task)
            return;

        // A late answer counts, but one without a verdict must not end a later attempt.
        if (!ReferenceEquals(task.Request, request) && !verdicts.Any(verdict => verdict?.IsFinal == true))
            return;

        if (turn.Now < request.Deadline)
            _verdictTime = Durations.Longer(settings.Timeout - (request.Deadline - turn.Now), _verdictTime * 7 / 8);

        for (var i = 0; i < verdicts.Length; i++)
        {
            if (verdicts[i] is { } verdict)
                Record(task, request.Messages[i], verdict, turn);
        }

        EndAttempt(task, ValidationOutcome.TimedOut, turn);
    }

    public void Advance(Turn turn)
    {
        while (Queue.TryFindDue(turn.Now, out var task) || _large.TryFindDue(turn.Now, out task))
        {
            if (task.Request is null)
                AskAgain(task, turn);
            else
                EndAttempt(task, ValidationOutcome.TimedOut, turn);
        }

        withheld.Advance(turn);
    }

    private bool IsJudged(EnvelopeBody message) => HasValidator && InternalMessageTypes.IsForApplication(message.Type, message.ClientId);

    private ValidationQueue QueueOf(ValidationTask task) => task.IsLarge ? _large : Queue;

    private bool TryHoldBack(in Arrival arrival, EnvelopeBody[] messages, Turn turn)
    {
        if (!HasValidator && !turn.Neighbours.Bans.Contains(messages[0].Origin, turn.Now))
            return false;

        var outcomes = new ValidationOutcome?[messages.Length];
        for (var i = 0; i < messages.Length; i++)
            outcomes[i] = OutcomeWithoutValidator(messages[i], turn);

        var task = new ValidationTask(arrival, messages, outcomes);
        if (task.SharedFate == Fate.Pass)
            return false;

        if (Array.IndexOf(outcomes, null) >= 0 && TryMakeRoom(task, turn))
        {
            memory.CompleteRequests(arrival.Envelope.Stream, arrival.Messages, turn.Now);
            Ask(task, turn);
            if (_verdictTime > SlowVerdict && !task.IsLarge)
                Declines.AskForPatience(arrival, turn);
        }
        else
        {
            EndAttempt(task, ValidationOutcome.Overflow, turn);
        }

        return true;
    }

    /// <summary>Returns null if the validator has to judge the message. It never sees chunks, nor the overlay's own messages.</summary>
    private ValidationOutcome? OutcomeWithoutValidator(EnvelopeBody message, Turn turn)
    {
        if (!InternalMessageTypes.IsForApplication(message.Type, message.ClientId))
            return ValidationOutcome.Accepted;
        if (offenders.RefusalOf(message, turn) is not { } refusal)
            return HasValidator && message.Chunk is null ? null : ValidationOutcome.Accepted;

        counters.CountValidation(refusal);
        return refusal;
    }

    private bool TryMakeRoom(ValidationTask task, Turn turn)
    {
        var queue = QueueOf(task);
        while (!queue.HasRoomFor(task) && queue.TryFindLeastPromising(out var evicted))
        {
            queue.Remove(evicted);
            counters.CountValidation(ValidationOutcome.Overflow, evicted.Messages.Length);
            declined.LeaveToRepair(evicted, turn);
        }

        return queue.HasRoomFor(task);
    }

    private void AskAgain(ValidationTask task, Turn turn)
    {
        Array.Clear(task.Outcomes);
        Ask(task, turn);
    }

    private void Ask(ValidationTask task, Turn turn)
    {
        var open = Array.TrueForAll(task.Outcomes, outcome => outcome is null)
            ? task.Messages
            : [.. task.Messages.Where((_, index) => task.Outcomes[index] is null)];
        task.Attempts++;
        task.Request = new ValidationWanted(task, open, turn.Now + settings.Timeout);
        QueueOf(task).Schedule(task, task.Request.Deadline);
        turn.Signal(task.Request);
    }

    private void Record(ValidationTask task, EnvelopeBody message, MessageVerdict verdict, Turn turn)
    {
        // The ban may have begun while the validator was at work.
        var outcome = turn.Neighbours.Bans.Covers(message, turn.Now) ? ValidationOutcome.Banned : verdict.Outcome;
        task.Record(message, outcome, verdict);
        counters.CountValidation(outcome);
    }

    /// <summary>Gives the messages that have no outcome yet the one for the rest, and acts on all.</summary>
    private void EndAttempt(ValidationTask task, ValidationOutcome ofTheRest, Turn turn)
    {
        for (var i = 0; i < task.Outcomes.Length; i++)
        {
            if (task.Outcomes[i] is not null)
                continue;

            task.Outcomes[i] = ofTheRest;
            counters.CountValidation(ofTheRest);
            if (ofTheRest == ValidationOutcome.TimedOut)
                _verdictTime = TimeSpan.Zero;
        }

        QueueOf(task).Remove(task);
        task.Request = null;
        Settle(task, turn);
    }

    private void Settle(ValidationTask task, Turn turn)
    {
        if (task.IsLarge)
            withheld.Settle(task.Arrival.Messages[0], task.SharedFate == Fate.Junk, turn);

        switch (task.SharedFate)
        {
            case Fate.Pass:
                pass(task, turn);
                break;

            // The messages that pass go on one by one, each with the origin's signature.
            case null:
                Declines.AnswerSenders(task, turn);
                foreach (var single in task.Unpack())
                    Settle(single, turn);
                break;
            case Fate.Junk or Fate.Unwanted:
                declined.Decline(task, turn);
                declined.Drop(task, turn);
                break;
            case Fate.Refetch:
                declined.Decline(task, turn);
                declined.LeaveToRepair(task, turn);
                break;
            case Fate.Retry:
                declined.Decline(task, turn);
                Postpone(task, turn);
                break;
        }
    }

    /// <summary>Schedules another attempt, after a pause that doubles, for as long as other peers keep the message too.</summary>
    private void Postpone(ValidationTask task, Turn turn)
    {
        var pause = Durations.Shorter(FirstPause * (1 << Math.Min(task.Attempts - 1, 16)), memory.Keeps / 8);
        if (task.Arrival.AgeAt(turn.Now) + pause < memory.Keeps)
            QueueOf(task).Schedule(task, turn.Now + pause);
        else
            declined.GiveUp(task, turn);
    }
}
