using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Signatures;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Records;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Delivers a message to one peer. The message goes straight to the target if it is known, otherwise to the closest known contact, which
/// does the same. Each hop is strictly closer to the target than the one before, so a message never loops. The outcome travels back along
/// the same path. If a hop cannot be reached, the next closest contact takes its place. If the target is a leaf or behind a firewall, the
/// <see cref="Peer.LeafRouter"/> of the closest peer finds the last hop. If that fails or takes long, the first server on the path tries
/// too, and later a sending leaf tries another supernode. If nobody knows the target, the sender tries once more later, because the target
/// may just be joining. Messages wait their turn for each contact in the <see cref="HopWindows"/>, and <see cref="DirectPrivacy"/> decides
/// what that contact may see.
/// </summary>
internal sealed class DirectRouter : IPeerFeature
{
    private readonly PeerId _self;
    private readonly PeerSettings _settings;
    private readonly SeenCache _seen;
    private readonly PeerCounters _counters;
    private Instant _longMessageConfirmedAt;

    // Allocated on first use: most simulated peers never route a message.
    private PendingRoutes? _routes;
    private HopWindows? _windows;
    private DirectReceiver? _receiver;
    private LeafRouter? _leafRouter;
    private DirectPrivacy? _privacy;

    /// <summary>Creates a router. It shares the memory of message ids with the rest of the peer.</summary>
    public DirectRouter(PeerId self, PeerSettings settings, SeenCache seen, PeerCounters counters)
    {
        _self = self;
        _settings = settings;
        _seen = seen;
        _counters = counters;
    }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.Min(
        _routes is null ? Instant.Never : Instant.Min(_routes.NextDeadline, Windows.NextDeadline),
        _receiver?.NextDeadline ?? Instant.Never);

    /// <summary>The number of messages in flight through this peer.</summary>
    public int Count => _routes?.Count ?? 0;

    /// <summary>Finds leaves. A router without it routes only by id.</summary>
    internal RecordExchange? Records { private get; init; }

    internal LeafRouter? LeafRouter
    {
        get => _leafRouter ??= Records is null ? null : new LeafRouter(_self, Records.Locator);
        set => _leafRouter = value;
    }

    /// <summary>
    /// Handles the outcome of a chunk of this peer. The router has forgotten the chunk by then, so the handler may send more.
    /// </summary>
    internal Action<MessageId, SendOutcome, Turn>? OnChunkCompleted { get; set; }

    /// <summary>Signs this peer's messages, or null if it does not sign.</summary>
    internal MessageSigner? Signer { get; init; }

    /// <summary>Verifies the signatures of other peers' messages. Null if messages are not signed.</summary>
    internal SignatureChecks? Signatures { get; init; }

    /// <summary>Null if the peer has no key. Its messages then stay within its process.</summary>
    internal KeyPair? Keys { private get; init; }

    /// <summary>Numbers the messages about keys.</summary>
    internal MessageFactory? Messages { private get; init; }

    /// <summary>Null unless the application has a validator.</summary>
    internal DirectFilter? Filter { get; set; }

    /// <inheritdoc cref="PendingRoutes.DeadlineCount"/>
    internal int DeadlineCount => _routes?.DeadlineCount ?? 0;

    /// <inheritdoc cref="HopWindows.OwnWaiting"/>
    internal int OwnWaiting => _windows?.OwnWaiting ?? 0;

    private HopWindows Windows => _windows ??= new HopWindows(_settings);

    private DirectReceiver Receiver => _receiver ??= new DirectReceiver(_self, _settings, _seen, Signatures, Privacy, _counters);

    private DirectPrivacy? Privacy => _privacy ??=
        (Keys is null ? _settings.ModelOfKeys?.Invoke(_self) : new KeyAgreement(Keys)) is { } agreement
            ? new DirectPrivacy(this, new PairKeys(agreement), _settings)
            : null;

    private int OwnCount => _routes?.OwnCount ?? 0;

    private bool IsFull => Count - OwnWaiting - (_privacy?.Waiting ?? 0) >= _settings.MaxRoutes;

