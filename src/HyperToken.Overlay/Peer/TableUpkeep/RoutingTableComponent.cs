using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Kademlia;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Peer;

/// <summary>
/// Owns a peer's <see cref="RoutingTable"/>. It applies what other components learn about contacts, pings old contacts before it evicts
/// them, retries dormant ones (those evicted after failing), and publishes snapshots.
/// </summary>
internal sealed class RoutingTableComponent
{
    private readonly KademliaSettings _settings;
    private RoutingTable _table;
    private ProbeSet _probes;
    private bool _isLeaf;
    private SuspectSet _suspects;
    private SnapshotPublisher _snapshots;
    private Instant _nextProbe;
    private StaleProbes _stale;
    private RoundOfProbes? _round;
    private HandshakeRoundTrips? _handshakes;

    /// <summary>Creates the component with an empty table or from a snapshot.</summary>
    /// <param name="self">The id of the peer that owns the table.</param>
    /// <param name="settings">Limits and intervals.</param>
    /// <param name="now">The current time.</param>
    /// <param name="table">The contacts to start with, or null.</param>
    /// <param name="mode">The peer's mode. The table of a leaf stays empty and sends no pings until the leaf becomes a supernode.</param>
    public RoutingTableComponent(
        PeerId self, KademliaSettings settings, Instant now, NeighbourSnapshot? table = null, ContactMode mode = ContactMode.Server)
    {
        ArgumentNullException.ThrowIfNull(settings);
        _settings = settings;
        _table = table is null ? new RoutingTable(self, settings) : new RoutingTable(table, settings, now);
        _snapshots = new SnapshotPublisher(_table.Snapshot(), settings.SnapshotInterval);
        _probes = new ProbeSet(settings);
        _nextProbe = now + settings.ProbeInterval;
        _isLeaf = mode == ContactMode.Leaf;
    }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _isLeaf ? SnapshotDue : Instant.Min(Instant.Min(_nextProbe, _probes.NextDeadline), SnapshotDue);

    /// <summary>The number of contacts that were evicted after failing.</summary>
    public int DormantCount => _table.Dormant.Count;

    /// <summary>The peer's own address. Contacts in its IP network are exempt from the limit per network.</summary>
    public string OwnAddress
    {
        get => _table.OwnAddress;
        set => _table.OwnAddress = value;
    }

    /// <summary>
    /// Whether opening a link takes time. The first exchange with a contact then says little about its round trip. A ping follows, unless
    /// the link's handshake has just measured it.
    /// </summary>
    internal bool AreLinksCostly { get; init; }

    private Instant SnapshotDue => _snapshots.DueAt(_table);

    /// <summary>
    /// Restores the contacts of an earlier snapshot after a restart. Contacts that had failed to respond stay marked as suspects. Requests
    /// made before the restart may be lost, which the host reports with a <see cref="TableRestarted"/> signal.
    /// </summary>
    public void Restore(NeighbourSnapshot snapshot, Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        for (var bucket = PeerId.Bits - 1; bucket >= snapshot.LowestBucket; bucket--)
        {
            foreach (ref readonly var entry in snapshot.Bucket(bucket))
                Restore(entry);
        }

        _snapshots.Publish(_table, now, output);
    }

    /// <summary>Processes a signal that <see cref="PeerWiring"/> addresses to the table.</summary>
    public void Handle(PeerSignal signal, Instant now, IPeerOutput output)
    {
        switch (signal)
        {
            case ContactSeen or ContactsSeen or PingAnswered or LinkOpened when _isLeaf:
                break;
            case SelfChanged { Self: { Mode: ContactMode.Server } self }:
                OwnAddress = self.Address;
                _isLeaf = false;
                _nextProbe = now + _settings.ProbeInterval;
                break;
            case MeshUnwanted:
                BecomeLeaf(now, output);
                break;
            case ContactSeen seen:
                OnSeen(seen.Contact, now, output);
                break;
            case ContactsSeen many:
                foreach (var contact in many.Contacts)
                    OnSeenEarlier(contact, now, output);
                break;
            case ContactSuspected suspected when !IsAtAnotherAddress(signal):
                OnSuspected(suspected.Contact, now, output);
                break;
            case ContactDistrusted distrusted when _table.HasReplacementFor(distrusted.Contact.Id):
                OnFailed(distrusted.Contact, refused: true, now, output);
                break;
            case RoundTripMeasured measured:
                // The first exchange over a link may have waited for its handshake, and a handshake for a process that has just started.
                var handshake = _handshakes?.Take(measured.Contact) ?? TimeSpan.MaxValue;
                _table.Measured(measured.Contact, Durations.Shorter(handshake, measured.RoundTrip));
                break;
            case LinkOpened { RoundTrip: { } roundTrip } opened:
                (_handshakes ??= new HandshakeRoundTrips()).Add(opened.Contact.Id, roundTrip);
                break;
            case QueryReceived query:
                output.Send(query.From, new FindNodeReplyFrame(query.Request, ClosestFor(query)));
                break;
            case PingAnswered pong:
                OnPong(pong, now, output);
                break;
            case ContactFailed or SendFailed when IsAtAnotherAddress(signal):
                break;
            case ContactFailed failed:
                OnFailed(failed.Contact, failed.Refused, now, output, hasLeft: failed.Refused);
                break;
            case SendFailed failed:
                OnFailed(failed.Contact, refused: true, now, output);
                break;
            case LinkClosed closed:
                // A lost link does not prove that the contact is dead, so ping it. An earlier ping over that link may never
                // arrive.
                _probes.Forget(closed.Contact.Id);
                _probes.Ping(closed.Contact, now, output);
                break;
            case BucketTouched touched:
                _table.Touch(touched.Bucket, now);
                break;
            case SettleTable settle:
                _snapshots.Publish(_table, now, output);
                output.Signal(new TableSettled(settle.Purpose));
                break;
            case ProbeAll:
                _snapshots.Publish(_table, now, output);
                _round = new RoundOfProbes(_table.Snapshot());
                break;
        }

        EndTurn(now, output);
    }

