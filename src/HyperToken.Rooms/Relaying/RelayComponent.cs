using System.Globalization;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Claims;
using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Overlay.Wire;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;
using Claim = HyperToken.Overlay.Claims.Claim;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The logic of a relay: its clients, who receives which message, and the exchange with other relays. It speaks the protocol of
/// HyperToken's clients (docs/reference/protocol.md) and belongs to one overlay peer. Relays whose peers share an overlay form one network.
/// The <i>host</i> is the code that runs the component and does its I/O. Instances are not thread-safe.
/// </summary>
internal sealed class RelayComponent
{
    /// <summary>The type of messages between relays; see <see cref="IsBetweenRelays"/>.</summary>
    public const string MessageType = InternalMessageTypes.Relay;

    private readonly PeerId _self;
    private readonly Func<ulong> _secrets;
    private readonly RelaySettings _settings;
    private readonly ClientList _clients;
    private readonly Evictions _evictions = new();
    private readonly TokenExpiry _tokens;
    private readonly RoomList _rooms;
    private readonly RoomMoves _moves;
    private readonly RelayStartup _start;
    private readonly RoomSync _sync;
    private readonly RoomRequests _roomRequests;
    private readonly SessionList _sessions;
    private readonly JsModuleRequests _jsModule;
    private readonly ClaimRequests _claims;
    private readonly PageChannelList _channels;
    private readonly ChannelRequests _channelRequests;
    private readonly Greeter _greeter;
    private readonly ClientRouter _router;
    private readonly PresencePublisher _presence;
    private readonly RemoteClientList _remoteClients;
    private readonly RemoteRelayList _relays;
    private readonly LetterSender _letterSender;
    private readonly LetterReceiver _letterReceiver;
    private readonly OverlayReceiver _overlay;

    /// <param name="self">The relay's peer.</param>
    /// <param name="settings">The relay's settings.</param>
    /// <param name="secrets">Returns 64 bits from a cryptographic random source, for client ids and room codes.</param>
    public RelayComponent(PeerId self, RelaySettings settings, Func<ulong> secrets)
    {
        ArgumentNullException.ThrowIfNull(settings);
        _self = self;
        _secrets = secrets;
        _settings = settings;
        _clients = new ClientList(settings.MaxLocalPresence, Counters);
        _tokens = new TokenExpiry(_clients, _evictions);
        _sessions = new SessionList(settings.ResumeLimit, Counters);
        _jsModule = new JsModuleRequests(settings, Counters);
        var sequencer = new RelaySequencer(secrets);
        var syncs = new SyncQueue();
        _presence = new PresencePublisher(settings, _clients, sequencer);
        RemovedUsers = new RemovedUsers(_clients, _evictions, _presence.Profile, _jsModule, Counters);
        var ends = new RoomEnds(_presence.Profile, now => now.ToDate(TimeOrigin).ToUnixTimeMilliseconds(), Counters);
        _rooms = new RoomList(settings, ends, _evictions, Counters);
        _moves = new RoomMoves(_rooms, _clients, _presence, Counters);
        Snapshots = new RoomSnapshots(settings, _rooms, Counters);
        var archive = new RoomArchive(settings.Rooms, _rooms, Snapshots);
        var posts = new RemotePosts(settings, _rooms, Counters);
        _remoteClients = new RemoteClientList(settings, _clients, _rooms, Counters);
        _letterReceiver = new LetterReceiver(settings, _clients, _rooms, _presence, syncs, Counters);
        _relays = new RemoteRelayList(settings, _presence, _remoteClients, _letterReceiver, syncs, Counters);
        Outdated = new OutdatedRelays(settings, _relays);
        _claims = new ClaimRequests(_clients, secrets, Counters);
        _channels = new PageChannelList(self, settings, secrets, Counters);
        _channelRequests = new ChannelRequests(settings, _channels, Counters);
        _greeter = new Greeter(_clients, _remoteClients, _relays, _rooms, _jsModule, secrets);
        _letterSender = new LetterSender(settings, _presence, _relays, Counters);
        _start = new RelayStartup(settings, _relays, syncs);
        _sync = new RoomSync(settings, ends, RemovedUsers, syncs, _start, _letterSender, Counters);

        Homes = new(
            self, settings, _presence.Profile, _rooms, _moves, Snapshots, archive, posts, _relays, _letterSender, _letterReceiver.Held,
            _start, Counters);
        Mover = new PageMover(_clients, _rooms, Homes.Open, Homes.Placement, _evictions);
        Drain = new RelayDrain(settings, _presence, _relays, Homes, RemovedUsers, _start, syncs, _letterSender, _clients, Mover);
        _presence.Changed = Homes.OnClientChanged;
        _presence.PreparingHeartbeat = Homes.PrepareHeartbeat;
        _relays.Removed = Homes.OnRelayRemoved;
        _letterReceiver.RoomLetterReceived = Homes.OnLetter;
        _letterReceiver.FindHolder = (room, relay) => Homes.Open.Find(room)?.Find(relay);

        var sender = new OverlaySender(self, settings, _presence, _relays, Homes.Events, _letterSender, Counters);
        var members = new MemberRequests(settings, secrets, _rooms, _moves, sequencer, _jsModule, sender, Homes.Saves, Counters);
        _roomRequests = new RoomRequests(settings, secrets, _rooms, _moves, members, _greeter, _start, Homes.Admission, _relays, Counters);
        _router = new ClientRouter(
            settings, _clients, _rooms, _roomRequests, members, _claims, _channelRequests, _jsModule, _tokens, _letterReceiver, sender,
            Counters);
        _overlay = new OverlayReceiver(
            settings, _rooms, Homes, RemovedUsers, _router, _relays, Outdated, _letterSender, _letterReceiver, Counters);
    }