    private IPeerFeature Feature => this;

    private HopChoice Hops => new(_self, _settings.RouteTimeout, LeafRouter, _privacy);

    /// <summary>Sends a message from this peer. A <see cref="SendCompleted"/> signal reports the outcome.</summary>
    public void Send(EnvelopeBody body, PeerNeighbours neighbours, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(body);
        Send(body, new Turn(neighbours, now, output));
    }

    /// <summary>Delivers a message or passes it on. Returns false if it does not match its header, which is the sender's fault.</summary>
    public bool Receive(Contact from, RouteFrame frame, PeerNeighbours neighbours, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(frame);
        return OnMessage(from, frame, new Turn(neighbours, now, output));
    }

    /// <summary>Processes an outcome on its way back.</summary>
    public void Receive(Contact from, RouteResultFrame frame, PeerNeighbours neighbours, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(frame);
        OnResult(from, frame, new Turn(neighbours, now, output));
    }

    /// <summary>Tries the next contact because the last one could not be reached.</summary>
    public void Failed(Contact contact, RouteFrame frame, PeerNeighbours neighbours, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(frame);
        Feature.OnSendFailed(contact, frame, new Turn(neighbours, now, output));
    }

    /// <summary>Does everything that is due.</summary>
    public void Advance(PeerNeighbours neighbours, Instant now, IPeerOutput output) =>
        Feature.Advance(new Turn(neighbours, now, output));

    /// <summary>Sends a message from this peer. A <see cref="SendCompleted"/> signal reports the outcome.</summary>
    internal void Send(EnvelopeBody body, Turn turn)
    {
        var id = body.Id;
        _seen.Add(id, turn.Now);
        if (body.Target is not { } target || target == _self)
            Complete(body, SendOutcome.NoRoute, turn);
        else if (IsFull)
            Complete(body, SendOutcome.Busy, turn);
        else if (DirectPrivacy.Covers(body) && Privacy is not null)
            Open(new Route(FrameOf(id, target, Envelope.Seal(body)), from: null, turn.Now) { PrivateMessage = body }, turn);
        else
            Open(new Route(FrameOf(id, target, Sign(body, mayWait: OwnCount > 0, turn)), from: null, turn.Now), turn);
    }

    /// <summary>
    /// Sends this peer's public key. The messages that wait for keys bound the questions, but nothing bounds the responses.
    /// </summary>
    internal void SendKey(in PeerId target, string type, ReadOnlyMemory<byte> point, Turn turn)
    {
        if (type == PairKeys.KeyType && IsFull)
        {
            _counters.RoutesRefused++;
            return;
        }

        var body = Messages!.ComposeInternal(type, point, target, turn.Now);
        Open(new Route(FrameOf(body.Id, target, Sign(body, mayWait: false, turn)), from: null, turn.Now) { IsKeyMessage = true }, turn);
    }

    /// <summary>Returns a frame with one form of a private message that is already open.</summary>
    internal RouteFrame SignedFrameOf(Route route, EnvelopeBody form, Turn turn) =>
        FrameOf(route.Frame.Id, route.Frame.Target, Sign(form, mayWait: OwnCount > 1, turn));

    /// <summary>Continues with messages that have waited for their key.</summary>
    internal void Resume(Route[] routes, Turn turn)
    {
        foreach (var route in routes)
        {
            Prolong(route, turn.Now);
            TryNext(route, turn);
        }

        if (routes.Length > 0)
            Signer?.SignAll(turn.Now, turn.Output);
    }

    /// <summary>Lets the time-out of a message begin anew.</summary>
    internal void Prolong(Route route, Instant now) => _routes!.SetDeadline(route, now + _settings.RouteTimeout);

    /// <summary>Ends a message that cannot be sealed. One that is on its way over a link to its target may still arrive.</summary>
    internal void GiveUp(Route route, SendOutcome outcome, Turn turn) =>
        Close(route, route.Unanswered.Count > 0 ? SendOutcome.TimedOut : outcome, turn);

