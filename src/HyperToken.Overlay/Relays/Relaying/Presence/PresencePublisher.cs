using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Publishes this relay's list of clients to the other relays, as numbered changes. A relay that has missed changes requests the whole
/// list, the <i>roster</i>. The roster is also broadcast, so it arrives in order with the changes.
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

    /// <summary>The number of messages with changes that were published.</summary>
    public ulong Version { get; private set; }

    /// <summary>The address at which clients connect to this relay.</summary>
    public string Address { get; set; } = settings.Address;

    /// <summary>The number of heartbeats that were due.</summary>
    public long HeartbeatCount { get; private set; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => Instant.Min(Instant.Min(_changesAt, _heartbeatAt), _rosterAt);

    /// <summary>Records that a client has connected, disconnected or changed rooms. The change is published soon.</summary>
    public void NoteChange(RelayClient client, Instant now, bool hasLeft = false)
    {
        if (_changes.Count == 0)
            _changesAt = now + MaxChangeDelay;

        _changes.Add(StateOf(client, hasLeft));
    }

    /// <summary>
    /// Records that a member has re-entered its room on another connection. The old connection is reported as lost rather than closed,
    /// because other relays may receive this before they learn of the new connection.
    /// </summary>
    public void NoteReconnected(RelayClient client, Instant now)
    {
        NoteChange(client, now);
        (_changes[^1].IsLost, _changes[^1].MayReturn) = (true, true);
    }

    /// <summary>Publishes pending changes now, so that receivers of the next message know the client that sent it, and its room.</summary>
    public void PublishChanges(RelayTurn turn)
    {
        foreach (var changes in PagesOf(_changes))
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
        if (!isAlone)
            turn.Publish(new RelayMessage { Presence = new Presence { Version = Version, Address = Address, Place = sequencer.End } });
    }

    private void PublishRoster(RelayTurn turn)
    {
        PublishChanges(turn);
        (_rosterAt, _rosterNotBefore) = (Instant.Never, turn.Now + RosterInterval);
        var pages = PagesOf(clients.All.Select(client => StateOf(client))).DefaultIfEmpty([]).ToArray();
        for (var i = 0; i < pages.Length; i++)
        {
            var page = new Roster { Version = Version, Page = (uint)i, IsLast = i == pages.Length - 1, Clients = { pages[i] } };
            turn.Publish(new RelayMessage { Roster = page });
        }
    }

    private IEnumerable<List<ClientState>> PagesOf(IEnumerable<ClientState> states) =>
        Pagination.Split(states, Math.Min(MaxMessageBytes, settings.MaxPayloadBytes / 2));

    private static ClientState StateOf(RelayClient client, bool hasLeft = false) => new()
    {
        Id = client.Id,
        Room = client.Room ?? string.Empty,
        NameDigest = client.Room is null ? string.Empty : client.NameDigest,
        SkipsLobby = !hasLeft && client.Audience is null,
        HasLeft = hasLeft,
        Module = client.ModuleVersion,
        Member = hasLeft ? null : client.Member,
        MayReturn = hasLeft && client.Member is not null && client.Departure.Grace > TimeSpan.Zero,
        IsLost = hasLeft && client.Member is not null && client.Departure.IsLost,
    };
}
