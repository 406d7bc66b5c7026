using Akka.Actor;
using Akka.Event;
using HyperToken.Actors;
using HyperToken.Common;
using HyperToken.Configuration;
using HyperToken.Inspection;
using HyperToken.Listeners.Access;
using HyperToken.Overlay;
using HyperToken.Overlay.Relaying;
using HyperToken.Peers;
using HyperToken.Relay.Channels;
using HyperToken.Relay.Rooms;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;
using static HyperToken.Relay.Clients.RelayMessages;

namespace HyperToken.Relay.Clients;

/// <summary>
/// Runs a relay. It passes messages between the clients' connections, the <see cref="RelayComponent"/> that routes them, and the relay's
/// peer. A crash loses the list of clients, so the actor then disconnects them, and they reconnect.
/// </summary>
internal sealed class RelayActor : UntypedActor, IWithTimers
{
    private static readonly TimeSpan MaintenanceInterval = TimeSpan.FromSeconds(1);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly SharedRelayState _shared;
    private readonly RelayComponent _relay;
    private readonly RelayLifeCycle _lifeCycle;
    private readonly RelayOutput _output;
    private readonly ClientWriter _writer;
    private readonly HashSet<ClientConnection> _connections = [];
    private readonly Queue<Received> _awaitingCredit = [];
    private readonly ConnectionBatcher _batcher;
    private readonly LocalClients _local;
    private readonly RoomFileStore? _roomStore;
    private readonly RelayCountFile? _relayCount;
    private readonly RemovedUsersFile? _removals;
    private readonly CrowdWarning _crowdWarning;

    // Client events that back-pressure has deferred, in order. Their senders get no further read credit meanwhile, so the back-pressure
    // reaches their sockets.
    private readonly Queue<IClientEvent> _deferred = [];
    private readonly Action<ClientConnection> _onOverflow;
    private DeadlineTimer _timer = null!;
    private Instant _maintenanceAt = Instant.Zero;
    private Instant _now;
    private bool _isRestarting;

