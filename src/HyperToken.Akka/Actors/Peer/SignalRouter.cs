using Akka.Actor;
using Akka.Event;
using HyperToken.Common;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Peer.Channels;
using HyperToken.Overlay.Strategy;
using HyperToken.Overlay.Supernode;
using HyperToken.Peers;
using HyperToken.Runtime;
using HyperToken.Transport;

namespace HyperToken.Actors;

/// <summary>Queues the signals inside a peer's actor, and dispatches each to the parts that <see cref="PeerWiring"/> names.</summary>
internal sealed class SignalRouter(
    PeerComponent peer, PeerChildren children, PeerLinks links, InProcessEndpoint endpoint, PeerRequestHandler requestHandler,
    Publisher publisher, ClaimHost claims, ValidationHost validation, PeerMemory memory, BroadcastSettings settings, PeerClock clock,
    IPeerObserver? observer, IPeerOutput output, LimitLog limitLog, ILoggingAdapter log)
{
    private readonly Queue<PeerSignal> _signals = [];
    private TimeSpan _slept = clock.Slept;
    private Instant _ranAt = clock.Now;

    // A date, because the peer's clock misses the pause of a virtual machine.
    private DateTimeOffset _absencesReportedUntil = memory.FirstStartedAt.ToDate(clock.TimeOrigin);

    public LatestLoss? LatestLoss { get; private set; }

    private int MaxPayloadBytes => settings.MaxPayloadBytes;

    public void Add(PeerSignal signal)
    {
        // Do not queue a part of a large message: it must precede the message that it completes, which is delivered at once.
        // Nor a channel's message: a crash would lose it, although the peer remembers it as received.
        if (signal is PartReceived or ChannelDelivery)
            requestHandler.Handle(signal);
        else
            _signals.Enqueue(signal);
    }

    /// <summary>Tells the core if the machine has slept since the last call. Call it before any other input.</summary>
    /// <param name="slept">How long the machine has slept in all, as far as its clocks show that.</param>
    /// <param name="dueAt">When the peer's timer is due.</param>
    /// <param name="now">The current time, which includes the sleep.</param>
    public void NoticeSleep(TimeSpan slept, Instant dueAt, Instant now)
    {
        var length = slept > _slept ? slept - _slept : SleepRule.Standstill(dueAt > _ranAt ? dueAt : _ranAt, now);
        _slept = slept;
        _ranAt = now;
        if (length == TimeSpan.Zero)
            return;

        log.Info("Peer {0} was suspended for {1:0} s", peer.Self.Id.ShortId, length.TotalSeconds);
        var woke = new PeerWoke(length);
        peer.Handle(woke, now, output);
        if (woke.Slept >= settings.Repair.Window)
            links.CloseAfterSleep();
    }

    public void Dispatch(Instant now)
    {
        while (_signals.TryDequeue(out var signal))
        {
            if (signal is LookupCompleted completed)
                children.Lookups.Remove(completed.Number);
            if (signal is RoleStarted && children.RoleActor.IsNobody())
                children.StartRole(peer.Neighbours.Table);

            if (signal is LinkOpened or LinkClosed or ContactAdded or ContactEvicted or RolePublished or StrategyChanged)
                publisher.OnNeighboursChanged();

            var to = PeerWiring.AddresseesOf(signal);
            if (to.HasFlag(PeerPart.Peer))
                PassToCore(signal, now);
            if (to.HasFlag(PeerPart.Table))
                children.TableActor.Tell(new SignalMessage(signal));
            if (to.HasFlag(PeerPart.Lookups))
                PassToLookups(signal);
            if (to.HasFlag(PeerPart.Role))
                children.RoleActor.Tell(new SignalMessage(signal));
            if (to.HasFlag(PeerPart.Links))
                links.Handle(signal, now);
            if (to.HasFlag(PeerPart.Claims))
                claims.Handle(signal);
            if (to.HasFlag(PeerPart.Application) || signal is ContactFailed { Refused: true })
                PassToApplication(signal, now);
        }
    }

    private void PassToCore(PeerSignal signal, Instant now)
    {
        switch (signal)
        {
            case TableSettled { Purpose: SettlePurpose.Report }:
                requestHandler.AnswerReportRequests();
                break;
            case TableRestarted:
                requestHandler.RetryReportRequests(output);
                break;
            case JoinCompleted { Contacts: 0 }:
                log.Debug("Peer {0} has found nobody to join", peer.Self.Id.ShortId);
                break;
            case JoinCompleted joined:
                log.Debug("Peer {0} has joined; contacts: {1}", peer.Self.Id.ShortId, joined.Contacts);
                claims.OnJoined(now);
                break;
            case SelfChanged changed:
                // Update the endpoint at once, so that the following frames are sent under the new contact record.
                endpoint.OnOwnContactChanged(changed.Self);

                // The role's actor saves its own changes, and starts from the saved record.
                if (children.RoleActor.IsNobody())
                    memory.Self = changed.Self;
                break;
            case SendFailed { Frame.Payload: { } lost }:
                observer?.ReportLost(lost);
                break;
        }

        peer.Handle(signal, now, output);
    }

    private void PassToLookups(PeerSignal signal)
    {
        if (signal is LookupRequested request)
            children.StartLookup(request);
        else if (!children.Lookups.TryTell(signal))
            peer.Counters.UnmatchedReplies++;
    }

    private void PassToApplication(PeerSignal signal, Instant now)
    {
        switch (signal)
        {
            case BroadcastsLost lost:
                LatestLoss = LatestLoss.Of(lost, peer.Counters.Missed, now);
                limitLog.WarnOf(nameof(LatestLoss), LatestLoss.Description);
                requestHandler.NotifySubscribers(new MessagesMissed(lost.Origin, lost.First, lost.Last, lost.Count));
                break;
            case SendCompleted { Outcome: SendOutcome.Busy }:
                limitLog.WarnOfLimit(
                    "hypertoken.calls.max-waiting, calls.max-wait, broadcast.repair.max-bytes or route.max-routes",
                    "direct messages are refused as busy, because earlier ones still wait for their receivers");
                break;
            case TooLongReceived received:
                limitLog.WarnOf(
                    nameof(TooLongReceived),
                    $"Peer {peer.Self.Id.ShortId} has refused a message of {received.Length} bytes from {received.Origin.ShortId}, because "
                    + $"its hypertoken.broadcast.max-payload allows {MaxPayloadBytes}. Set the same value on all peers.");
                break;
            case RefusedAsTooLong refused:
                limitLog.WarnOf(
                    nameof(RefusedAsTooLong),
                    $"A message of {peer.Self.Id.ShortId} was too long for {refused.By.ShortId}, or for a peer behind it. That peer's "
                    + $"hypertoken.broadcast.max-payload is below this one's {MaxPayloadBytes} bytes. Set the same value on all peers.");
                break;
            case AbsenceNoticed absence when absence.MayHaveCostMessages(peer.Self):
                Report(absence);
                break;
            // Without roles, every peer forwards already. It only takes the role to accept a leaf, or on its way to become one.
            case RoleChanged { Role: PeerRole.Supernode } when !StrategyPlans.HasRoles(peer.Features.Strategy.Current):
                break;
            case RoleChanged changed:
                log.Info("Peer {0} is a {1} now", peer.Self.Id.ShortId, changed.Role);
                break;
            case StrategyChanged changed:
                log.Info("Peer {0} has switched to the strategy {1} from {2}", peer.Self.Id.ShortId, changed.To, changed.From);
                break;
        }

        validation.Handle(signal);
        requestHandler.Handle(signal);
    }

    private void Report(AbsenceNoticed absence)
    {
        var origin = clock.TimeOrigin;
        var to = absence.Until.ToDate(origin);
        var from = absence.Since?.ToDate(origin) ?? _absencesReportedUntil;

        // The wall clock may have been set back since.
        var missed = new MessagesPossiblyMissed(from < to ? from : memory.FirstStartedAt.ToDate(origin), to);
        _absencesReportedUntil = to;
        LatestLoss = LatestLoss.Of(missed, absence.Until);
        limitLog.WarnOf(nameof(MessagesPossiblyMissed), LatestLoss.Description);
        requestHandler.NotifySubscribers(missed);
    }
}
