using Akka.Actor;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Peer.Channels;
using HyperToken.Peers;
using HyperToken.Runtime;

namespace HyperToken.Actors;

/// <summary>Handles the application's requests inside the peer's actor, and tracks the callers that await a response.</summary>
internal sealed class PeerRequestHandler
{
    private readonly PeerComponent _peer;
    private readonly Publisher _publisher;
    private readonly PeerMemory _memory;
    private readonly Subscribers _subscribers;
    private readonly PeerProtocols _protocols;
    private readonly Func<PeerReport> _createReport;
    private readonly Dictionary<uint, IActorRef> _lookups = [];
    private readonly Dictionary<uint, IActorRef> _locates = [];
    private readonly Dictionary<uint, IActorRef> _claims = [];
    private readonly Dictionary<MessageId, IActorRef> _sends = [];
    private readonly List<IActorRef> _joins = [];
    private readonly List<IActorRef> _maintenance = [];
    private readonly List<IActorRef> _reportRequests = [];
    private readonly ArrivingMessages _arriving = new();

    public PeerRequestHandler(
        PeerComponent peer, Publisher publisher, PeerMemory memory, Subscribers subscribers, PeerProtocols protocols,
        Func<PeerReport> createReport)
    {
        _peer = peer;
        _publisher = publisher;
        _memory = memory;
        _subscribers = subscribers;
        _protocols = protocols;
        _createReport = createReport;
    }

    /// <summary>Starts a request, and responds when its outcome is known. Returns false if the message is not a request.</summary>
    public bool TryHandle(object request, IActorRef caller, Instant now, IPeerOutput output)
    {
        try
        {
            return Dispatch(request, caller, now, output);
        }
        catch (ArgumentException invalid)
        {
            caller.Tell(new Status.Failure(invalid));
            return true;
        }
        catch (Exception crash)
        {
            // The caller may not be registered yet, so FailAll would miss it.
            caller.Tell(CrashResponse(crash));
            throw;
        }
    }

    public void AnswerReportRequests()
    {
        if (_reportRequests.Count > 0)
            Answer(_reportRequests, _createReport());
    }

    /// <summary>Resends <see cref="SettleTable"/> for pending report requests: the crashed routing table may have lost it.</summary>
    public void RetryReportRequests(IPeerOutput output)
    {
        if (_reportRequests.Count > 0)
            output.Signal(new SettleTable(SettlePurpose.Report));
    }

    public void Deliver(EnvelopeBody body, int hops)
    {
        _arriving.Complete(body);
        _subscribers.Deliver(body, hops);
    }

    public void NotifySubscribers(IPeerEvent peerEvent)
    {
        _protocols.OnEvent(peerEvent);
        _subscribers.Tell(peerEvent);
    }

    public void Handle(PeerSignal signal)
    {
        switch (signal)
        {
            case LookupCompleted completed when _lookups.Remove(completed.Number, out var caller):
                caller.Tell(completed);
                break;
            case LocateCompleted completed when _locates.Remove(completed.Number, out var caller):
                caller.Tell(completed);
                break;
            case ClaimCompleted completed when _claims.Remove(completed.Number, out var caller):
                caller.Tell(completed);
                break;
            case ClaimConflict conflict:
                NotifySubscribers(new ClaimsContradicted(conflict.First, conflict.Second));
                break;
            case SendCompleted completed when _sends.Remove(completed.Id, out var caller):
                caller.Tell(completed);
                break;
            case RequestReceived or RequestCompleted or ChannelSignal:
                _protocols.OnSignal(signal);
                break;
            case ReachKnown reach:
                _publisher.ReportReach(reach);
                break;
            case PartReceived part:
                _arriving.Add(part, _subscribers.ReceiversOf(part.Type));
                break;
            case PartsGivenUp givenUp:
                _arriving.GiveUp(givenUp.Id);
                break;
            case BroadcastProgressed progressed:
                _publisher.ReportProgress(progressed);
                break;
            case JoinCompleted:
                Answer(_joins, signal);
                break;
            case MaintenanceCompleted:
                Answer(_maintenance, signal);
                break;
            case StrategyChanged changed:
                _memory.Strategy = changed.To;
                NotifySubscribers(new PeerStrategyChanged(changed.From, changed.To, changed.NetworkSize));
                break;
            case RoleChanged changed:
                NotifySubscribers(new PeerRoleChanged(changed.Role));
                break;
            case ContactAdded added:
                NotifySubscribers(new MembershipChanged(added.Contact, MembershipChange.ContactAdded));
                break;
            case ContactEvicted evicted:
                NotifySubscribers(new MembershipChanged(evicted.Contact, MembershipChange.ContactEvicted));
                break;
            case LinkOpened opened:
                NotifySubscribers(new MembershipChanged(opened.Contact, MembershipChange.LinkOpened));
                break;
            case LinkClosed closed:
                NotifySubscribers(new MembershipChanged(closed.Contact, MembershipChange.LinkClosed));
                if (closed.Lost)
                    _protocols.OnEvent(new LinkBroken(closed.Contact));

                break;

            // Refused means that the contact is certainly gone, and has not merely timed out.
            case ContactFailed { Refused: true } left:
                _protocols.OnEvent(new NeighbourLeft(left.Contact));
                break;
        }
    }