    /// <summary>The number of clients, including disconnected ones that may still resume.</summary>
    public int Clients => _clients.Count;

    /// <summary>The number of other relays in the network.</summary>
    public int Relays => _relays.Count;

    /// <summary>The number of clients of other relays.</summary>
    public int RemoteClients => _remoteClients.Count + _relays.UnlistedClients;

    /// <summary>How the clients reach each other. Each read recomputes the report.</summary>
    public PathReport Paths => PathReport.Of(_clients.All);

    /// <summary>
    /// The date that corresponds to <see cref="Instant.Zero"/>, for credentials that expire. The host sets it again from time to time,
    /// because the clock of its machine may have been wrong.
    /// </summary>
    public DateTimeOffset TimeOrigin
    {
        get => _jsModule.TimeOrigin;
        set => _jsModule.TimeOrigin = value;
    }

    /// <summary>
    /// Whether the relay's peer has no link. Heartbeats are skipped then: they have no receiver, and are most of an idle relay's work.
    /// </summary>
    internal bool IsAlone
    {
        get => _start.IsAlone;
        set => _start.IsAlone = value;
    }

    /// <inheritdoc cref="RelayStartup.AdmitsRelays"/>
    internal bool AdmitsRelays
    {
        set => _start.AdmitsRelays = value;
    }

    /// <summary>Whether the relay's peer responds to status requests. Only then does a missing response mean that it is silent.</summary>
    internal bool AnswersStatus
    {
        set => _presence.Profile.AnswersStatus = value;
    }

    internal RoomList Rooms => _rooms;

    internal RoomHomes Homes { get; }

    /// <summary>The relay's part in its node's life cycle.</summary>
    internal RelayDrain Drain { get; }

    internal PageMover Mover { get; }

    internal OutdatedRelays Outdated { get; }

    internal RoomSnapshots Snapshots { get; }

    /// <summary>Lets the host remove users. It must not connect a client whose user is refused.</summary>
    internal RemovedUsers RemovedUsers { get; }

    /// <summary>The relay's counters.</summary>
    public RelayCounters Counters { get; } = new();

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.EarliestOf(
        _overlay.NextDeadline,
        _roomRequests.NextDeadline,
        _letterSender.NextDeadline,
        _letterReceiver.NextDeadline,
        _presence.NextDeadline,
        _greeter.NextDeadline,
        _channels.NextDeadline,
        _rooms.NextDeadline,
        _start.NextDeadline,
        _sync.NextDeadline,
        Homes.NextDeadline,
        _tokens.NextDeadline,
        Mover.NextDeadline,
        _evictions.NextDeadline,
        _sessions.NextDeadline);