    /// <summary>Does everything that is due: time-outs, regular pings, bucket refreshes and snapshots.</summary>
    public void Advance(Instant now, IPeerOutput output)
    {
        ArgumentNullException.ThrowIfNull(output);
        while (!_isLeaf && _probes.TryTakeTimedOut(now, out var silent))
            OnFailed(silent, refused: false, now, output);

        if (!_isLeaf && _nextProbe <= now)
        {
            _nextProbe = now + _settings.ProbeInterval;
            if (_table.Dormant.Next() is { } dormant)
                _probes.Ping(dormant, now, output);

            _suspects.PingAll(_probes, now, output);
            if (_stale.Next(_table, _settings, now) is { } stale)
                _probes.Ping(stale, now, output);

            if (_table.UntouchedSince(now - _settings.BucketRefresh) is >= 0 and var bucket)
            {
                _table.Touch(bucket, now);
                output.Signal(new BucketStale(bucket));
            }
        }

        EndTurn(now, output);
    }

    /// <summary>
    /// Whether a failure concerns an old address. Other peers may still spread an address that the contact has left, so a
    /// failure there says nothing about the contact. A newer record without an address is that of a leaf, and does count.
    /// </summary>
    private bool IsAtAnotherAddress(PeerSignal signal)
    {
        var failed = signal switch
        {
            SendFailed unsent => unsent.Contact,
            ContactSuspected silent => silent.Contact,
            _ => ((ContactFailed)signal).Contact,
        };
        return failed.Address != Contact.InProcessAddress
            && _snapshots.Latest.Find(failed.Id) is { } known
            && known.Address != failed.Address
            && (failed.IsDialable || failed.Sequence < known.Sequence);
    }

    private void BecomeLeaf(Instant now, IPeerOutput output)
    {
        _isLeaf = true;
        _table = new RoutingTable(_table.Self, _settings) { OwnAddress = OwnAddress };
        _probes = new ProbeSet(_settings);
        _suspects = default;
        _snapshots.Publish(_table, now, output);

        // A leaf ignores pongs, so the round would never end by itself.
        if (_round is { } round)
            EndRound(round, now, output);
    }

    private void Restore(in TableEntry entry)
    {
        _table.Seen(entry.Contact, entry.LastSeen);
        if (entry.IsSuspect)
            TrackSuspect(entry.Contact);

        for (var failure = 0; failure < entry.Failures; failure++)
            _table.Failed(entry.Contact.Id, refused: false, entry.LastSeen);

        if (entry.RoundTrip is { } roundTrip)
            _table.Measured(entry.Contact.Id, roundTrip);
    }

    /// <summary>Returns the closest contacts, without suspects and without the asking peer.</summary>
    private Contact[] ClosestFor(QueryReceived query)
    {
        var closest = new Contact[Math.Min(Math.Min(query.Count, _settings.AnswerSize), _table.Count)];
        var found = _table.Closest(query.Target, closest, skipSuspects: true, butNot: query.From);
        return found == closest.Length ? closest : closest[..found];
    }

