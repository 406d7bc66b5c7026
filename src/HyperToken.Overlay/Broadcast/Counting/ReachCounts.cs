using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Tree;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Broadcast.Counting;

/// <summary>
/// Counts the receivers of acknowledged broadcasts with the echo algorithm (Chang 1982). A peer reports to the first contact that asks it,
/// its parent, once all whom it has asked itself have answered. Everybody else gets zero, so no peer counts twice, however many ask it.
/// It asks each contact that it sends the payload to, and then holds a <see cref="RollCall"/>.
/// </summary>
internal sealed class ReachCounts(MessageMemory memory, RollCall rollCall, CountRequester requester)
{
    /// <summary>The open tallies. Null while there is none, so that other broadcasts pay nothing.</summary>
    private PriorityQueue<HeldMessage, Instant>? _timers;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline
    {
        get
        {
            while (_timers is not null && _timers.TryPeek(out var held, out var dueAt))
            {
                if (held.Reach is { IsReported: false } tally && tally.DueAt == dueAt)
                    return dueAt;

                _timers.Dequeue();
            }

            _timers = null;
            return Instant.Never;
        }
    }

    /// <summary>The number of this peer's messages that were acknowledged, and only wait for their count.</summary>
    public int OwnAwaited { get; private set; }

    /// <summary>The number of counts that leaves of this peer wait for.</summary>
    public int OwedToLeaves { get; private set; }

    public RollCall RollCall => rollCall;

    /// <summary>Begins to count a message that this peer is about to send. <see cref="ReachKnown"/> follows within the limit.</summary>
    public void BeginOwn(HeldMessage held, TimeSpan limit, Instant now) =>
        Begin(held, new ReachTally(parent: null, PeerId.Bits, now + limit), now);

    /// <summary>Makes a contact that asks for the count this peer's parent, unless this peer is counted already.</summary>
    public void OnAsked(HeldMessage held, Contact from, ushort height, Turn turn)
    {
        if (held.Reach is not null)
            return;

        var tally = new ReachTally(from, height, turn.Now + memory.Keeps);
        if (from.Mode == ContactMode.Leaf)
            OwedToLeaves++;

        Begin(held, tally, turn.Now);
    }

    /// <summary>Returns the count for the acknowledgement of a request, or null if it is sent in a <see cref="DoneFrame"/>.</summary>
    public uint? AnswerFor(HeldMessage held, Contact contact, ushort height, Turn turn)
    {
        if (held.Reach is not { } tally || !tally.IsOwedTo(contact, height))
            return 0;

        Continue(held, turn);
        tally.IsParentWaiting = true;
        return tally is { IsReported: true, IsPartial: false } ? tally.Total : null;
    }

    /// <summary>Sends a finished count to the parent.</summary>
    public static void SendDone(HeldMessage held, Turn turn)
    {
        var tally = held.Reach!;
        var flag = tally.IsPartial ? DoneFrame.PartialFlag : 0;
        turn.Send(tally.Parent!, new DoneFrame(held.Id, tally.Height, tally.Total | flag));
    }

    /// <summary>Processes a frame that may answer a request for a count. Returns true if no other handler needs the frame.</summary>
    public bool TryMatch(Contact from, Frame frame, Turn turn)
    {
        if (OpenMessageOf(frame) is not { Reach: { } tally } held)
            return false;
        if (frame is HaveFrame && IsForwarding(held))
            tally.OnSubstituteHasMessage(from, turn.Now);
        if (tally.RequestTo(from) is not { } request)
            return false;

        var isNeededElsewhere = IsForwarding(held) || AwaitsSupernode(tally, turn);
        request.OnHeard(turn.Now);
        if (!TryRecordAnswer(held, request, frame, turn))
            return false;

        if (tally.TryShorten(turn.Now))
            Schedule(held, turn.Now);

        tally.IsTreeInDoubt |= request is { Height: 0, Reached: > 0 } && from.Mode != ContactMode.Leaf;
        Continue(held, turn);
        return !isNeededElsewhere;
    }

    public void OnSendFailed(Contact contact, Frame frame, Turn turn)
    {
        if (OpenMessageOf(frame) is not { Reach: { } tally } held || tally.RequestTo(contact) is not { IsOpen: true } request)
            return;

        tally.GiveUp(request);
        Continue(held, turn);
    }

    /// <summary>Takes the next step for a message, if it is counted: first the tree, then the roll call, then the report.</summary>
    public void Continue(HeldMessage held, Turn turn)
    {
        if (held.Reach is not { IsReported: false } tally || IsForwarding(held) || AwaitsSupernode(tally, turn))
            return;

        if (tally is { RollCall: RollCallStage.NotBegun, Parent: null })
            OwnAwaited++;

        if (rollCall.StageFor(tally, turn.Now) is var stage && stage > tally.RollCall)
            HoldRollCall(held, stage, turn);

        if (tally.OpenRequests == 0)
            Report(held, isCutShort: false, turn);
    }

