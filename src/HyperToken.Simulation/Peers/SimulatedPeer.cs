using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Overlay.Broadcast.Validation;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Peer;
using HyperToken.Overlay.Peer.Channels;
using HyperToken.Overlay.Wire;
using HyperToken.Simulation.Engine;
using HyperToken.Simulation.Runs;
using HyperToken.Simulation.Validation;

namespace HyperToken.Simulation.Peers;

/// <summary>
/// A simulated peer: the real <see cref="LocalPeer"/> on a simulated machine and network. It makes no decisions that belong to
/// the protocol.
/// </summary>
internal sealed class SimulatedPeer : IPeerOutput
{
    /// <summary>The defaults of a live peer, which refuses a broadcast that has waited too long.</summary>
    private static readonly PublishSettings Publishing = new();

    private readonly SimulationWorld _world;
    private readonly Worker _worker;
    private LocalPeer? _peer;
    private Instant _timer = Instant.Never;
    private ulong _traceHash;
    private WaitingPublications<int>? _waiting;
    private NetworkAdapter _network;
    private long _processingUntil;
    private uint _starts;
    private Suspension? _suspension;

    // Half of all frames are responses, which go to the last sender, so its index is cached.
    private (Contact? Contact, int Index) _lastSender;
    private readonly HostileFilter? _hostile;

    public SimulatedPeer(SimulationWorld world, Worker worker, int index)
    {
        _world = world;
        _worker = worker;
        Index = index;
        _network = new NetworkAdapter(world, worker, index);
        _traceHash = StatelessRandom.Mix((ulong)index);
        if (world.Hostile is { } hostile && hostile.Contains(index))
            _hostile = new HostileFilter(hostile, Contact, hostile.ConductOf(index));
    }

    public int Index { get; }

    public Contact Contact => _world.Contacts[Index];

    /// <summary>The protocol's peer, or null before the first start and after a crash.</summary>
    public LocalPeer? Local => _peer;

    public bool IsUp => _peer is not null;

    public bool IsHostile => _hostile is not null;

    public bool IsLeaf => _peer?.Peer.Self.Mode == ContactMode.Leaf;

    /// <summary>The time at which the peer last became a supernode or stopped being one.</summary>
    public Instant RoleChangedAt { get; private set; }

    /// <summary>The time of the last start. It has no meaning while the peer is down.</summary>
    public Instant UpSince { get; private set; }

    /// <summary>A hash of all events at this peer, in order.</summary>
    public ulong TraceHash => _traceHash;

    /// <summary>The number of broadcast frames sent. A pack counts as its number of messages.</summary>
    public int PayloadsSent { get; private set; }

    /// <summary>The number of lookups and other operations from the simulation that have not ended.</summary>
    public int PendingOperations { get; private set; }

    /// <summary>The number of this peer's broadcasts that wait to be published, sent or acknowledged.</summary>
    public int PendingBroadcasts => (_waiting?.Count ?? 0) + (_peer?.Peer.Outbox.OwnUnacknowledged ?? 0);

    public Instant NextDeadline => _suspension is null
        ? Instant.Min(Instant.Min(PeerDeadline, _network.NextSendAt), _waiting?.NextDeadline ?? Instant.Never)
        : Instant.Never;

    private Instant PeerDeadline => (_peer?.NextDeadline ?? Instant.Never) + _network.ClockLag;

    /// <inheritdoc cref="NetworkAdapter.OpenLinkCount"/>
    public int? OpenLinkCount(Instant now) => _network.OpenLinkCount(now);

    /// <summary>Starts a peer as if it had been in the network for some time.</summary>
    /// <param name="since">The backdated start time, at most a few seconds ago.</param>
    /// <param name="now">The current time. Everything that was due before it is done now.</param>
    /// <param name="table">The peer's routing table.</param>
    public void StartWarm(Instant since, Instant now, NeighbourSnapshot table)
    {
        Resume(since, now, table);
        ScheduleTimer(before: Instant.Zero);
    }

    /// <summary>Gives the peer the validator and the bans of its application, if that has any.</summary>
    public void StartValidator()
    {
        if (_world.Validators is not { } validators)
            return;

        if (validators.ConductOf(Index) != ValidatorConduct.None)
            _peer!.Peer.Handle(new HostCommand.UseValidator(), UpSince, this);
        if (validators.BansOf(Index) is not { IsEmpty: false } bans)
            return;

        // These bans are so many that they would tear the network apart, unless their links stay, as in a cluster.
        _peer!.Peer.Neighbours.IsClusterMember = static _ => true;
        _peer.Peer.Handle(new HostCommand.UseBans(bans), UpSince, this);
    }