    /// <summary>Whether a message is internal to relays. Peers forward such messages but do not pass them to their application.</summary>
    /// <param name="message">A message of the overlay.</param>
    public static bool IsBetweenRelays(EnvelopeBody message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return message.ClientId is null && message.Type == MessageType;
    }

    /// <summary>
    /// Adds a client that has connected. It gets a welcome and the list of other clients. Clients outside rooms are notified.
    /// </summary>
    /// <param name="port">Sends messages to the client.</param>
    /// <param name="now">The current time.</param>
    public RelayClient Connect(IClientPort port, Instant now) => Connect([port], now)[0];

    /// <summary>
    /// Adds clients that have connected at about the same time. This takes less work and memory than one after the other.
    /// </summary>
    /// <param name="ports">Send messages to the clients.</param>
    /// <param name="now">The current time.</param>
    public IReadOnlyList<RelayClient> Connect(IReadOnlyList<IClientPort> ports, Instant now)
    {
        ArgumentNullException.ThrowIfNull(ports);
        var newcomers = ports.Select(CreateClient).ToArray();
        _greeter.Welcome(newcomers, now);
        var inLobby = newcomers.Where(client => client.Traits.StartsInLobby).ToArray();
        var announced = Array.FindAll(inLobby, _clients.TryAnnounce);
        _rooms.Lobby.Send(new MessageBatch(announced.Select(client => client.JoinedNotice)));
        foreach (var client in newcomers)
        {
            _clients.Add(client);
            if (client.Traits.StartsInLobby)
                _rooms.Lobby.Add(client);

            _presence.NoteChange(client, now);
            if (Clients + RemoteClients <= _settings.MaxPresence)
                _presence.List(client, now);

            _tokens.OnConnected(client, now);
        }

        _greeter.SendClientList(inLobby);
        return newcomers;
    }

    /// <summary>Removes a client whose connection has ended.</summary>
    public void Disconnect(RelayClient client, Instant now) => Disconnect([client], now);

    /// <summary>Removes clients that have disconnected at about the same time. They get no notices about each other.</summary>
    public void Disconnect(IReadOnlyList<RelayClient> clients, Instant now)
    {
        ArgumentNullException.ThrowIfNull(clients);
        List<RelayClient> gone = [];
        foreach (var client in clients)
        {
            if (_clients.Remove(client))
                gone.Add(client);
        }

        foreach (var client in gone)
        {
            _sessions.Remove(client);
            _roomRequests.Cancel(client);
            _channels.RemoveFromAll(client);
            _presence.NoteChange(client, now, hasLeft: true);
        }

        _moves.Remove(gone, now);
    }

    /// <summary>Registers a session for a newly connected client, so that the client can resume after a lost connection.</summary>
    /// <param name="client">The client.</param>
    /// <param name="session">A secret that only this client knows. It is ignored if another client already uses it.</param>
    public void Remember(RelayClient client, string session)
    {
        ArgumentNullException.ThrowIfNull(client);
        _sessions.Add(client, session);
    }

    /// <summary>
    /// Keeps a client whose connection was lost. If the client does not resume within <see cref="RelaySettings.ResumeLimit"/>, the relay
    /// removes it.
    /// </summary>
    /// <returns>False if the client has no session, or too many sessions are suspended. The caller then disconnects the client.</returns>
    public bool TryKeep(RelayClient client, Instant now)
    {
        ArgumentNullException.ThrowIfNull(client);
        var isKept = _sessions.TrySuspend(client, now);
        _moves.EndForwarding(client, now);
        _channels.RemoveFromAll(client);
        return isKept;
    }

