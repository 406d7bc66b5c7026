using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Publishes this relay's list of clients to the other relays, as numbered changes. A relay that has missed changes requests the whole
/// list, the <i>roster</i>. The roster is also broadcast, so it arrives in order with the changes. It lists the clients of which a lobby
/// may be told. The others, and all members' records, concern only the holders of their room.
/// </summary>
internal sealed class PresencePublisher(RelaySettings settings, ClientList clients, RelaySequencer sequencer)
{
    /// <summary>The minimum time between two rosters of one relay.</summary>
    public static readonly TimeSpan RosterInterval = TimeSpan.FromSeconds(1);

    private const int MaxMessageBytes = 256 << 10;

    /// <summary>The maximum delay before changes are published. They are also published before a client's message or a roster.</summary>
    private static readonly TimeSpan MaxChangeDelay = TimeSpan.FromMilliseconds(20);

    private readonly List<ClientState> _changes = [];
    private Instant _changesAt = Instant.Never;
    private Instant _heartbeatAt = Instant.Zero;
    private Instant _rosterAt = Instant.Never;
    private Instant _rosterNotBefore = Instant.Zero;
    private int _listedCount;

    /// <summary>Reports each change of a client, listed or not.</summary>
    public Action<RelayClient, ClientState, Instant>? Changed { get; set; }

    /// <summary>Lets the rooms fill in their part of the <see cref="Profile"/>. It gets the <see cref="Address"/>.</summary>
    public Action<string>? PreparingHeartbeat { get; set; }

    /// <summary>Goes with each heartbeat.</summary>
    public RelayProfile Profile { get; } = new()
    {
        Start = sequencer.Id,
        HasRooms = settings.HasRooms,
        HasFolder = settings.HasFolder,
        Region = settings.Region.Hash,
    };

    /// <summary>The number of messages with changes that were published.</summary>
    public ulong Version { get; private set; }

    /// <summary>The address at which clients connect to this relay.</summary>
    public string Address { get; set; } = settings.Address;

    /// <summary>The number of heartbeats that were due.</summary>
    public long HeartbeatCount { get; private set; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.Min(Instant.Min(_changesAt, _heartbeatAt), _rosterAt);

    private int PageBytes => Math.Min(MaxMessageBytes, settings.MaxPayloadBytes / 2);

    /// <summary>Records that a client has connected, disconnected or changed rooms. The change is published soon.</summary>
    public void NoteChange(RelayClient client, Instant now, bool hasLeft = false) => Note(client, client.ToState(hasLeft), now);

    /// <summary>Lists a client even if it is not in the lobby. In a small network, a lobby is told of all clients.</summary>
    public void List(RelayClient client, Instant now) => List(client, client.ToState(), now);

    /// <summary>
    /// Records that a member has re-entered its room on another connection. The old connection is reported as lost rather than closed,
    /// because other relays may receive this before they learn of the new connection.
    /// </summary>
    public void NoteReconnected(RelayClient client, Instant now) =>
        Note(client, new ClientState(client.ToState()) { IsLost = true, MayReturn = true }, now);

    /// <summary>Publishes pending changes now, so that receivers of the next message know the client that sent it, and its room.</summary>
    public void PublishChanges(RelayTurn turn)
    {
        foreach (var changes in Pagination.Split(_changes, PageBytes))
            turn.Publish(new RelayMessage { Presence = new Presence { Version = ++Version, Changes = { changes } } });

        _changes.Clear();
        _changesAt = Instant.Never;
    }

    /// <summary>Publishes the roster as soon as <see cref="RosterInterval"/> allows.</summary>
    public void PublishRosterSoon(Instant now)
    {
        if (_rosterAt == Instant.Never)
            _rosterAt = now < _rosterNotBefore ? _rosterNotBefore : now;
    }

    public void AnnounceLeaving(bool isDraining)
    {
        Profile.IsDraining = isDraining;
        _heartbeatAt = Instant.Zero;
    }

    /// <summary>Publishes everything that is due.</summary>
    public void Advance(RelayTurn turn, bool isAlone)
    {
        if (_changesAt <= turn.Now)
            PublishChanges(turn);
        if (_rosterAt <= turn.Now)
            PublishRoster(turn);
        if (_heartbeatAt > turn.Now)
            return;

        HeartbeatCount++;
        _heartbeatAt = turn.Now + settings.HeartbeatInterval;
        Profile.UnlistedClients = clients.Count - _listedCount;
        PreparingHeartbeat?.Invoke(Address);
        if (!isAlone)
            turn.Publish(new() { Presence = new() { Version = Version, Address = Address, Profile = Profile } });
    }

    private void PublishRoster(RelayTurn turn)
    {
        PublishChanges(turn);
        _rosterAt = Instant.Never;
        _rosterNotBefore = turn.Now + RosterInterval;
        foreach (var page in Pagination.RosterOf(clients.All.Select(each => each.ListedState).OfType<ClientState>(), Version, PageBytes))
            turn.Publish(new RelayMessage { Roster = page });
    }

    private void Note(RelayClient client, ClientState state, Instant now)
    {
        Changed?.Invoke(client, state, now);
        if (client.ListedState is not null || client.IsInLobby)
            List(client, state, now);
    }

    private void List(RelayClient client, ClientState state, Instant now)
    {
        var listed = new ClientState(state) { Member = null, NameDigest = "", User = "" };
        if (listed.Equals(client.ListedState))
            return;

        _listedCount += (listed.HasLeft ? 0 : 1) - (client.ListedState is null ? 0 : 1);
        client.ListedState = listed.HasLeft ? null : listed;
        _changesAt = Instant.Min(_changesAt, now + MaxChangeDelay);
        _changes.Add(listed);
    }
}