    /// <summary>Processes an event. Returns false if the peer is asleep, or is down and the event is not a command.</summary>
    public bool TryProcess(in SimulatedEvent item)
    {
        if (TryPostpone(item))
            return true;
        if (item.Content is Frame arrived)
            _worker.CountInFlight(arrived, -1);
        if (_suspension?.TryHoldBack(item) == true)
        {
            NotifyObserver(item);
            return false;
        }

        if (item.Content is PeerCommand command)
        {
            AddToTrace(item);
            Execute(command, item.Time);
            return true;
        }

        if (_peer is null)
        {
            NotifyObserver(item);
            return false;
        }

        AddToTrace(item);
        if (item.Content is Frame frame)
            OnFrame(item, frame);
        else if (item.Content is DelayedBroadcast delayed)
            _peer!.Receive(_world.Contacts[item.Sender], delayed.Frame, _network.OwnTime(item.Time));
        else if (item.Content is Validated verdicts)
            _peer!.Handle(verdicts, _network.OwnTime(item.Time));
        else
            _network.OnLinkEvent(item);

        NotifyObserver(item);
        return true;
    }

    /// <inheritdoc cref="LocalPeer.Run"/>
    public void Run(Action<Turn> call, Instant now) => _peer!.Run(call, _network.OwnTime(now));

    /// <summary>Lets the application react to a signal once the peer's step has ended.</summary>
    public void CallLater(TimeSpan pause, Action<SimulatedPeer, Instant> input) =>
        _network.PostToSelf(_worker.Now + pause + TimeSpan.FromMicroseconds(_world.Links.MinMicros), Index, new PeerCommand.Call(input));

    /// <summary>Runs the timers that are due.</summary>
    public void Advance(Instant now)
    {
        _traceHash = StatelessRandom.Mix(_traceHash ^ (ulong)now.Micros);
        if (_network.NextSendAt <= now)
            _network.Depart();
        else if (PeerDeadline <= now)
            _peer!.Advance(_network.OwnTime(now));

        PublishWaiting(now);
    }

    /// <summary>Schedules a wake-up for the peer's next timer.</summary>
    /// <param name="before">Wake-ups for earlier times have already happened.</param>
    public void ScheduleTimer(Instant before)
    {
        var deadline = NextDeadline;
        if (_timer < before)
            _timer = Instant.Never;
        if (deadline >= _timer)
            return;

        _timer = deadline;
        _worker.Wake(Index, deadline);
    }

    void IPeerOutput.Send(Contact to, Frame frame)
    {
        if (_hostile is null)
            Send(to, frame);
        else if (_hostile.FilterOutgoing(frame) is { } instead)
            Send(to, instead);
    }

    private void Send(Contact to, Frame frame)
    {
        var receiver = ReferenceEquals(to, _lastSender.Contact) ? _lastSender.Index : _world.Directory.IndexOf(to.Id);
        if (_world.Deliveries is not null)
            _worker.Traffic.CountSent(frame, _world.Links.CrossesRegions(Index, receiver));
        if (frame is BroadcastFrame broadcast)
        {
            PayloadsSent += broadcast.Envelope.Count;
            _world.Observer?.Sent(receiver, broadcast);
            _world.Validation?.OnSent(Index, Contact.Id, broadcast);
        }

        if (frame is RouteFrame direct)
            _world.Requests?.OnSent(to, direct);

        _network.Send(to, receiver, frame);
    }

