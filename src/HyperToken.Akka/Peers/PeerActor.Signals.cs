using Akka.Actor;
using Akka.Event;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Log;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Wire;
using HyperToken.Storage;

namespace HyperToken.Peers;

/// <content>Signals, on their way to the parts that <see cref="PeerWiring"/> names.</content>
internal sealed partial class PeerActor
{
    public void Signal(PeerSignal signal)
    {
        // Do not queue a part: it must precede the message that it completes, which is delivered at once.
        if (signal is PartReceived part)
            _application.Handle(part);
        else
            _signals.Enqueue(signal);
    }

    private void PassOnSignals()
    {
        while (_signals.TryDequeue(out var signal))
        {
            if (signal is LookupCompleted completed)
                _lookups.Remove(completed.Number);
            if (signal is RoleStarted && _role.IsNobody())
                StartRole();

            if (signal is LinkOpened or LinkClosed or ContactAdded or ContactEvicted or RolePublished or StrategyChanged)
                _publisher.OnNeighboursChanged();

            var to = PeerWiring.AddresseesOf(signal);
            if (to.HasFlag(PeerPart.Peer))
                PassToCore(signal);
            if (to.HasFlag(PeerPart.Table))
                _table.Tell(new SignalMessage(signal));
            if (to.HasFlag(PeerPart.Lookups))
                PassToLookups(signal);
            if (to.HasFlag(PeerPart.Role))
                _role.Tell(new SignalMessage(signal));
            if (to.HasFlag(PeerPart.Links))
                _links.Handle(signal, _now);
            if (to.HasFlag(PeerPart.Storage) && signal is KeptClaimsChanged kept)
                _blueprint.ClaimFile?.Tell(new StoredKey(_peer.Self.Id, kept.Key, kept.Claims));
            if (to.HasFlag(PeerPart.Application) || signal is ContactFailed { Refused: true })
                PassToApplication(signal);
        }
    }

    private void PassToCore(PeerSignal signal)
    {
        switch (signal)
        {
            case TableSettled { Purpose: SettlePurpose.Report }:
                _application.Report(Report);
                break;
            case TableRestarted:
                _application.AskAgain(this);
                break;
            case JoinCompleted { Contacts: 0 }:
                _log.Debug("Peer {0} has found nobody to join", _peer.Self.Id.ShortId);
                break;
            case JoinCompleted joined:
                _log.Debug("Peer {0} has joined; contacts: {1}", _peer.Self.Id.ShortId, joined.Contacts);
                break;
            case SelfChanged changed:
                // Update the endpoint at once, so that the following frames are sent under the new contact record.
                _endpoint.SelfChanged(changed.Self);
                break;
            case SendFailed { Frame: BroadcastFrame lost }:
                _blueprint.Observer?.ReportLost(lost);
                break;
        }

        _peer.Handle(signal, _now, this);
    }

    private void PassToLookups(PeerSignal signal)
    {
        if (signal is LookupRequested request)
            _lookups.Add(request, Context.Watch(Context.ActorOf(PropsOf<KademliaLookupActor>(_blueprint, request, _book, _table), $"lookup-{request.Number}")));
        else if (!_lookups.TryTell(signal))
            _peer.CountUnmatchedReply();
    }

    private void PassToApplication(PeerSignal signal)
    {
        switch (signal)
        {
            case RoleChanged changed:
                _log.Info("Peer {0} is a {1} now", _peer.Self.Id.ShortId, changed.Role);
                break;
            case StrategyChanged changed:
                _log.Info("Peer {0} follows the strategy {1} now, before {2}", _peer.Self.Id.ShortId, changed.To, changed.From);
                break;
        }

        _application.Handle(signal);
    }

    /// <summary>
    /// Whether a child sent the signal before the peer's actor restarted. Lookup numbers are reused after a restart, and a new lookup must
    /// not get an old result.
    /// </summary>
    private bool IsFromAnEarlierLife(PeerSignal signal) => signal switch
    {
        LookupCompleted completed => !_lookups.IsRunBy(completed.Number, Sender),
        SnapshotPublished or TableSettled or TableRestarted or ProbesFinished => !Sender.Equals(_table),
        RolePublished or RoleChanged or SelfChanged or MeshWanted or MeshUnwanted or StrategyChosen or JoinCompleted => !Sender.Equals(_role),
        _ => false,
    };

    private PeerReport Report() => new(
        _peer.Self,
        _peer.Neighbours.Table,
        [.. _peer.Neighbours.Linked],
        _peer.Counters.Copy(),
        new Dictionary<FrameError, long>(_frameErrors),
        _lookups.Count,
        _peer.Neighbours.Role is null ? NetworkSize.Estimate(_peer.Neighbours.Table) : _blueprint.Memory.Figures?.EstimatedPeers ?? 0,
        _book.Total(),
        _book.Report(),
        _blueprint.Memory.Publications.Count,
        _peer.Strategy,
        _peer.Neighbours.Role is { } role ? new RoleReport(role, _blueprint.Memory.Figures?.Score ?? 0) : null)
    {
        Time = _now,
        Region = _blueprint.RegionName(Context.System),
        Log = Parts.Log?.Report ?? LogReport.Idle,
        Topics = Parts.TopicReport,
        Uptime = _now - _blueprint.Memory.Started,
    };
}