    /// <summary>Fails all pending requests after a crash.</summary>
    public void FailAll(Exception reason)
    {
        var callers = _lookups.Values.Concat(_locates.Values).Concat(_claims.Values).Concat(_sends.Values);
        foreach (var caller in callers.Concat(_joins).Concat(_maintenance).Concat(_reportRequests))
            caller.Tell(CrashResponse(reason));

        _publisher.Stop(CrashResponse(reason).Cause);
        _arriving.FailAll($"The peer crashed: {reason.Message}");
        _lookups.Clear();
        _locates.Clear();
        _claims.Clear();
        _sends.Clear();
        _joins.Clear();
        _maintenance.Clear();
        _reportRequests.Clear();
    }

    /// <summary>Called when the peer has stopped permanently. <see cref="PeerBlueprint.Stopped"/> cancels the pending requests.</summary>
    public void Stop() => _arriving.FailAll("The peer has stopped.");

    /// <summary>The response to a request that a crash has interrupted.</summary>
    public static Status.Failure CrashResponse(Exception reason) =>
        new(new PeerUnavailableException($"The peer crashed: {reason.Message}", reason));

    private bool Dispatch(object request, IActorRef caller, Instant now, IPeerOutput output)
    {
        switch (request)
        {
            case PeerRequests.Send send:
                // The receiver should get the caller's earlier broadcasts first.
                _publisher.SendAtOnce(now);
                _sends[_peer.Send(send.Target, send.Type, send.Payload, now, output, send.ClientId)] = caller;
                return true;
            case PeerRequests.FindNode find:
                _lookups[_peer.FindNode(find.Target, output)] = caller;
                return true;
            case PeerRequests.Locate locate:
                _locates[_peer.Locate(locate.Leaf, now, output)] = caller;
                return true;
            case PeerRequests.AskKeepers ask:
                _claims[_peer.AskKeepers(ask.Key, ask.Claim, ask.Caller, now, output)] = caller;
                return true;
            case PeerRequests.AskForRecord ask:
                _claims[_peer.AskKeepers(ask.Call, now, output)] = caller;
                return true;
            case PeerRequests.UseClaimStore use:
                var command = new HostCommand.UseClaimStore(use.Work, result => caller.Tell(new PeerRequests.ClaimStoreUsed(result)));
                _peer.Handle(command, now, output);
                return true;
            // Each join sends frames at once, so one that is under way serves all callers with the same bootstrap peers.
            case PeerRequests.Join join when _joins.Count > 0 && _memory.Seeds?.SequenceEqual(join.Seeds) == true:
                _joins.Add(caller);
                return true;
            case PeerRequests.Join join:
                _memory.Seeds = join.Seeds;
                _joins.Add(caller);
                _peer.Handle(new HostCommand.ExpectLink(), now, output);
                _peer.Handle(new HostCommand.Join(join.Seeds), now, output);
                return true;
            case PeerRequests.Maintain:
                _maintenance.Add(caller);
                _peer.Handle(new HostCommand.Maintain(), now, output);
                return true;
            case PeerRequests.SwitchStrategy switched:
                _peer.Handle(new HostCommand.SwitchStrategy(switched.Strategy), now, output);
                _memory.IsStrategyAutomatic = _peer.Features.Strategy.IsAutomatic;
                _memory.Strategy = _peer.Features.Strategy.Current;
                caller.Tell(PeerRequests.Done.Instance);
                return true;
            case PeerRequests.Ban ban:
                var bans = _memory.Bans.With(ban.Peer, now + ban.Duration, now)
                    ?? throw new ArgumentException($"A peer can ban at most {BanList.MaxBans} others. Let its validator reject the rest.");
                UseBans(bans, now, output);
                caller.Tell(PeerRequests.Done.Instance);
                return true;
            case PeerRequests.Unban unban:
                var wasBanned = _memory.Bans.Contains(unban.Peer, now);
                UseBans(_memory.Bans.Without(unban.Peer), now, output);
                caller.Tell(wasBanned);
                return true;
            case MessageReader.Opened opened:
                opened.Reader.Source.Add(opened.Reader);
                return true;
            case MessageReader.Closed closed:
                closed.Reader.Source.Remove(closed.Reader);
                return true;
            case PeerRequests.AwaitStart:
                caller.Tell(PeerRequests.Done.Instance);
                return true;
            case PeerRequests.GetReport:
                // The report must reflect all signals that were sent to the table so far.
                _reportRequests.Add(caller);
                output.Signal(new SettleTable(SettlePurpose.Report));
                return true;
            default:
                return false;
        }
    }

    private void UseBans(BanList bans, Instant now, IPeerOutput output)
    {
        _memory.Bans = bans;
        _peer.Handle(new HostCommand.UseBans(bans), now, output);
    }

    private static void Answer(List<IActorRef> callers, object answer)
    {
        foreach (var caller in callers)
            caller.Tell(answer);

        callers.Clear();
    }
}
