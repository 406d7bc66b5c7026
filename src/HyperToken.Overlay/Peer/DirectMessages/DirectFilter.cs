using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Holds the application's direct messages back until its validator has accepted them (docs/explanation/validation.md). The sender waits
/// for the outcome and still has the message, so one that gets no verdict is dropped and reported, and not tried again as a broadcast is.
/// </summary>
internal sealed class DirectFilter(BroadcastSettings settings, SeenCache delivered, PeerCounters counters) : IPeerFeature
{
    /// <summary>The maximum number of frames that await the outcome of one message. The senders of further copies time out.</summary>
    private const int MaxCopies = 8;

    private readonly WaitingMessages _held = new(settings.Validation.MaxWaiting, settings.Repair.MaxBytes);

    // The sender has been told that these were not delivered, so a copy that is still under way must fare the same.
    private readonly SeenCache _rejected = new(settings.SeenWindow, settings.SeenCapacity);
    private readonly SeenCache _undecided = new(settings.SeenWindow, settings.SeenCapacity);

    /// <summary>The number of messages that are held back.</summary>
    public int Count => _held.Count;

    public Instant NextDeadline => _held.Oldest?.Deadline ?? Instant.Never;

    public bool Holds(in MessageId id) => _held.Find(id) is not null;

    /// <summary>Handles a frame of a message that is held back or was dropped. Returns false for any other message.</summary>
    /// <param name="id">The id of the whole message.</param>
    /// <param name="frame">The frame that awaits the outcome, and the contact that it came from.</param>
    /// <param name="turn">The current turn.</param>
    public bool TryTakeCopy(in MessageId id, (Contact From, MessageId Id) frame, Turn turn)
    {
        if (_held.Find(id) is { } held)
        {
            if (held.Frames.Count < MaxCopies)
                held.Frames.Add(frame);

            return true;
        }

        var isRejected = _rejected.Contains(id, turn.Now);
        if (!isRejected && !_undecided.Contains(id, turn.Now))
            return false;

        RouteResults.Send(frame.From, frame.Id, isRejected ? SendOutcome.Rejected : SendOutcome.Undecided, turn);
        return true;
    }

    /// <summary>
    /// Takes a whole message over, and later answers its frame. Returns false for the overlay's own messages, and for a
    /// response, which only the call that has asked for it will get. A request in a channel is left to that channel's validator.
    /// </summary>
    public bool TryHoldBack(EnvelopeBody body, int hops, (Contact From, MessageId Id) frame, Turn turn)
    {
        var isJudged = body.Request is { } header
            ? header is { Part: RequestPart.Request, Channel: null }
            : InternalMessageTypes.IsForApplication(body.Type, body.ClientId);
        if (!isJudged)
            return false;
        if (TryTakeCopy(body.Id, frame, turn))
            return true;

        var message = new WaitingMessage(body, hops, turn.Now + settings.Validation.Timeout) { Frames = { frame } };
        if (_held.TryAdd(message))
        {
            turn.Signal(new ValidationWanted(message, [body], message.Deadline));
        }
        else
        {
            message.Outcome = ValidationOutcome.Overflow;
            Settle(message, turn);
        }

        return true;
    }

    public void OnSignal(PeerSignal signal, Turn turn)
    {
        // An answer may come after its time-out, or belong to a run of the peer that has crashed.
        if (signal is Validated { Request.Subject: WaitingMessage { Outcome: null } message, Verdicts: [var verdict] }
            && _held.Find(message.Body.Id) == message)
            Decide(message, verdict?.Outcome ?? ValidationOutcome.TimedOut, turn);
    }

    public void Advance(Turn turn)
    {
        while (_held.Oldest is { } oldest && oldest.Deadline <= turn.Now)
            Decide(oldest, ValidationOutcome.TimedOut, turn);
    }

    private void Decide(WaitingMessage message, ValidationOutcome outcome, Turn turn)
    {
        message.Outcome = outcome;
        while (_held.TakeDecided(message.Body.Origin) is { } next)
            Settle(next, turn);
    }

    private void Settle(WaitingMessage message, Turn turn)
    {
        // The ban may have begun while the validator was at work.
        var cause = turn.Neighbours.Bans.CoversDirect(message.Body, turn.Now) ? ValidationOutcome.Banned : message.Outcome!.Value;
        var (outcome, ids) = cause switch
        {
            ValidationOutcome.Accepted => (SendOutcome.Delivered, delivered),
            ValidationOutcome.Rejected or ValidationOutcome.Dropped or ValidationOutcome.Banned => (SendOutcome.Rejected, _rejected),
            _ => (SendOutcome.Undecided, _undecided),
        };
        counters.CountValidation(cause);
        ids.Add(message.Body.Id, turn.Now);
        if (outcome == SendOutcome.Delivered)
        {
            counters.Delivered++;
            DirectDelivery.Deliver(message.Body, message.Hops, turn);
        }
        else if (outcome == SendOutcome.Undecided)
        {
            turn.Signal(new DirectMessageUndecided(cause));
        }

        foreach (var (from, id) in message.Frames)
            RouteResults.Send(from, id, outcome, turn);
    }
}
