using Google.Protobuf;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Wire;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Shares rooms with the relays that need them (docs/explanation/federation.md). It connects the classes of this folder, and passes them
/// their messages and the time.
/// </summary>
internal sealed class RoomHomes
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);

    private readonly PeerId _self;
    private readonly RelayProfile _profile;
    private readonly RoomList _rooms;
    private readonly RelayCounters _counters;
    private readonly RoomChannel _channel;
    private readonly RoomExchange _exchange;
    private readonly RoomEventReceiver _receiver;
    private readonly Seats _seats;
    private readonly RoomUpkeep _upkeep;
    private bool _hasHadRooms;
    private Instant _tickAt;

    public RoomHomes(
        PeerId self, RelaySettings settings, RelayProfile profile, RoomList rooms, RoomMoves moves, RoomSnapshots snapshots,
        RoomArchive archive, RemotePosts posts, RemoteRelayList relays, LetterSender letters, HeldLetters heldLetters, RelayStartup start,
        RelayCounters counters)
    {
        _self = self;
        _profile = profile;
        _rooms = rooms;
        Archive = archive;
        _counters = counters;
        Placement = new RoomPlacement(self, profile, relays);
        Missing = new MissingRelays(self, profile, relays, Placement);
        Unmet = new UnmetRelays(self, settings, relays, Placement, Missing, start);
        _channel = new RoomChannel(settings, letters);
        Open = new OpenRooms(settings, Placement, archive, counters);
        Events = new RoomEventSender(settings, Open, relays, _channel);
        _exchange = new RoomExchange(settings, Open, rooms, snapshots, relays, _channel);
        _seats = new Seats(settings.Rooms, Open, rooms, _channel);
        _receiver = new RoomEventReceiver(settings, rooms, moves, snapshots, posts, _exchange, _seats, heldLetters, counters);
        HandOver = new RoomHandOver(Placement, Open, archive, snapshots, Events, _channel);
        Saves = new SaveEchoes(settings.Rooms, rooms, archive, Placement, HandOver);
        _upkeep = new RoomUpkeep(Open, rooms, _exchange, _receiver, HandOver, _channel);
        Admission = new RoomAdmission(Open, rooms, Placement, Missing, Unmet, _exchange, _seats, start);
        Census = new RoomCensus(Placement, Missing, Unmet, Open, rooms, archive, _channel);
        Obsolete = new ObsoleteStates(rooms.Ends, rooms, archive, Placement, HandOver, start);
        Eraser = new RoomEraser(rooms.Ends, Obsolete, archive, relays, Missing, Unmet, _channel, start);
        relays.ProfileReceived = Missing.OnHeartbeat;
        rooms.Ends.Listener = Obsolete;
        rooms.RetentionEnded = Obsolete.OnRetentionEnded;
        rooms.MayHaveMissedEnd = (code, now) => Admission.IsProvisional(code) || start.MayLackRelays(now);
        snapshots.Admits = Obsolete.Admits;
        archive.JudgeFile = Obsolete.JudgeFile;
        _channel.AddProof = Obsolete.AddProof;
    }

    public RoomPlacement Placement { get; }

    public MissingRelays Missing { get; }

    public UnmetRelays Unmet { get; }

    public OpenRooms Open { get; }

    public RoomArchive Archive { get; }

    public RoomEventSender Events { get; }

    public RoomAdmission Admission { get; }

    public RoomCensus Census { get; }

    public RoomHandOver HandOver { get; }

    public SaveEchoes Saves { get; }

    public RoomEraser Eraser { get; }

    public ObsoleteStates Obsolete { get; }

    /// <summary>Whether a message has come that may end a client's wait. The caller resets this.</summary>
    public bool HasProgress { get; set; }

    /// <summary>Whether the homes in the present view have all rooms of this relay.</summary>
    public bool IsSettled => HandOver.IsSettled && Open.All.All(open => open.ViewVersion == Placement.Version && !open.IsMoving);

    /// <summary>A relay without rooms in memory ticks only with its heartbeat.</summary>
    public Instant NextDeadline => HandOver.HasWork
        ? Instant.Zero
        : Instant.Min(Census.NextDeadline, Open.All.Count + _rooms.All.Count > 0 || Eraser.HasRequests ? _tickAt : Instant.Never);

    public void Advance(Instant now)
    {
        Census.Advance(now);
        if (now < _tickAt)
            return;

        _tickAt = now + TickInterval;
        _hasHadRooms |= Open.All.Count > 0;
        foreach (var relay in Placement.Others.Where(relay => relay.NeedsReset))
            Reset(relay, now);

        // The upkeep forgets which relays have denied a room, so the admission looks first.
        Admission.Tick(now);
        _upkeep.Tick(now);
        _seats.Tick(now);
        Eraser.Tick(now);
        HandOver.Tick(now);
        Archive.Unload(code => Open.Find(code) is not null, now);
        _profile.SettledView = IsSettled ? Placement.ViewHash : 0;
        _profile.UnsettledRooms = (uint)HandOver.UnsettledCount;
        Missing.Tick(now);
    }

    /// <summary>Brings the parts of the relay's profile up to date that must not lag behind, because others rely on them.</summary>
    public void PrepareHeartbeat(string ownAddress)
    {
        if (Unmet.HasRestarted || Archive.HasFoundRooms)
            Missing.OnRestartedAt(ownAddress);

        _profile.HasNoRooms = !Archive.IsListing && _rooms.All.Count + Archive.Stored.Count == 0;
        _profile.IsNew = Unmet.IsNew;
        _profile.ExpectsRelays = Unmet.ExpectsRelays;
        _profile.RelayCount = (uint)Unmet.Spread;
    }

    /// <summary>Sends what this turn has queued.</summary>
    public void Flush(RelayTurn turn)
    {
        HandOver.Advance(turn.Now);
        _rooms.Ends.Publish(_channel.PageBytes, turn);
        _channel.Flush(turn);
    }

    public void OnClientChanged(RelayClient client, ClientState state, Instant now)
    {
        Events.OnClientChanged(client, state, now);
        if (state.HasLeft || Open.Find(state.Room) is not { } open)
            return;

        open.IsLive = true;
        _seats.OnEntered(open.Code, state.Member);
    }

    public void OnRelayRemoved(RemoteRelay relay, Departure departure, Instant now)
    {
        Missing.OnRemoved(relay, departure, now);
        _upkeep.OnRelayRemoved(relay, departure, now);
        _channel.Forget(relay);
    }

    public void OnBroadcast(RemoteRelay from, RoomMessage message, Instant now)
    {
        if (IsEvent(message) && Open.Find(message.Room) is { } open && open.Find(from) is { NextEvent: not null } holder
            && !message.Except.Contains(_self.Prefix))
            _receiver.OnEvent(open, holder, message, now);
    }

    public void OnLetter(RemoteRelay from, ByteString bytes, Instant now)
    {
        switch (ProtobufReader.TryParse(RoomMessage.Parser, bytes.Span))
        {
            case { Reset: true }:
                _upkeep.Restart(from, now);
                break;
            case { WantsCensus: true }:
                Census.OnRequest(from, now);
                break;
            case { Census: { } census }:
                Census.OnResponse(from, census, now);
                break;
            case { } message when EnvelopeFields.NormalizeRoomCode(message.Room) == message.Room:
                OnRoomMessage(from, message, now);
                break;
            default:
                _counters.Refused++;
                break;
        }
    }

    private static bool IsEvent(RoomMessage message) => message is { Client: not null } or { Broadcast: not null } or { Writes: not null };

    private void OnRoomMessage(RemoteRelay from, RoomMessage message, Instant now)
    {
        Obsolete.ApplyProof(message, now);
        var open = Open.Find(message.Room);
        if (message.Erase)
            Eraser.OnRequest(from, message, now);
        else if (message.Erased)
            Eraser.OnResponse(from, message);
        else if (message.Offer is not null)
            HandOver.OnOffer(from, message, now);
        else if (message.WantsState || message.Receipt)
            HandOver.OnResponse(from, message, now);
        else if (message.Fetch is not null)
            OnFetch(from, message, isOpen: open is not null, now);
        else if (open?.Find(from) is { } holder)
            OnMessageOf(holder, open, message, now);
    }

    /// <summary>A relay that cannot open a room stays silent, and is asked again. To deny the room would make it seem new.</summary>
    private void OnFetch(RemoteRelay from, RoomMessage message, bool isOpen, Instant now)
    {
        if (!isOpen && !message.Fetch.IsForHome && (message.Fetch.IsResponse || !Archive.MayHave(message.Room, now)))
            _channel.Send(from, new RoomMessage { Room = message.Room, Number = message.Number, Close = true }, now);
        else if (Open.TryOpen(message.Room, now) is { } open)
            _exchange.OnFetch(open, from, message, now);
    }

    private void OnMessageOf(Holder holder, OpenRoom open, RoomMessage message, Instant now)
    {
        HasProgress |= message is { Broadcast: null, Writes: null };
        if (IsEvent(message))
            _receiver.OnEvent(open, holder, message, now);
        else if (message.Roster is { } roster)
            _receiver.OnRoster(open, holder, roster, now);
        else if (message.Copy is { Page: not null } copy)
            _exchange.OnCopy(open, holder, message.Number, copy, now);
        else if (message.Close)
            _upkeep.OnClosedAt(open, holder, isDenial: message.Number >= holder.Greeting, now);
        else if (message.SeatRequest is { } request)
            _seats.OnRequest(open, holder.Relay, request, now);
        else if (message.Seat is { } seat)
            _seats.OnResponse(open, seat);
    }

    private void Reset(RemoteRelay relay, Instant now)
    {
        relay.NeedsReset = false;
        if (!_hasHadRooms)
            return;

        _channel.Send(relay, new RoomMessage { Reset = true }, now);
        _upkeep.Restart(relay, now);
    }
}