    void IPeerOutput.Signal(PeerSignal signal)
    {
        _world.Records?.OnSignal(this, signal, _worker.Now);
        switch (signal)
        {
            case LinkWanted wanted:
                _network.OpenWanted(wanted.Contact);
                break;
            case LinkUnwanted unwanted:
                _network.CloseUnwanted(unwanted.Contact);
                break;
            case DialBackWanted wanted:
                _network.DialBack(wanted);
                break;
            case SendQueuesWanted request when _world.Links.BandwidthOf(Index) is not null:
                _network.SampleQueues(request.ForBroadcasts);
                break;
            case SelfChanged changed:
                RoleChangedAt = _worker.Now;
                _network.OnOwnContactChanged(changed.Self);
                break;
            case SendCompleted sent:
                _world.Probes?.OnCompleted(sent, _worker.Now);
                break;
            case RequestReceived received:
                var asked = _world.Requests!.OnReceived(received.Request, UpSince);
                _network.PostToSelf(_worker.Now + asked.HandlerTime, Index, new PeerCommand.Respond(received.Request.Id, asked));
                break;
            case RequestCompleted ended:
                _world.Requests!.OnCompleted(ended, _worker.Now);
                break;
            case ChannelSignal channel:
                _world.Channels?.OnSignal(this, channel, _worker.Now);
                break;
            case ReachKnown count:
                _world.Probes?.OnCounted(count);
                break;
            case LookupCompleted completed:
                PendingOperations--;
                _world.Lookups?.Completed(this, completed.Result, _worker.Now);
                break;
            case LocateCompleted located:
                PendingOperations--;
                _world.Lookups?.Completed(this, located.Result, _worker.Now);
                break;
            case ClaimCompleted claim:
                _world.Claims?.Completed(claim.Result, _worker.Now);
                break;
            case ClaimConflict conflict:
                _world.Claims?.OnContradictionNotified(conflict.First.Key, Index, _worker.Now);
                break;
            case AbsenceNoticed or BroadcastsLost:
                _world.Observer?.Told(Index, signal);
                break;
            case ValidationWanted request:
                Validate(request);
                break;
            case BroadcastsDeclined declined:
                _world.Validation?.OnDeclined(Index, Contact.Id, declined);
                break;
            case AuthorMuted muted:
                _world.Validation!.OnMuted(Index, muted);
                break;
            case JoinCompleted or MaintenanceCompleted:
                PendingOperations--;
                break;
        }
    }

    void IPeerOutput.Deliver(EnvelopeBody body, int hops)
    {
        if (InternalMessageTypes.IsForApplication(body.Type, body.ClientId))
            _world.Bans?.OnDelivered(Index, _world.Directory.IndexOf(body.Origin), _worker.Now);
        if (body.Type is ClaimConflict.MessageType or Probes.MessageType)
            return;

        if (Junk.Is(body))
        {
            _world.Validation!.OnJunkDelivered(Index);
            return;
        }

        _world.Observer?.Delivered(body);
        _worker.Traffic.CountDelivered(hops, _world.Deliveries!.RecordDelivery(Index, DeliveryLog.NumberOf(body), _worker.Now));
    }

    private void Start(Instant now, NeighbourSnapshot? table = null)
    {
        var random = new RandomSource(StatelessRandom.Bits(_world.Options.Seed ^ StatelessRandom.Salt("peer"), (ulong)Index, _starts));
        UpSince = now;
        _peer = new LocalPeer(Contact, _world.Settings, ++_starts, random, now, this, table, _worker.Scratch);
        _network.Attach(_peer);
        _world.Records?.OnStarted(this, now);
        StartValidator();
        ApplyBans(now);
    }

    private void ApplyBans(Instant now)
    {
        if (_world.Bans is { } bans)
            _peer!.Handle(new HostCommand.UseBans(bans.ListOf(Index, now)), _network.OwnTime(now));
    }

    private void Validate(ValidationWanted request)
    {
        if (_world.Validators!.Answer(Index, request, _worker.Now) is not var (answer, delay))
            return;

        if (delay == TimeSpan.Zero)
            _peer!.Handle(answer, _network.OwnTime(_worker.Now));
        else
            _network.PostToSelf(_worker.Now + delay, Index, answer);
    }

    private void Resume(Instant since, Instant now, NeighbourSnapshot table)
    {
        PendingOperations = 1; // The join below.
        Start(since, table);
        _peer!.Join([], since);
        while (_peer.NextDeadline < now)
            _peer.Advance(_peer.NextDeadline);
    }