    /// <summary>Resumes a session. The client gets back its id and its room, and receives the buffered messages.</summary>
    /// <param name="port">Sends messages to the client.</param>
    /// <param name="session">The session that the client names.</param>
    /// <param name="now">The current time.</param>
    /// <param name="replaced">The client's previous port, if its disconnection has not been reported yet. The host closes it.</param>
    /// <returns>The client, or null if no client with this session was here within <see cref="RelaySettings.ResumeLimit"/>.</returns>
    public RelayClient? Resume(IClientPort port, string session, Instant now, out IClientPort? replaced)
    {
        ArgumentNullException.ThrowIfNull(session);
        replaced = null;
        RemoveEnded(now);
        if (!_sessions.TryResume(session, port, out var client, out var previous))
            return null;

        _moves.EndForwarding(client, now);
        _channels.RemoveFromAll(client);
        _tokens.OnConnected(client, now);
        _greeter.WelcomeBack(client, now);
        if (previous is BufferingPort away)
            away.FlushTo(port);
        else
            replaced = previous;

        return client;
    }

    /// <summary>Processes a client's message.</summary>
    public void Receive(RelayClient client, ClientMessage message, Instant now, IRelayOutput output)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(message);
        _router.OnMessage(client, message, new RelayTurn(now, output));
        Homes.Flush(new RelayTurn(now, output));
    }

    /// <summary>Answers an unreadable message with an error.</summary>
    /// <param name="client">The client that sent it.</param>
    /// <param name="format">The message's format, as returned by <see cref="ClientMessage.FormatOf"/>.</param>
    /// <param name="error">A description of the error in one line.</param>
    public void Refuse(RelayClient client, MessageFormat format, string error)
    {
        ArgumentNullException.ThrowIfNull(client);
        _router.Refuse(client, format, error);
    }

    /// <summary>Processes a message that the peer has received from the overlay. Each message must be passed once, in any order.</summary>
    public void Hear(EnvelopeBody message, Instant now, IRelayOutput output)
    {
        ArgumentNullException.ThrowIfNull(message);
        var turn = new RelayTurn(now, output);
        _overlay.Receive(message, turn);
        Synchronize(turn);
        Homes.Flush(turn);
    }

    /// <summary>Delivers an application broadcast from this relay's own peer to the relay's lobby clients.</summary>
    /// <param name="self">The peer.</param>
    /// <param name="type">The kind of message.</param>
    /// <param name="payload">The content.</param>
    public void HearOwn(in PeerId self, string type, ReadOnlyMemory<byte> payload) => _overlay.OnPeerBroadcast(self, type, payload);

    /// <summary>Processes the outcome of a message that <see cref="IRelayOutput.Send"/> sent.</summary>
    /// <param name="to">The receiving relay.</param>
    /// <param name="isDelivered">Whether the message is known to have arrived.</param>
    /// <param name="now">The current time.</param>
    /// <param name="output">Receives the relay's requests to its peer.</param>
    public void Sent(PeerId to, bool isDelivered, Instant now, IRelayOutput output)
    {
        _letterSender.OnSendResult(to, isDelivered, new RelayTurn(now, output));
        Homes.Flush(new RelayTurn(now, output));
    }

    /// <summary>Processes the result of a lookup that <see cref="IRelayOutput.Find"/> started.</summary>
    /// <param name="target">The id that was looked up.</param>
    /// <param name="closest">The live peers closest to it, closest first. Empty if the lookup failed.</param>
    /// <param name="now">The current time.</param>
    /// <param name="output">Receives the relay's requests to its peer.</param>
    public void Found(PeerId target, IReadOnlyList<Contact> closest, Instant now, IRelayOutput output)
    {
        if (!Homes.Unmet.TryHandleLookup(target, closest, now))
            _letterSender.OnLookupResult(target, closest, new RelayTurn(now, output));
    }

    /// <summary>Processes the result of <see cref="IRelayOutput.TryAskKeepers"/>.</summary>
    /// <param name="number">The number of the request.</param>
    /// <param name="result">The result from the keepers.</param>
    public void ClaimsAnswered(ulong number, ClaimResult result)
    {
        ArgumentNullException.ThrowIfNull(result);
        _claims.OnResult(number, result);
    }

    /// <summary>Notifies a client that the peer could not start or complete its claim request.</summary>
    /// <param name="number">The number of the request.</param>
    /// <param name="reason">The reason in one line.</param>
    public void ClaimsFailed(ulong number, string reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        _claims.OnFailure(number, reason);
    }

    /// <summary>Makes a client repeat a claim request for which the peer was too busy.</summary>
    internal void ClaimsDeferred(ulong number) => _claims.OnBusy(number);

    /// <summary>Notifies the subscribed clients that two claims contradict each other.</summary>
    public void HearContradiction(Claim first, Claim second)
    {
        ArgumentNullException.ThrowIfNull(first);
        ArgumentNullException.ThrowIfNull(second);
        _claims.ReportConflict(first, second);
    }

    /// <summary>Processes an outcome of a request to <see cref="IRelayOutput.Channels"/>, or news from a channel.</summary>
    public void HearChannel(ChannelReport report, Instant now, IRelayOutput output) =>
        _channelRequests.OnReport(report, new RelayTurn(now, output));

    /// <summary>Does everything that is due.</summary>
    public void Advance(Instant now, IRelayOutput output)
    {
        var turn = new RelayTurn(now, output);
        _overlay.Advance(turn);
        _rooms.Advance(now);
        Synchronize(turn);
        _router.ResolveRoomRequests(turn);
        _letterSender.Advance(turn);
        _letterReceiver.Advance(now);
        Homes.Unmet.Advance(turn);
        Homes.Advance(now);
        _presence.Advance(turn, IsAlone);
        _relays.RemoveSilent(now);
        _greeter.Advance(now);
        _tokens.Advance(now);
        Mover.Advance(now);
        RemoveEnded(now);
        _channels.Advance(turn);
        Homes.Flush(turn);
    }

    /// <summary>Notifies the other relays that this relay is leaving with all its clients.</summary>
    public void Leave(Instant now, IRelayOutput output) =>
        new RelayTurn(now, output).Publish(new RelayMessage { Farewell = new Farewell { HasHandedOver = Drain.HasHandedOver } });

    /// <summary>Processes a client's <see cref="RelayClient.Submission"/>, whose items now have their verdicts.</summary>
    internal void Validated(RelayClient client, Submission submission, Instant now, IRelayOutput output)
    {
        var turn = new RelayTurn(now, output);
        _router.OnValidated(client, submission, turn);
        Homes.Flush(turn);
    }

    /// <summary>Applies a new rate limit and TURN servers to future welcomes, and a new address to future heartbeats.</summary>
    internal void Reload(RelaySettings settings)
    {
        _jsModule.Settings = settings;
        _presence.Address = settings.Address;
    }

    /// <summary>Defers room requests until the relay has met the other relays. Call it before the first client connects.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="hasNetwork">Whether the relay's peer has links or bootstrap peers. If not, there is nothing to synchronize.</param>
    internal void Start(Instant now, bool hasNetwork) => _start.Begin(now, hasNetwork);

    /// <inheritdoc cref="RelayStartup.IsJoining"/>
    internal void SetJoining(bool isJoining, Instant now) => _start.SetJoining(isJoining, now);

    /// <inheritdoc cref="RelayStartup.ServesAlone"/>
    internal bool ServesAlone(Instant now) => _start.ServesAlone(now);

    private RelayClient CreateClient(IClientPort port)
    {
        if (port is not IClientTraits { Traits.CanBeMember: true })
            return new RelayClient(ClientId.Create(_self, _secrets()), port);

        var key = string.Create(CultureInfo.InvariantCulture, $"{_secrets():x16}{_secrets():x16}");
        return new RelayClient(ClientId.Create(_self.Prefix, key), port) { Key = key };
    }

    private void RemoveEnded(Instant now) => Disconnect([.. _evictions.TakeAll(), .. _sessions.ExpiredAt(now)], now);

    private void Synchronize(RelayTurn turn)
    {
        _sync.Advance(turn);
        var hasStartupJustEnded = _start.Advance(turn.Now);
        if (hasStartupJustEnded || Homes.HasProgress)
            _router.ResolveRoomRequests(turn);

        Homes.HasProgress = false;
    }
}