    private void OnSeen(Contact contact, Instant now, IPeerOutput output)
    {
        if (_table.Dormant.Contains(contact.Id))
            output.Signal(new ContactReturned(contact));

        switch (Refresh(contact, now, output))
        {
            case SeenOutcome.Added:
                _snapshots.MarkUrgent();
                output.Signal(new ContactAdded(contact));
                if (_handshakes?.Find(contact.Id) is { } roundTrip)
                    _table.Measured(contact.Id, roundTrip);
                else if (AreLinksCostly)
                    _probes.Ping(contact, now, output);
                break;
            case SeenOutcome.Waiting:
                // Ping before evicting: a newcomer gets a place only if the least recently seen contact does not answer.
                var bucket = _table.Self.DistanceTo(contact.Id).BucketIndex;
                if (_table.LeastRecentlySeen(bucket) is { } oldest && oldest.LastSeen + _settings.FreshFor < now)
                    _probes.Ping(oldest.Contact, now, output);
                break;
            case SeenOutcome.Crowded:
                output.Signal(new ContactOverSubnetLimit(contact));
                break;
        }
    }

    /// <summary>
    /// Applies a delayed report about a contact. It may refresh the contact or put it into the replacement cache. A contact that has failed
    /// meanwhile is only pinged: the reported frame may predate the failure.
    /// </summary>
    private void OnSeenEarlier(Contact contact, Instant now, IPeerOutput output)
    {
        if (_suspects.Contains(contact.Id) || _table.Dormant.Contains(contact.Id))
            _probes.Ping(contact, now, output);
        else if (_table.Contains(contact.Id))
            Refresh(contact, now, output);
        else if (!_table.HasRoomFor(contact.Id))
            OnSeen(contact, now, output); // Offers it to the replacement cache. A delayed report never fills a free place.
    }

    private SeenOutcome Refresh(Contact contact, Instant now, IPeerOutput output)
    {
        _suspects.Remove(contact.Id, out var hadOutage);
        if (hadOutage)
            output.Signal(new ContactReturned(contact));

        return _table.Seen(contact, now);
    }

    private void OnPong(PingAnswered pong, Instant now, IPeerOutput output)
    {
        if (_probes.TryComplete(pong.From.Id, pong.Request, now) is { } roundTrip)
            _table.Measured(pong.From.Id, roundTrip);

        _round?.MarkDone(pong.From.Id);

        // The contact has become a leaf and its announcement was lost.
        if (pong.From.Mode == ContactMode.Leaf)
            OnFailed(pong.From, refused: true, now, output, hasLeft: true);
        else
            OnSeen(pong.From, now, output);
    }

    /// <summary>
    /// Suspects a contact that did not answer a broadcast frame or a query. The frame may simply have been lost, so only unanswered pings
    /// can evict the contact.
    /// </summary>
    private void OnSuspected(Contact contact, Instant now, IPeerOutput output)
    {
        var becameSuspect = _table.Suspect(contact.Id);
        if (!becameSuspect)
            return;

        TrackSuspect(contact);
        _probes.Ping(contact, now, output);
    }

    private void OnFailed(Contact contact, bool refused, Instant now, IPeerOutput output, bool hasLeft = false)
    {
        if (_table.Contains(contact.Id))
            _stale.OnFailure();

        _probes.Forget(contact.Id);
        var outcome = _table.Failed(contact.Id, refused, now);
        _round?.OnFailure(contact, isGone: refused || outcome.Evicted is not null);
        if (outcome.Evicted is null)
        {
            if (_table.Contains(contact.Id))
            {
                _suspects.AddFailed(contact);
                _snapshots.MarkUrgent();
            }

            return;
        }

        _snapshots.MarkUrgent();
        _suspects.Remove(contact.Id, out _);
        output.Signal(new ContactEvicted(outcome.Evicted) { HasLeft = hasLeft });
        if (outcome.Promoted is null)
            return;

        // The promoted contact may have waited in the cache for long, so a running maintenance round has to ping it too.
        _round?.Add(outcome.Promoted);
        output.Signal(new ContactAdded(outcome.Promoted));
    }

    private void TrackSuspect(Contact contact)
    {
        _snapshots.MarkUrgent();
        _suspects.Add(contact);
    }

    /// <summary>
    /// Continues a maintenance round, and publishes a snapshot if one is due. Contacts that were added, evicted or fell silent are
    /// published at once, because an outdated table misroutes messages.
    /// </summary>
    private void EndTurn(Instant now, IPeerOutput output)
    {
        if (_round is { } round)
        {
            round.SendPings(_probes, now, output);
            if (round.IsFinished)
                EndRound(round, now, output);
        }

        _snapshots.PublishIfDue(_table, now, output);
    }

    private void EndRound(RoundOfProbes round, Instant now, IPeerOutput output)
    {
        _round = null;
        _snapshots.Publish(_table, now, output);
        output.Signal(new ProbesFinished(round.Pinged, round.Failed));
    }
}