    bool IPeerFeature.OnFrame(Contact from, Frame frame, Turn turn)
    {
        if (frame is RouteFrame message)
            return OnMessage(from, message, turn);

        OnResult(from, (RouteResultFrame)frame, turn);
        return true;
    }

    /// <summary>Processes a message that arrived over a link: delivers it here, or passes it on.</summary>
    /// <returns>False if the message does not match its header, which is the sender's fault.</returns>
    private bool OnMessage(Contact from, RouteFrame frame, Turn turn)
    {
        if (frame.Target == _self)
            return Receiver.Receive(from, frame, Filter, turn);

        var leadsNowhere = Find(frame.Id) is not null || frame.TimeToLive == 0;
        if (leadsNowhere || IsFull)
        {
            _counters.RoutesRefused++;
            RouteResults.Send(from, frame.Id, leadsNowhere ? SendOutcome.NoRoute : SendOutcome.Busy, turn);
            return true;
        }

        // The next peer would blame this one for a faulty message.
        if (Signatures is not null && Receiver.Check(from, frame, out _) is not SignatureVerdict.Accepted and var verdict)
            return Receiver.Refuse(from, frame, verdict, turn.Output);

        _counters.RoutesRelayed++;
        Open(new Route(frame with { TimeToLive = (byte)(frame.TimeToLive - 1) }, from, turn.Now), turn);
        return true;
    }

    /// <summary>Processes an outcome on its way back. Each contact that the message was sent to may report one.</summary>
    private void OnResult(Contact from, RouteResultFrame frame, Turn turn)
    {
        _windows?.OnHeard(from.Id, turn.Now);
        if (Find(frame.Id) is { } route && route.Unanswered.Remove(from.Id))
            OnOutcome(route, from, frame.Outcome, turn);
        else
            _counters.UnmatchedReplies++;

        SendWaiting(turn);

        // Messages wait to be signed as a batch only while others are in flight. Sign now if all of this peer's messages are waiting.
        if (OwnCount <= Signer?.Waiting)
            Signer.SignAll(turn.Now, turn.Output);
    }

    private void OnOutcome(Route route, Contact from, RouteOutcome outcome, Turn turn)
    {
        Windows.Leave(route, from.Id, measuredAt: outcome == RouteOutcome.Delivered ? turn.Now : null);
        if (outcome == RouteOutcome.Delivered)
        {
            if (route.IsLong)
                _longMessageConfirmedAt = turn.Now;

            Close(route, SendOutcome.Delivered, turn);
        }
        else if (outcome == RouteOutcome.TooLong)
        {
            if (route.From is null)
                turn.Signal(new RefusedAsTooLong(route.Frame.Target));

            Close(route, SendOutcome.TooLong, turn);
        }
        else if (outcome is RouteOutcome.Rejected or RouteOutcome.Undecided)
        {
            Close(route, outcome == RouteOutcome.Rejected ? SendOutcome.Rejected : SendOutcome.Undecided, turn);
        }
        else if (from.Id == route.Frame.Target && route.Unanswered.Count == 0)
        {
            // The target has refused the message, so another way to it would not help.
            Close(route, SendOutcome.NoRoute, turn);
        }
        else
        {
            route.WasReturned = true;
            route.HasMetBusyPeer |= outcome == RouteOutcome.Busy;
            OnHopFailed(route, from, turn);
        }
    }

    /// <summary>Tries the next contact because the last one could not be reached.</summary>
    void IPeerFeature.OnSendFailed(Contact contact, Frame frame, Turn turn)
    {
        if (frame is not RouteFrame message || Find(message.Id) is not { } route || !route.Unanswered.Remove(contact.Id))
            return;

        Windows.Leave(route, contact.Id, measuredAt: null);
        OnHopFailed(route, contact, turn);
        SendWaiting(turn);
    }

