using HyperToken.Overlay.Broadcast.Counting;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <summary>
/// Tracks the subtrees that this peer has delegated. It matches responses and time-outs to their subtree, and reports when all subtrees of
/// a message are served, that is, acknowledged by a peer that forwards the message there.
/// </summary>
internal sealed class SubtreeTracker(
    MessageMemory memory,
    Congestion congestion,
    ResponseTimeouts timeouts,
    SubtreeTimers timers,
    SubtreeSender sender,
    Delegator delegator,
    SubtreeChecks checks,
    OwnBroadcasts own,
    ReachCounts counts,
    PeerCounters counters,
    bool delaysAcks)
{
    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.Min(timers.NextDeadline, checks.NextDeadline);

    /// <summary>The number of unserved subtrees over all messages.</summary>
    public int OpenSubtrees => sender.OpenSubtreeCount;

    /// <summary>Processes the acknowledgement of a payload or of a request to serve a subtree.</summary>
    public void OnAck(Contact from, AckFrame ack, Turn turn)
    {
        timeouts.RecordLoad(from, ack.Load);
        // A request to serve is always acknowledged with a count of 0, so only such an acknowledgement can answer one.
        if (MessageOf(ack.Id)?.OpenSubtreeOf(from, ack.Height, isServe: ack.Reached == 0) is not { } task)
        {
            counters.LateAnswers++;
            return;
        }

        if (congestion.IsOwnLineBusy && task is { Phase: SubtreePhase.Sent, IsFirstTry: true })
            congestion.Uplink.OnAcknowledged(from, task.Payload, turn.Now);

        // Measure late acknowledgements too, so that time-outs grow if all responses are slow.
        if (task is { IsFirstTry: true, Phase: SubtreePhase.Sent or SubtreePhase.Offered } && task.Delegate?.Id == from.Id)
        {
            var roundTrip = turn.Now - task.SentAt;
            if (task.Payload.MayWait)
                congestion.OnAcknowledged(task.Payload, roundTrip - timeouts.ShortestOf(from, task.CanMeasureRoundTrip), turn.Now);
            if (task.CanMeasureRoundTrip)
                sender.RecordRoundTrip(from, roundTrip, turn, mayHaveWaited: delaysAcks);
        }

        // The roll call of a counted message finds the peers that a delegate has left out.
        if (task.Delegate?.Id == from.Id && task.Message.Held.Reach is null)
            checks.Schedule(task, turn);

        CloseSubtree(task, turn);
    }

    /// <summary>Handles a contact that has an offered message, or a delegate whose validator needs time.</summary>
    public void OnHave(Contact from, HaveFrame have, Turn turn)
    {
        if (checks.TryMatchHave(from, have.Id, turn.Now))
            return;

        if (have.Served == 0 && MessageOf(have.Id)?.SubtreeOf(from) is { Phase: SubtreePhase.Sent } sent && sent.WasSentTo(from))
        {
            checks.OnDisputed(sent, from, turn.Now);
            sender.AwaitVerdict(sent);
        }
        else if (MessageOf(have.Id)?.OfferedSubtreeOf(from) is not { } task)
        {
            counters.LateAnswers++;
        }
        else if (have.Served < task.Height && !task.IsRepairOffer)
        {
            sender.OnServesPart(task, from, turn);
            ReportIfClosed(task, turn);
        }
        else
        {
            CloseSubtree(task, turn);
        }
    }

    /// <summary>Handles a delegate that has become a leaf. It has the message, but another peer must serve its subtree.</summary>
    public void OnDelegateIsLeaf(Contact from, MessageId id, Turn turn)
    {
        if (MessageOf(id)?.SubtreeOf(from) is not { } task)
        {
            counters.LateAnswers++;
            return;
        }

        sender.OnUnreachable(task, from, turn);
        ReportIfClosed(task, turn);
    }

    /// <summary>Handles a contact that does not forward a message, because of its validator or a ban.</summary>
    public void OnDecline(Contact from, DeclineFrame decline, Turn turn)
    {
        if (checks.TryMatchDecline(from, decline.Id, turn.Now))
            return;

        if (MessageOf(decline.Id)?.SubtreeOf(from) is not { } task)
        {
            counters.LateAnswers++;
            return;
        }

        checks.OnDisputed(task, from, turn.Now);
        sender.OnDecline(task, from, decline.IsJunk, turn);
        ReportIfClosed(task, turn);
    }

    /// <summary>Handles a contact that needs an offered message.</summary>
    public void OnWant(Contact from, WantFrame want, Turn turn)
    {
        if (checks.TryMatchWant(from, want.Id, turn.Now) is { } lost)
        {
            // Under heavy load, the message may have been evicted meanwhile.
            if (memory.Find(want.Id) is not null)
                delegator.ServeAgain(lost, from, turn);

            return;
        }

        if (MessageOf(want.Id)?.OfferedSubtreeOf(from) is not { } task)
        {
            counters.LateAnswers++;
            return;
        }

        sender.OnWant(task, from, turn);
        ReportIfClosed(task, turn);
    }

    /// <summary>Closes the subtree of a delegate whose acknowledgement was lost, and which now reports its count.</summary>
    public void OnDone(Contact from, DoneFrame done, Turn turn)
    {
        if (MessageOf(done.Id)?.OpenSubtreeOf(from, done.Height, isServe: false) is not { } task)
        {
            counters.LateAnswers++;
            return;
        }

        CloseSubtree(task, turn);
    }

    /// <summary>Handles a frame that could not be sent because the contact is unreachable.</summary>
    public void OnSendFailed(Contact contact, Frame frame, Turn turn)
    {
        var task = frame switch
        {
            BroadcastFrame payload => MessageOf(payload.Header.Id)?.OpenSubtreeOf(contact, payload.Header.Height, isServe: false),
            OfferFrame offer => MessageOf(offer.Id)?.OpenSubtreeOf(contact, offer.Height, isServe: false),
            ServeFrame serve => MessageOf(serve.Id)?.OpenSubtreeOf(contact, PeerId.Bits - serve.Length, isServe: true),
            _ => null,
        };
        if (task is null)
            return;

        sender.OnUnreachable(task, contact, turn);
        ReportIfClosed(task, turn);
    }

    /// <summary>
    /// Sends the messages of this peer that it has only offered so far, because they are large or a contact was slow. A peer does so before
    /// it stops: nobody could request them afterwards.
    /// </summary>
    public void SendOfferedMessages(Turn turn)
    {
        for (var i = 0; i < memory.Window.Count; i++)
        {
            if (memory.Window[i].ForwardingState is TreeMessage { IsOwnUnacknowledged: true } message)
                message.Subtrees.ForEach(task => sender.SendIfOnlyOffered(task, turn));
        }
    }

    /// <summary>Does everything that is due.</summary>
    public void Advance(Turn turn)
    {
        while (timers.TryTake(turn.Now, out var task))
        {
            // Receivers may have forgotten a message this old, and would deliver it again.
            if (task.Message.Held.AgeAt(turn.Now) >= memory.Keeps)
                sender.GiveUp(task);
            else
                sender.OnTimeout(task, turn);

            if (task.IsSilent)
                own.OnProgress(task.Message, hasAnswered: false, turn.Now);
            ReportIfClosed(task, turn);
        }

        checks.Advance(turn);
    }

    /// <summary>Reports progress if the failover has just given up a subtree.</summary>
    public void ReportIfClosed(SubtreeTask task, Turn turn)
    {
        if (!task.IsOpen)
            ReportProgress(task.Message, hasAnswered: false, turn);
    }

    private TreeMessage? MessageOf(MessageId id) => memory.Find(id)?.ForwardingState as TreeMessage;

    private void CloseSubtree(SubtreeTask task, Turn turn)
    {
        sender.Close(task);
        ReportProgress(task.Message, hasAnswered: true, turn);
    }

    private void ReportProgress(TreeMessage message, bool hasAnswered, Turn turn)
    {
        own.OnProgress(message, hasAnswered, turn.Now);
        if (message.OpenSubtreeCount > 0)
            return;

        own.OnAllServed(message, turn);
        message.Held.ForwardingState = null;
        counts.Continue(message.Held, turn);
    }
}