    public RelayActor(SharedRelayState shared)
    {
        _shared = shared;
        _relay = new RelayComponent(shared.Peer.Id, CoreSettings, SharedRelayState.GenerateSecret)
        {
            TimeOrigin = shared.Clock.TimeOrigin,
        };
        _relay.Rooms.Forwarding.OnFailure = (link, cause, detail) => _log.Debug(
            "Page {Parent} no longer forwards to {Child}: {Cause} {Detail}", link.Parent.Client.Id, link.Child.Client.Id, cause, detail);
        _lifeCycle = new RelayLifeCycle(_relay.Drain, shared.Peer.LifeCycle);
        _output = new RelayOutput(shared.Peer, Self);
        _writer = new ClientWriter(Self);
        _batcher = new ConnectionBatcher(_relay, _writer);
        _local = new LocalClients(_relay, _output);
        if (shared.Settings.RoomFolder is { } folder)
        {
            _roomStore = new RoomFileStore(folder, _relay, shared.Clock, _log);
            _relayCount = new RelayCountFile(folder, _relay.Homes.Unmet, _log);
            _removals = new RemovedUsersFile(folder, _relay.RemovedUsers, _log);
        }

        _crowdWarning = new CrowdWarning(CoreSettings, _log);
        _onOverflow = connection => Close(connection, CloseReason.TooSlow);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private RelaySettings CoreSettings => _shared.Settings.Relay with
    {
        Address = RelayAddress.Of(_shared.Settings.Relay, _shared.Peer, _shared.Settings.ClientPath),
        MaxPayloadBytes = _shared.Peer.Settings.Peer.Broadcast.MaxPayloadBytes,
        MaxUnpackedBytes = Math.Max(_shared.Settings.Relay.MaxUnpackedBytes, _shared.Settings.MaxMessageBytes),
        MaxClientMessageBytes = _shared.Settings.MaxMessageBytes,
        RateLimit = _shared.Settings.MessageLimit is { } limit ? (limit.MaxMessages, limit.Window) : null,
        FolderPath = _shared.Settings.RoomFolder,
        Region = _shared.Peer.Contact.Region,
    };

    private Instant NextDeadline => Instant.EarliestOf(
        _relay.NextDeadline, _batcher.NextDeadline, _lifeCycle.NextDeadline, _roomStore?.NextDeadline ?? Instant.Never, _maintenanceAt);

    public static Props Props(SharedRelayState shared) =>
        Akka.Actor.Props.Create<RelayActor>(shared).WithDeploy(Deploy.Local).WithDispatcher(HyperTokenSettings.Dispatcher);

    protected override void PreStart()
    {
        _timer = new DeadlineTimer(Timers, _shared.Clock);
        _timer.Arm(_maintenanceAt);
        if (_roomStore is not null)
            _shared.Peer.LifeCycle.Watch(_roomStore.Disk);

        _ = _roomStore?.Open(_shared.Clock.Now);
        _relayCount?.Load();
        SynchronizeRemovals(_shared.Clock.Now);
        _relay.IsAlone = !_shared.Peer.Connections.HasLinks;
        _relay.AdmitsRelays = _shared.Peer.Settings.ChecksPeers || _shared.Peer.Settings.IsOpen;
        var isLinkedOrJoining = !_relay.IsAlone || _shared.IsJoining;
        _relay.SetJoining(_shared.IsJoining, _shared.Clock.Now);
        _relay.Start(_shared.Clock.Now, hasNetwork: isLinkedOrJoining);

        // A crash has interrupted the stop, and whoever has asked for it still waits.
        if (_shared.IsStopping)
            _lifeCycle.BeginStop(_shared.Peer.Stop.DrainLimit, _shared.Clock.Now);

        _lifeCycle.Advance(_shared.Clock.Now);
        Context.Watch(_shared.Peer.Actor);
        _log.Info("The relay of peer {Peer} takes clients", _shared.Peer.Id.ShortId);
    }

    protected override void PreRestart(Exception reason, object message)
    {
        _isRestarting = true;
        _log.Warning(
            "The relay of peer {Peer} has crashed and disconnects its {Count} clients; they can connect again",
            _shared.Peer.Id.ShortId,
            _connections.Count);

        // Make the other relays reset their sequence numbers for this relay.
        _relay.Leave(_shared.Clock.Now, _output);
        base.PreRestart(reason, message);
    }

    protected override void PostStop()
    {
        foreach (var connection in _connections)
        {
            connection.Client = null;
            connection.Abort(CloseReason.Stopping);
        }

        _output.Seats.LeaveAll();
        _relay.Drain.AreRemovalsUnsaved = _removals?.SaveAsync(_shared.Clock.Now).GetAwaiter().GetResult() is not null;
        _roomStore?.Close(_shared.Clock.Now);
        if (!_isRestarting)
        {
            _lifeCycle.End(_shared.Clock.Now);
            _shared.MarkStopped();
        }

        _local.EndAll();
    }

    protected override void OnReceive(object message)
    {
        _now = _shared.Clock.Now;
        message = ProtocolEvent.Unwrap(message);
        switch (message)
        {
            // Forwarding reports bypass back-pressure, or the WebRTC links between healthy pages would time out.
            case Received { Message.Type: ForwardingReport.Type, From.Client.Forwarding: not ForwardingRole.None } report:
                OnClientMessage(report);
                break;
            case IClientEvent clientEvent when _deferred.Count > 0 || (IsMessage(clientEvent) && _writer.NeedsBackPressure(_now)):
                _deferred.Enqueue(clientEvent);
                break;
            case IClientEvent clientEvent:
                Handle(clientEvent);
                break;
            case Flush:
                _batcher.FlushIfDue(_now);
                _writer.Flush(_onOverflow);
                break;
            case WriteCompleted completed:
                completed.Connection.OnWriteCompleted(completed.IsLost);
                _writer.Write(completed.Connection);
                break;
            case MessageReceived incoming:
                _batcher.Flush(_now);
                _relay.Hear(incoming.Body, _now, _output);
                break;
            case OwnBroadcast own:
                _relay.HearOwn(_shared.Peer.Id, own.Type, own.Payload);
                break;
            case Connected connected:
                Connect(connected.Connection);
                break;
            case ControlFrame response:
                OnControlFrame(response);
                break;
            case RelayOutput.SendCompleted sent:
                _relay.Sent(sent.To, sent.IsDelivered, _now, _output);
                break;
            case RelayOutput.LookupCompleted found:
                _relay.Found(found.Target, found.Closest, _now, _output);
                break;
            case RelayOutput.KeepersAnswered response:
                _relay.ClaimsAnswered(response.Number, response.Result);
                break;
            case RelayOutput.ClaimRequestFailed failed:
                _relay.ClaimsFailed(failed.Number, failed.Reason);
                break;
            case RelayOutput.ClaimRequestDeferred deferred:
                _relay.ClaimsDeferred(deferred.Number);
                break;
            case ChannelSeats.Reported reported:
                _relay.HearChannel(reported.Report, _now, _output);
                break;
            case ClaimsContradicted contradicted:
                _relay.HearContradiction(contradicted.First, contradicted.Second);
                break;
            case Tick:
                _timer.OnFired();
                _batcher.FlushIfDue(_now);
                _relay.IsAlone = !_shared.Peer.Connections.HasLinks;
                _relay.SetJoining(_shared.IsJoining, _now);
                _relay.Homes.Unmet.ClusterSize = _shared.ClusterSize;
                _relay.Advance(_now, _output);
                StopWaitingIfDue();
                RunMaintenance();
                if (_roomStore?.NextDeadline <= _now)
                    _roomStore.SaveSoon(_now);

                break;
            case ListClients:
                var asker = Sender;
                _relay.Homes.Census.Take(rooms => asker.Tell(ClientsView.Of(_connections, _relay.Rooms, rooms, _now)), _now);
                break;
            case SettingsReloaded:
                Reload(_shared.Settings);
                break;
            case RemoveUser remove:
                Remove(remove);
                break;
            case EraseRoom erase:
                var caller = Sender;
                _relay.Homes.Eraser.Erase(erase.Code, erasure => caller.Tell(new ErasureEnded(erasure)), _now);
                break;
            case Stop stop:
                _lifeCycle.BeginStop(stop.DrainLimit, _now);
                RefuseNewClients();
                Dismiss(_connections, stop.DrainLimit);
                break;
            case Terminated:
                _lifeCycle.Abandon();
                RefuseNewClients();
                CloseAsStopping(_connections);
                break;
            case RelayOutput.CaughtUp:
                ResumeSenders();
                break;
            case Status.Failure failure:
                _log.Debug("The message of a client was not published: {Cause}", failure.Cause.Message);
                _shared.Counters.ForwardFailures++;
                break;
            case RelayOutput.PeerSendFailed:
                _shared.Counters.ForwardFailures++;
                break;
            case OwnAddressChanged:
                _relay.Reload(CoreSettings);
                break;
            case IPeerEvent:
                // The peer sends all its events to the relay. The remaining ones do not concern clients.
                break;
            default:
                Unhandled(message);
                break;
        }

        while (_deferred.Count > 0 && !_writer.NeedsBackPressure(_now))
            Handle(_deferred.Dequeue());

        _lifeCycle.Advance(_now);
        if (_lifeCycle.MayStop && _connections.Count == 0)
            Leave();
        else
            _timer.Arm(NextDeadline);
    }

    private static bool IsMessage(IClientEvent clientEvent) => clientEvent is Received or Validated or LocalConnection.Submitted;

    private static Fetched TakeSubmission(RelayClient? client)
    {
        var fetched = new Fetched(client?.Submission, WaitsForRoom: client?.PendingRoomRequest?.QueuedMessages.Count > 0);
        client?.Submission = null;
        return fetched;
    }

    private void Handle(IClientEvent clientEvent)
    {
        switch (clientEvent)
        {
            case Received received:
                OnClientMessage(received);
                break;
            case FetchSubmission fetch:
                fetch.Response.SetResult(TakeSubmission(fetch.From.Client));
                break;
            case Validated validated:
                OnValidated(validated);
                break;
            case CloseConnection close:
                Close(close.Connection, close.Reason);
                break;
            case WebServerStopping stopping:
                Dismiss([stopping.Connection], stopping.Limit);
                break;
            case Disconnected disconnected:
                Disconnect(disconnected);
                break;
            default:
                _local.Handle(clientEvent, _now);
                break;
        }
    }

    private void OnClientMessage(Received received)
    {
        _batcher.Flush(_now);

        // Resume blocked clients first, even if CaughtUp is still in the mailbox.
        ResumeSenders();
        var connection = received.From;
        connection.Traffic.OnReceived(received.Bytes);
        if (_output.IsBacklogFull)
            _awaitingCredit.Enqueue(received);
        else
            connection.Credit.Release(received.Bytes);

        if (connection.Client is not { } client)
            return;

        var tooLongBefore = _relay.Counters.TooLong;
        if (received.Message is { } message)
            _relay.Receive(client, message, _now, _output);
        else
            _relay.Refuse(client, received.Format, received.Error!);

        WarnIfTooLong(tooLongBefore);
    }

    private void OnValidated(Validated validated)
    {
        _batcher.Flush(_now);
        if (validated.From.Client is not { } client)
            return;

        var tooLongBefore = _relay.Counters.TooLong;
        _relay.Validated(client, validated.Submission, _now, _output);
        WarnIfTooLong(tooLongBefore);
    }

    private void WarnIfTooLong(long tooLongBefore)
    {
        if (_relay.Counters.TooLong > tooLongBefore)
            _shared.Peer.Extension.LimitLog.WarnOfLimit(
                "hypertoken.broadcast.max-payload", "longer messages of clients do not reach the clients of other relays");
    }

    /// <summary>Releases the read credit of blocked clients once the peer has worked off its publishing backlog.</summary>
    private void ResumeSenders()
    {
        while (!_output.IsBacklogFull && _awaitingCredit.TryDequeue(out var received))
            received.From.Credit.Release(received.Bytes);

        _local.ResumeSenders();
    }

    private void OnControlFrame(ControlFrame response)
    {
        var (connection, opcode, content) = response;
        connection.Credit.Release(content.Length);

        // The framework's WebSocket writes a close frame only after a protocol error.
        if (opcode == Opcode.Close)
            connection.Close(CloseReason.ProtocolViolation, content, _now);
        else
            connection.Send(content, opcode, Urgency.Certain);
    }

    private void Connect(ClientConnection connection)
    {
        _shared.Counters.Connected++;
        _connections.Add(connection);
        connection.Open(_writer);
        if (_shared.IsStopping)
            Close(connection, CloseReason.Stopping);
        else
            _batcher.OnConnected(connection, _now);
    }

    private void Reload(ClientSettings settings)
    {
        _relay.Reload(CoreSettings);
        if (AccessToken.Of(settings.ClientToken, settings.OtherTokens) is not { } token)
            return;

        foreach (var connection in _connections.Where(each => !token.Accepts(each.SharedToken)))
            Close(connection, CloseReason.TokenExpired);
    }

    /// <summary>Responds when the removal is saved, so that it holds even if the relay crashes right afterwards.</summary>
    private void Remove(RemoveUser request)
    {
        _batcher.Flush(_now);
        var isRefused = _relay.RemovedUsers.TryRemove(request.User, request.RefuseFor, new RelayTurn(_now, _output));
        var silence = _relay.Homes.Missing.DescribeSilence();
        var isAtRisk = request.RefuseFor > TimeSpan.Zero && !_relay.Homes.Placement.HasAnyFolder && !_shared.Settings.Relay.Rooms.InMemory;
        var saving = _removals?.SaveAsync(_now) ?? Task.FromResult(isAtRisk ? $"No relay has a folder. {SaveEchoes.Remedy}" : null);
        _ = saving.PipeTo(Sender, success: failure => new UserRemoved(isRefused, silence, failure));
    }

    private void SynchronizeRemovals(Instant now)
    {
        _removals?.Synchronize(now);
        _shared.AreRemovalsUnknown = _removals is { IsRead: false };
    }

    private void RefuseNewClients()
    {
        if (!_shared.IsStopping)
            _log.Info(
                "The relay of peer {Peer} stops and closes the connections of its {Count} clients",
                _shared.Peer.Id.ShortId,
                _connections.Count);

        _shared.MarkStopping();
    }

    /// <summary>Leaves the pages in rooms to the <see cref="PageMover"/>, and disconnects the other clients at once.</summary>
    private void Dismiss(IEnumerable<ClientConnection> connections, TimeSpan limit)
    {
        List<ClientConnection> others = [];
        foreach (var connection in connections)
        {
            if (connection.Client is null || !_relay.Mover.TryDismiss(connection.Client, limit, _now))
                others.Add(connection);
        }

        CloseAsStopping(others);
    }

    private void CloseAsStopping(IReadOnlyCollection<ClientConnection> connections)
    {
        _batcher.DisconnectNow(connections, _now);
        foreach (var connection in connections)
            Close(connection, CloseReason.Stopping);
    }

    private void Close(ClientConnection connection, CloseReason reason)
    {
        _batcher.DisconnectNow([connection], _now);
        connection.Close(reason, CloseFramePayload.Of(reason), _now);
    }

    private void Disconnect(Disconnected disconnected)
    {
        // A connection from before a crash is not in the set, but is closed and counted all the same.
        var connection = disconnected.Connection;
        _connections.Remove(connection);
        if (connection.Client is not null && disconnected.End == ReadEnd.Closed
            && CloseFramePayload.EndsSession(disconnected.ClosePayload.Span, connection.Client))
            _batcher.OnClosed(connection, _now);
        else if (connection.Client is not null)
            _batcher.OnLost(connection, _now);
        if (disconnected.End == ReadEnd.Closed)
            connection.Close(CloseReason.Client, disconnected.ClosePayload, _now);
        else if (disconnected.End == ReadEnd.Lost)
            connection.Abort(CloseReason.Lost);

        var reason = connection.ClosingReason ?? CloseReason.Lost;
        _log.Debug("The connection of a client has ended: {Reason}", reason);
        _shared.Counters.Count(reason);
        connection.OnReadEnded();
    }

    private void StopWaitingIfDue()
    {
        if (_shared.HasStoppedWaiting || !_relay.ServesAlone(_now))
            return;

        _shared.HasStoppedWaiting = true;
        _log.Warning(
            "This relay still waits for its network, and now serves pages alone. Their rooms may be empty or stale, and their changes "
            + "yield to those of the other relays when it joins. {Reason}",
            _shared.Peer.LifeCycle.WhyNotJoined ?? "It has not joined its cluster yet.");
    }

    private void RunMaintenance()
    {
        if (_now < _maintenanceAt)
            return;

        _maintenanceAt = _now + MaintenanceInterval;
        _roomStore?.SaveSoon(_now);
        _relayCount?.SaveSoon();
        SynchronizeRemovals(_now);
        if (_roomStore is not null)
            RoomWarnings.Check(_roomStore.Disk.StateAt(_now), _shared.Peer.Extension.LimitLog);

        RoomWarnings.Check(_relay, _shared.Peer.Extension.LimitLog);
        _crowdWarning.Check(_relay.Rooms.Lobby.Count);
        _relay.AnswersStatus = NetworkStatus.Of(_shared.Peer) is not null;
        _relay.TimeOrigin = _shared.Clock.TimeOrigin;

        // Once, and not as a warning: a network that has only relays is meant to work like this.
        if (_relay.Counters.Withheld > 0 && _shared.Report.Counters.Withheld == 0)
            _log.Info("The relay has kept a message between a client and peers from passing. {Rule}", Visitors.Rule);

        _shared.Report = new RelayReport(_relay.Clients, _relay.Relays, _relay.RemoteClients, _relay.Counters.Copy())
        {
            Paths = _relay.Paths,
        };
        foreach (var connection in _connections)
        {
            var isTooSlow = connection.CheckHealth(_now);
            if (isTooSlow)
                Close(connection, CloseReason.TooSlow);
        }
    }

    private void Leave()
    {
        if (_relay.Mover.GivenUp > 0)
            _log.Info("The relay has stopped waiting for {Count} of its pages to arrive at another relay", _relay.Mover.GivenUp);

        _relay.Leave(_now, _output);
        Context.Stop(Self);
    }
}