    /// <summary>Gives up messages that are past their deadline, and tries other contacts where one was silent for too long.</summary>
    void IPeerFeature.Advance(Turn turn)
    {
        _receiver?.Advance(turn.Now);
        while (_routes?.TakeDueNextTry(turn.Now) is { } waiting)
            OnHopSilent(waiting, turn);

        while (_routes?.TakeDueRetry(turn.Now) is { } retry)
            TryNext(retry, turn);

        while (_routes?.PeekExpired(turn.Now) is { } oldest)
            OnDeadline(oldest, turn);

        SendWaiting(turn);
    }

    /// <summary>A message of this peer keeps waiting its turn while those ahead of it make progress.</summary>
    private void OnDeadline(Route route, Turn turn)
    {
        if (route.PlaceInKeyWait is not null)
        {
            _privacy!.OnDeadline(route, turn);
            return;
        }

        var later = turn.Now + _settings.RouteTimeout;
        if (turn.Now - route.WaitsIn?.ProgressAt < _settings.RouteTimeout && later <= route.OpenedAt + _settings.Calls.MaxWait)
        {
            _routes!.SetDeadline(route, later);
            return;
        }

        var outcome = route.WaitsIn is null ? SendOutcome.TimedOut : SendOutcome.Busy;
        Forget(route, timedOutAt: turn.Now);
        if (route.From is null)
            Complete(route, outcome, turn);
    }

    /// <summary>Continues with the messages that waited for the result of a search for their leaf.</summary>
    internal void OnLeafLocated(LocateResult located, Turn turn)
    {
        foreach (var route in _leafRouter?.TakeLocated(located) ?? [])
            TryNext(route, turn);
    }

    private Route? Find(MessageId id) => _routes?.Find(id);

    private RouteFrame FrameOf(MessageId id, in PeerId target, Envelope envelope) =>
        new(id, target, (byte)(_settings.RouteTimeToLive - 1), envelope);

    /// <summary>
    /// Encodes and signs a message. It may wait for a batch only while others of this peer are in flight, or a sender that awaits each
    /// delivery would wait for every batch too.
    /// </summary>
    private Envelope Sign(EnvelopeBody body, bool mayWait, Turn turn) =>
        Signer?.Seal(body, mayWait, turn.Now, turn.Output) ?? Envelope.Seal(body);

    private void Open(Route route, Turn turn)
    {
        (_routes ??= new PendingRoutes(_settings.MaxRoutes)).Add(route, turn.Now + _settings.RouteTimeout);
        TryNext(route, turn);
    }

    private void OnHopFailed(Route route, Contact contact, Turn turn)
    {
        if (route.Awaited?.Id == contact.Id || route.IsExhausted)
            TryNext(route, turn);
    }

    private void OnHopSilent(Route route, Turn turn)
    {
        if (route.IsDialling && turn.Neighbours.HasLink(route.Awaited!.Id))
            LimitWait(route, turn);
        else if (route.IsDialling || route.LeafDelivery is not null || turn.Neighbours.IsLeaf)
            TryNext(route, turn);
        else
            OnPathSilent(route, turn);
    }

    /// <summary>Hands a message over from here, because every path by id would end at the same peer.</summary>
    private void OnPathSilent(Route route, Turn turn)
    {
        // Long messages wait behind each other on a slow line, and second copies would fill it further.
        if (route.IsLong && _longMessageConfirmedAt + Hops.PathWait > turn.Now)
        {
            _routes!.ScheduleNextTry(route, _longMessageConfirmedAt + Hops.PathWait);
            return;
        }

        route.StopWaiting();
        HandOver(route, turn);
    }

    private void TryNext(Route route, Turn turn)
    {
        route.StopWaiting();
        if (Hops.Next(route, turn.Neighbours) is { } next)
            Forward(route, next, turn);
        else
            HandOver(route, turn);
    }

    private void HandOver(Route route, Turn turn)
    {
        if (LeafRouter?.NextSupernode(route, turn) is { } supernode)
        {
            Forward(route, supernode, turn);
        }
        else if (LeafRouter?.TrySearch(route, turn) != true)
        {
            // A contact that has not answered may still deliver the message.
            route.IsExhausted = true;
            if (route.Unanswered.Count == 0 && !TryScheduleRetry(route, turn))
                Close(route, route.HasMetBusyPeer ? SendOutcome.Busy : SendOutcome.NoRoute, turn);
        }
    }

