using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Tracks the other relays of the network, and applies their client lists: changes (<i>presence</i>) and full copies (<i>rosters</i>).
/// </summary>
internal sealed class RemoteRelayList(
    RelaySettings settings, PresencePublisher publisher, RemoteClientList clients, LetterReceiver letters, SyncQueue sync,
    RelayCounters counters)
{
    /// <summary>The relays by the first 64 bits of their ids, which all ids of their clients share.</summary>
    private readonly Dictionary<ulong, RemoteRelay> _relays = [];

    public Action<RemoteRelay, Departure, Instant>? Removed { get; set; }

    public Action<RemoteRelay, RelayProfile, Instant>? ProfileReceived { get; set; }

    /// <summary>The number of relays.</summary>
    public int Count => _relays.Count;

    public IReadOnlyCollection<RemoteRelay> All => _relays.Values;

    /// <summary>Grows whenever a relay has sent its first profile, has changed its role, or is removed without a drain.</summary>
    public long ViewVersion { get; private set; }

    /// <summary>The number of clients of all relays that they do not list.</summary>
    public int UnlistedClients => _relays.Values.Sum(each => Math.Clamp(each.Profile?.UnlistedClients ?? 0, 0, settings.MaxRemoteClients));

    /// <summary>The addresses at which clients can connect to other relays.</summary>
    public IEnumerable<string> Addresses => _relays.Values.Select(relay => relay.Address).OfType<string>();

    /// <summary>Grows whenever the <see cref="Addresses"/> change.</summary>
    public long AddressesVersion { get; private set; }

    /// <summary>Returns the relay whose id begins with these 64 bits, or null.</summary>
    public RemoteRelay? Find(ulong prefix) => _relays.GetValueOrDefault(prefix);

    /// <summary>
    /// Finds or adds the relay that sent a message, and records that it is alive. Null if there are too many relays, if another relay has
    /// the same id prefix, or if the message is from an earlier start of the relay.
    /// </summary>
    public RemoteRelay? GetOrAddSender(EnvelopeBody message, Instant now)
    {
        var relay = Find(message.Origin.Prefix);
        if (relay?.Id == message.Origin)
        {
            if (message.Incarnation < relay.Incarnation)
                return null;

            if (message.Incarnation > relay.Incarnation)
            {
                Remove(relay, Departure.ConnectionLost, now);
                relay = null;
            }
        }

        if (relay is null && _relays.Count < settings.MaxRelays)
        {
            relay = new RemoteRelay(message.Origin, message.Incarnation);
            _relays.Add(message.Origin.Prefix, relay);
        }

        if (relay?.Id != message.Origin)
        {
            counters.Refused++;
            return null;
        }

        relay.LastSeenHeartbeat = publisher.HeartbeatCount;
        return relay;
    }

    /// <summary>
    /// This relay has begun or undone a drain, or its folder has failed or recovered. That changes the homes of its rooms.
    /// </summary>
    public void OnOwnRoleChanged() => ViewVersion++;

    /// <summary>Removes a relay that is gone, together with its clients.</summary>
    public void Remove(RemoteRelay relay, Departure departure, Instant now)
    {
        letters.DeliverReady(relay, now, isGone: true);
        clients.RemoveAll(relay);
        _relays.Remove(relay.Id.Prefix);

        // A draining relay was no home. Starting all hand-overs anew at each farewell would hold up the relays that stop together.
        if (relay.Profile?.IsDraining != true)
            ViewVersion++;

        Removed?.Invoke(relay, departure, now);
        SetAddress(relay, address: null);
        sync.Remove(relay);
    }

    /// <summary>Removes the relays that have been silent for too long.</summary>
    public void RemoveSilent(Instant now)
    {
        foreach (var silent in _relays.Values.Where(relay => SilenceOf(relay) >= settings.SilenceLimit).ToArray())
            Remove(silent, Departure.RelayTimedOut, now);
    }

    /// <summary>
    /// Processes changes among a relay's clients, unless earlier ones are missing. Without changes, the message is a heartbeat.
    /// </summary>
    public void Receive(Presence presence, RemoteRelay relay, Instant now)
    {
        relay.AnnouncedVersion = Math.Max(relay.AnnouncedVersion ?? 0, presence.Version);
        if (presence.Profile is { } profile)
            Apply(profile, relay, now);

        if (presence.Changes.Count == 0)
            SetAddress(relay, IsWebSocketAddress(presence.Address) ? presence.Address : null);
        else if (presence.Version == relay.RosterVersion + 1)
            Update(relay, presence.Version, presence.Changes.Where(client => AcceptOrCountRefusal(relay, client)), now);
    }

    /// <summary>Processes a page of a relay's roster. The last one replaces what was known of the relay's clients.</summary>
    public void Receive(Roster page, RemoteRelay relay, Instant now)
    {
        // Newer changes may have overtaken the roster; see OriginOrder.
        if (page.Version < relay.RosterVersion)
            return;

        if (page.Page == 0)
            relay.PartialRoster = new PartialRoster(page.Version, relay.Clients, settings.MaxRemoteClients);

        if (relay.PartialRoster?.TryBeginPage(page) != true)
        {
            relay.PartialRoster = null;
            return;
        }

        foreach (var client in page.Clients.Where(client => AcceptOrCountRefusal(relay, client)))
            relay.PartialRoster.Add(client);
        if (!page.IsLast)
            return;

        var present = relay.PartialRoster.Clients;
        relay.PartialRoster = null;
        var gone = relay.Clients.Keys.Where(id => !present.ContainsKey(id))
            .Select(id => new ClientState { Id = id, HasLeft = true, IsLost = true });
        Update(relay, page.Version, [.. gone, .. present.Values], now);
    }

    private static bool IsWebSocketAddress(string address) =>
        address.Length <= Contact.MaxAddressLength && address.StartsWith("ws", StringComparison.Ordinal);

    private void Apply(RelayProfile profile, RemoteRelay relay, Instant now)
    {
        if (profile.Removals != (relay.Profile?.Removals ?? 0) && profile.Removals != publisher.Profile.Removals)
            sync.Schedule(relay);

        // A list that has just changed differs only because its broadcasts are still on their way.
        var areEndsSteady = profile.RoomEnds == (relay.Profile ?? profile).RoomEnds;
        if (areEndsSteady && profile.RoomEnds != publisher.Profile.RoomEnds && profile.RoomEnds != relay.RequestedRoomEnds)
        {
            relay.RequestedRoomEnds = profile.RoomEnds;
            sync.Schedule(relay);
        }

        var hasSameRole = relay.Profile is { } known
            && (profile.Start, profile.IsDraining, profile.HasFolder) == (known.Start, known.IsDraining, known.HasFolder);
        if (!hasSameRole)
            ViewVersion++;

        relay.Profile = profile;
        ProfileReceived?.Invoke(relay, profile, now);
    }

    private void SetAddress(RemoteRelay relay, string? address)
    {
        if (relay.Address != address)
            AddressesVersion++;

        relay.Address = address;
    }

    private void Update(RemoteRelay relay, ulong version, IEnumerable<ClientState> changes, Instant now)
    {
        relay.RosterVersion = version;
        foreach (var change in changes)
            clients.Apply(change, relay);

        letters.DeliverReady(relay, now);
    }

    /// <summary>
    /// Returns the minimum time for which a relay has been silent. It counts this relay's own heartbeats instead of reading the
    /// clock: after this process was suspended, messages from others are still waiting to be read.
    /// </summary>
    private TimeSpan SilenceOf(RemoteRelay relay) => (publisher.HeartbeatCount - relay.LastSeenHeartbeat - 1) * settings.HeartbeatInterval;

    private bool AcceptOrCountRefusal(RemoteRelay relay, ClientState state)
    {
        if (relay.MayReport(state))
            return true;

        counters.Refused++;
        return false;
    }
}