    public void Advance(Turn turn)
    {
        while (NextDeadline <= turn.Now)
        {
            var held = _timers!.Dequeue();

            // Answers are matched by the message's id, so they are of no use once the message is evicted.
            if (held.Reach!.Deadline <= turn.Now || memory.Find(held.Id) != held)
                Report(held, isCutShort: true, turn);
            else
                RepeatDueRequests(held, turn);
        }
    }

    /// <summary>Requests wait while subtrees are open, because their answers would look like those to the tree's own offers.</summary>
    private static bool IsForwarding(HeldMessage held) => held.ForwardingState is TreeMessage { OpenSubtreeCount: > 0 };

    /// <summary>Whether this peer is a leaf, and no supernode has begun to count its message.</summary>
    private static bool AwaitsSupernode(ReachTally tally, Turn turn) => turn.Neighbours.IsLeaf && tally is { Parent: null, Sum: 0 };

    /// <summary>A payload that asks for no count is acknowledged with 1, and a request to serve a subtree with 0.</summary>
    private static bool IsCount(AckFrame ack, CountRequest request) => ack.Reached > 0
        ? request.IsDelegate || ack.Height == 0
        : request.Reached == 0 && ack.Height == request.Height;

    private static MessageId? IdIn(Frame frame) => frame switch
    {
        BroadcastFrame payload => payload.Header.Id,
        AckFrame ack => ack.Id,
        DoneFrame done => done.Id,
        OfferFrame offer => offer.Id,
        HaveFrame have => have.Id,
        WantFrame want => want.Id,
        DeclineFrame decline => decline.Id,
        _ => null,
    };

    private HeldMessage? OpenMessageOf(Frame frame) =>
        _timers is not null && IdIn(frame) is { } id && memory.Find(id) is { Reach.IsReported: false } held ? held : null;

    private void Begin(HeldMessage held, ReachTally tally, Instant now)
    {
        held.Reach = tally;
        Schedule(held, now);
    }

    /// <summary>Returns false if the frame answers something else.</summary>
    private bool TryRecordAnswer(HeldMessage held, CountRequest request, Frame frame, Turn turn)
    {
        var tally = held.Reach!;
        switch (frame)
        {
            case DoneFrame done:
                tally.Record(request, done.IsPartial ? CountState.Partial : CountState.Answered, done.Count);
                return true;
            case AckFrame { Reached: null } ack:
                tally.Record(request, CountState.Counting, reached: Math.Max(1, request.Reached));
                request.Height = ack.Height;
                request.RepeatsAt = turn.Now + CountRequest.MaxPause;
                return true;
            case AckFrame { Reached: { } reached } ack when IsCount(ack, request):
                tally.Record(request, CountState.Answered, reached);
                return true;
            case DeclineFrame:
                tally.Record(request, CountState.Answered, reached: 0);
                request.HasDeclinedPack = held.Count > 1;
                return true;
            case HaveFrame or WantFrame when request.IsOpen && !IsForwarding(held):
                requester.OnNothingOwed(held, request, hasMessage: frame is HaveFrame, turn);
                return true;
            default:
                return false;
        }
    }

    private void HoldRollCall(HeldMessage held, RollCallStage stage, Turn turn)
    {
        var tally = held.Reach!;
        tally.RollCall = stage;
        foreach (var contact in rollCall.Choose(held, stage, turn.Neighbours))
        {
            if (contact.Id != tally.Parent?.Id && tally.RequestTo(contact) is null && tally.TryExpect(contact, 0, turn.Now))
                requester.Ask(held, tally.RequestTo(contact)!, turn);
        }

        Schedule(held, turn.Now);
    }

    private void RepeatDueRequests(HeldMessage held, Turn turn)
    {
        foreach (var request in held.Reach!.Requests)
        {
            if (request.IsOpen && request.RepeatsAt <= turn.Now && !IsForwarding(held))
                requester.RepeatOrGiveUp(held, request, turn);
        }

        Schedule(held, turn.Now);
        Continue(held, turn);
    }

    private void Schedule(HeldMessage held, Instant now)
    {
        var tally = held.Reach!;
        tally.DueAt = Instant.Min(tally.Deadline, now + CountRequest.MaxPause);
        foreach (var request in tally.Requests)
        {
            if (request.IsOpen && !IsForwarding(held))
                tally.DueAt = Instant.Min(tally.DueAt, Instant.Max(now, request.RepeatsAt));
        }

        (_timers ??= new()).Enqueue(held, tally.DueAt);
    }

    private void Report(HeldMessage held, bool isCutShort, Turn turn)
    {
        var tally = held.Reach!;
        tally.Close(isCutShort);
        if (tally.Parent?.Mode == ContactMode.Leaf)
            OwedToLeaves--;

        if (tally.Parent is null)
        {
            if (tally.RollCall != RollCallStage.NotBegun)
                OwnAwaited--;

            turn.Signal(new ReachKnown(held.WholeId, Math.Min(int.MaxValue, tally.Sum), IsComplete: !tally.IsPartial));
        }
        else if (tally.IsParentWaiting)
        {
            SendDone(held, turn);
        }
    }
}
