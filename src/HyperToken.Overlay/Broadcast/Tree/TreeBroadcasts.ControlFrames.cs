using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Tree;

/// <content>The frames by which peers agree on who serves a subtree.</content>
internal sealed partial class TreeBroadcasts
{
    /// <summary>Answers an offer.</summary>
    public void OnOffer(Contact from, OfferFrame offer, Turn turn)
    {
        // Without the second condition, a delegate that forwards only the last message of each pack would pass every check.
        if (_memory.Find(offer.Id) is not { } held || _memory.LacksRestOfPack(held))
        {
            turn.Send(from, new WantFrame(offer.Id));
            return;
        }

        // A repeated offer from a parent that waits for the count: either the count or the request to keep waiting was lost.
        if (ReachTally.Find(held, from, offer.Height) is not { } message)
            turn.Send(from, new HaveFrame(offer.Id, held.Served));
        else if (ReachTally.ReportedCount(message) is { } sum)
            turn.Send(from, new DoneFrame(offer.Id, offer.Height, sum));
        else
            Acknowledge(from, offer.Id, offer.Height, reached: null, turn);
    }

    /// <summary>Processes the acknowledgement of a payload or of a request to serve a subtree.</summary>
    public void OnAck(Contact from, AckFrame ack, Turn turn)
    {
        _timeouts.Loaded(from, ack.Load);
        if (MessageOf(ack.Id)?.OpenSubtreeOf(from, ack.Height, isServe: ack.Reached == 0) is not { } task)
        {
            _counters.LateAnswers++;
            return;
        }

        // Measure late acknowledgements too, so that time-outs grow if all answers are slow.
        if (task is { IsFirstTry: true, IsTimed: true, Phase: SubtreePhase.Sent or SubtreePhase.Offered } && task.Delegate?.Id == from.Id)
            _failover.Measured(from, turn.Now - task.SentAt, turn, mayHaveWaited: DelaysAcks);

        if (task.Message.Header.WantsReach && ack.Reached is null)
        {
            task.Delegate = from;
            _failover.Await(task, turn);
            Own.Progressed(task.Message, hasAnswered: true, turn.Now);
        }
        else
        {
            task.Reached = ack.Reached ?? 0;
            if (task.Delegate?.Id == from.Id && task.Message.Reach is null)
                _checks.Plan(task, turn);

            CloseSubtree(task, turn);
        }
    }

    /// <summary>Handles a contact that already has an offered message.</summary>
    public void OnHave(Contact from, HaveFrame have, Turn turn)
    {
        if (_checks.TryPass(from, have.Id, turn.Now))
            return;

        if (MessageOf(have.Id)?.OfferedSubtreeOf(from) is not { } task)
        {
            _counters.LateAnswers++;
        }
        else if (have.Served < task.Height && !task.IsAftercare)
        {
            _failover.HasLess(task, from, turn);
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
            _counters.LateAnswers++;
            return;
        }

        _failover.Unreachable(task, from, turn);
        ReportIfClosed(task, turn);
    }

    /// <summary>Handles a contact that needs an offered message.</summary>
    public void OnWant(Contact from, WantFrame want, Turn turn)
    {
        if (_checks.TryFail(from, want.Id, turn.Now) is { } lost)
        {
            // In a flood the message may have left the memory since.
            if (_memory.Find(want.Id) is not null)
                _delegator.ServeAgain(lost, from, turn);

            return;
        }

        if (MessageOf(want.Id)?.OfferedSubtreeOf(from) is not { } task)
        {
            _counters.LateAnswers++;
            return;
        }

        _failover.Wants(task, from, turn);
        ReportIfClosed(task, turn);
    }

    /// <summary>
    /// Serves a subtree for another peer that found nobody there. It only makes offers, because most of the subtree may be served
    /// already.
    /// </summary>
    public void OnServe(Contact from, ServeFrame serve, Turn turn)
    {
        if (_memory.Find(serve.Id) is not { } held)
        {
            _counters.LateAnswers++;
            return;
        }

        var subtree = new Subtree(serve.Point, serve.Length);
        var header = (held.Work as TreeMessage)?.Header ?? new HopHeader(serve.Id, BroadcastPlan.Tree, MaxHops / 2, held.Hops).Next();
        header = header with { Scope = held.Scope };
        Acknowledge(from, serve.Id, subtree.Height, reached: 0, turn);
        if (subtree.Contains(turn.Neighbours.Table.Self))
            _delegator.ServeDifference(held, header, subtree.Height, turn);
        else if (_delegator.ServeElsewhere(held, header, subtree, turn) is { } task)
            ReportIfClosed(task, turn);
    }

    /// <summary>Acknowledged broadcast: processes a delegate's report that its subtree is served.</summary>
    public void OnDone(Contact from, DoneFrame done, Turn turn)
    {
        if (MessageOf(done.Id)?.OpenSubtreeOf(from, done.Height, isServe: false) is not { } task)
        {
            _counters.LateAnswers++;
            return;
        }

        task.Reached = done.Reached;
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

        _failover.Unreachable(task, contact, turn);
        ReportIfClosed(task, turn);
    }
}