    private void Execute(PeerCommand command, Instant now)
    {
        var ownNow = _network.OwnTime(now);
        switch (command)
        {
            case PeerCommand.Join join:
                PendingOperations = 1;
                Start(now);
                _network.ResetOldLinks(now);
                _world.Deliveries?.Forget(Index);
                _world.Observer?.PeerStarted(Index, join.Seeds);
                _peer!.Join(join.Seeds, now);
                _world.Channels?.OnStarted(this, now);
                break;
            case PeerCommand.ReplaceRoutingTable replace when IsUp:
                Contact[] linked = [.. _peer!.Peer.Neighbours.Linked];
                Resume(replace.Since, now, replace.Table);
                foreach (var contact in linked)
                    _network.OnOpened(contact, now);

                break;
            case PeerCommand.Crash:
                _network.Detach(now);
                _peer = null;
                _waiting = null;
                PendingOperations = 0;
                _world.Channels?.OnCrashed(this);
                break;
            case PeerCommand.Sleep:
                _suspension = new Suspension(_world.Options.Sleep!);
                if (IsUp)
                    _network.Suspend(_suspension.OutlastsKeepAlive, now);

                break;
            case PeerCommand.Wake:
                Wake(_suspension!, now);
                break;
            case PeerCommand.EndLinks end:
                _network.ResetLinks(end.Links, now);
                break;
            case PeerCommand.ChangeBans when IsUp:
                ApplyBans(now);
                break;
            case PeerCommand.Maintain when IsUp:
                PendingOperations++;
                _peer!.Maintain(ownNow);
                break;
            case PeerCommand.FindNode find when IsUp:
                PendingOperations++;
                _world.Lookups?.Began(this, find.Target, now);
                _peer!.FindNode(find.Target, ownNow);
                break;
            case PeerCommand.Locate locate when IsUp:
                PendingOperations++;
                _world.Lookups?.Began(this, locate.Leaf, now);
                _peer!.Locate(locate.Leaf, ownNow);
                break;
            case PeerCommand.Send send when IsUp:
                _world.Probes!.OnSent(_peer!.Send(send.Target, Probes.MessageType, payload: default, ownNow), now);
                break;
            case PeerCommand.Ask ask when IsUp:
                _world.Requests!.Ask(_peer!, ask.Request, _world.Contacts[ask.Request.Target].Id, ownNow);
                break;
            case PeerCommand.Respond respond when IsUp:
                respond.Request.Respond(_peer!, respond.Id, ownNow);
                break;
            case PeerCommand.Count when IsUp:
                _peer!.BroadcastAcknowledged(Probes.MessageType, payload: default, Probes.CountLimit, ownNow);
                break;
            case PeerCommand.MakeClaim make when IsUp:
                _peer!.MakeClaim(_world.Claims!.BeginClaim(make.Number, make.IsContradiction, now), ownNow);
                break;
            case PeerCommand.FindClaim find when IsUp:
                _peer!.FindClaims(_world.Claims!.BeginSearch(find.Number, now), ownNow);
                break;
            case PeerCommand.Call call:
                call.Input(this, now);
                break;
            case PeerCommand.Publish publish when IsUp:
                Call(publish.Number, now);
                break;
            case PeerCommand.PublishJunk when IsUp && _peer!.Peer.Outbox.CapacityWithin(Publishing).Admits(Junk.Payload.Length):
                _world.Validation!.OnJunkPublished(Index);
                _peer.BroadcastPacked(Junk.MessageType, Junk.Payload, ownNow);
                break;
        }
    }

    private void Wake(Suspension suspension, Instant now)
    {
        _suspension = null;
        if (_peer is not null)
        {
            var noticed = suspension.NoticedSleep(now);
            _network.ClockLag = _world.Options.Sleep!.Length - noticed;

            // The wall clock is right again.
            _peer.Peer.TimeOrigin += _network.ClockLag;
            if (noticed > TimeSpan.Zero)
                _peer.Handle(new PeerWoke(noticed), _network.OwnTime(now));

            foreach (var item in suspension.TimeOuts)
                _network.OnLinkEvent(item with { Time = now });

            _network.Resume(suspension.OutlastsKeepAlive, now);
            while (NextDeadline < now)
                Advance(now);
        }

        foreach (var item in suspension.Commands)
            Execute((PeerCommand)item.Content!, now);
    }