    private void Forward(Route route, Contact to, Turn turn)
    {
        route.IsExhausted = false;
        if (route.PrivateMessage is not null && !_privacy!.TryPrepare(route, to, turn))
            return;

        if (route.LeafDelivery is not null)
            _counters.RoutesHandedOver++;

        route.OnSent(to);
        if (Windows.TryEnter(route, to, turn))
            Transmit(route, to, turn);
        else if (Windows.TryQueue(route, to, turn.Now))
            LimitWait(route, turn);
        else
            Close(route, SendOutcome.Busy, turn);
    }

    private void SendWaiting(Turn turn)
    {
        while (_windows?.TakeReady(turn) is var (route, to))
        {
            // The time that a message of this peer has waited does not count towards its time-out.
            if (route is { From: null, WasSent: false })
                Prolong(route, turn.Now);

            Transmit(route, to, turn);
        }
    }

    private void Transmit(Route route, Contact to, Turn turn)
    {
        route.WasSent = true;
        if (route.Awaited?.Id == to.Id)
            LimitWait(route, turn);

        turn.Send(to, route.FrameFor(to));
    }

    private void LimitWait(Route route, Turn turn)
    {
        route.IsDialling = !turn.Neighbours.HasLink(route.Awaited!.Id);
        route.NextTryAt = Instant.Never;
        if (Hops.WaitFor(route, turn.Neighbours) is { } wait)
            _routes!.ScheduleNextTry(route, turn.Now + wait);
    }

    /// <summary>
    /// Schedules a second attempt for a message of this peer. The locate record of a leaf that has just joined is stored with a
    /// short delay, and a response to the leaf's first message must not fail because of it.
    /// </summary>
    private bool TryScheduleRetry(Route route, Turn turn)
    {
        var retryAt = turn.Now + (_settings.RouteTimeout / 2);
        var isAlone = turn.Neighbours is { Role: null, Table.Count: 0 };
        if (LeafRouter is null || isAlone || route.From is not null || route.RetryAt != Instant.Never || retryAt >= route.Deadline)
            return false;

        // The ChunkSender repeats chunks itself.
        if (route.Frame.Envelope.TryOpen(out var body) && body.Chunk is not null)
            return false;

        _routes!.ScheduleRetry(route, retryAt);
        return true;
    }

    private void Close(Route route, SendOutcome outcome, Turn turn)
    {
        Forget(route, timedOutAt: null);
        if (route.From is null)
            Complete(route, outcome, turn);
        else
            RouteResults.Send(route.From, route.Frame.Id, outcome, turn);
    }

    private void Forget(Route route, Instant? timedOutAt)
    {
        _routes!.Remove(route);
        Windows.Forget(route, timedOutAt);
        _leafRouter?.Forget(route);
        _privacy?.Forget(route);

        // The way back may have failed, and must not delay the next message too.
        if (route.From is null && (route.TriedCount > 1 || route.WasReturned || timedOutAt is not null))
            _privacy?.ForgetWayBack(route.Frame.Target);
    }

    private void Complete(Route route, SendOutcome outcome, Turn turn)
    {
        if (!route.Frame.Envelope.TryOpen(out var body))
            return;

        if (!route.IsKeyMessage)
            Complete(body, outcome, turn);
        else if (body.Type == PairKeys.KeyWantedType)
            _privacy!.OnAsked(route.Frame.Target, outcome, turn);
    }

    /// <summary>Reports the outcome of a message of this peer. The application is not notified of chunks or routed frames.</summary>
    private void Complete(EnvelopeBody body, SendOutcome outcome, Turn turn)
    {
        if (body.Chunk is not null)
            OnChunkCompleted?.Invoke(body.Id, outcome, turn);
        else if (body is not { Type: InternalMessageTypes.Channel, Request: null })
            turn.Signal(new SendCompleted(body.Id, outcome));
    }
}