    private void OnFrame(in SimulatedEvent item, Frame frame)
    {
        var from = _world.SenderOf(item);
        _lastSender = (from, item.Sender);
        _worker.Traffic.CountReceived(frame);
        _world.Channels?.OnFrame(this, item.Sender, frame);
        _network.OnFrame(from, item);
        if (_world.Validation is { } validation && _peer!.Peer.Neighbours.Role?.Primary?.Id == from.Id)
            validation.OnPrimary(Index, item.Sender);
        if (_hostile?.Delays(frame) == true)
            _network.PostToSelf(item.Time + HostileFilter.Delay, item.Sender, new DelayedBroadcast(frame));

        if (_world.HostileKeepers?.ForgeResponse(Index, frame) is { } lie)
            ((IPeerOutput)this).Send(from, lie);
        else if (!_network.TryTakeAnswer(from, frame))
            _peer!.Receive(from, _hostile?.FilterIncoming(frame) ?? frame, _network.OwnTime(item.Time));

        PublishWaiting(item.Time);
    }

    /// <summary>
    /// Delays a frame until the peer has received all of it and has processed earlier frames, if the peer's bandwidth or processing rate is
    /// limited. Returns whether it was rescheduled. A delay that ends within the worker's current time window is too short to matter.
    /// </summary>
    private bool TryPostpone(in SimulatedEvent item)
    {
        if (item.HasWaited || item.Content is not Frame frame || _peer is null || _suspension is not null)
            return false;

        var start = _network.Receive(item.Time, frame).Micros;
        if (_world.Options.Processing is { } perSecond)
        {
            start = Math.Max(start, _processingUntil);
            _processingUntil = start + Math.Max(1, 1_000_000 / perSecond);
        }

        if (!_worker.IsAfterWindow(new Instant(start)))
            return false;

        _worker.Post(item with { Time = new Instant(start), HasWaited = true });
        return true;
    }

    /// <summary>Publishes a broadcast, lets it wait, or refuses it.</summary>
    private void Call(int number, Instant now)
    {
        _world.Deliveries!.RecordCall(number, Index, now);
        _waiting ??= new WaitingPublications<int>(Publishing);
        if (_waiting.Count == 0 && HasCapacityFor(number))
        {
            Publish(number, now);
            return;
        }

        // A simulated peer takes no time to publish, so only back-pressure makes a call wait.
        _waiting.SetBackPressured(true);
        if (_waiting.HasRoom)
            _waiting.Add(number, now);
        else
            _worker.Traffic.Refused++;
    }

    /// <summary>Publishes waiting broadcasts as far as flow control allows, as a live peer does.</summary>
    private void PublishWaiting(Instant now)
    {
        if (_waiting is null)
            return;

        while (_waiting.TryPeek(out var number) && HasCapacityFor(number))
        {
            _waiting.RemoveNext();
            Publish(number, now);
        }

        while (_waiting.TryExpire(now, out _))
            _worker.Traffic.Refused++;
    }

    /// <summary>A light message passes the backlog of its links.</summary>
    private bool HasCapacityFor(int number)
    {
        var length = _world.PayloadOf(number).Length;
        var outbox = _peer!.Peer.Outbox;
        return outbox.CapacityWithin(Publishing).Admits(length) && (length < outbox.LightAllowance || !_network.AreMostLinksFull);
    }

    private void Publish(int number, Instant now)
    {
        _world.Deliveries!.RecordPublished(number, Index, now);
        if (_world.Validators?.IsInternal(number) == true)
            _peer!.BroadcastPacked(InternalMessageTypes.Topic, DeliveryLog.NumberedPayloadOf(number), _network.OwnTime(now));
        else if (_world.Validators?.ContentOf(number) is not null)
            PublishRepeated(number, _network.OwnTime(now));
        else
            _peer!.BroadcastPacked(DeliveryLog.MessageTypeOf(number), _world.PayloadOf(number), _network.OwnTime(now));
    }

    private void PublishRepeated(int number, Instant ownNow)
    {
        _peer!.BroadcastPacked(DeliveryLog.RepeatedType, DeliveryLog.NumberedPayloadOf(number, _world.PayloadOf(number).Length), ownNow);
        if (_world.Validators!.ContentIdAt(Index, number) is { } contentId)
            _peer.Peer.Features.Broadcasts.MarkContentSeen(contentId, ownNow);
    }

    private void NotifyObserver(in SimulatedEvent item)
    {
        if (_world.Observer is { } observer && item.Content is BroadcastFrame frame)
            observer.Arrived(Index, frame, IsUp && _suspension is null, item.Time);
    }

    private void AddToTrace(in SimulatedEvent item) =>
        _traceHash = StatelessRandom.Mix(
            _traceHash ^ (ulong)item.Time.Micros ^ ((ulong)(uint)item.Sender << 40) ^ ((ulong)item.Sequence << 8));
}
