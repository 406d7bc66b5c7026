using HyperToken.Overlay.Relaying;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The start-up phase of a relay. Room requests wait until the relay has discovered the other relays, and has copied their removed users
/// and ends of rooms. Otherwise it would report existing rooms as missing or without state.
/// </summary>
internal sealed class RelayStartup(RelaySettings settings, RemoteRelayList relays, SyncQueue sync)
{
    private const int MaxCreatedRooms = 10_000;

    /// <summary>The longest start-up phase. It is shorter than the 10 seconds that web pages wait for a room.</summary>
    private static readonly TimeSpan SyncTimeout = TimeSpan.FromSeconds(8);

    /// <summary>How long other relays may take to reconnect. They dial a lost bootstrap peer at least every 16 seconds.</summary>
    private static readonly TimeSpan RediscoveryTimeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly HashSet<string> _createdRooms = [];
    private Instant _startedAt;
    private Instant _rediscoveryDeadline;
    private Instant _joiningSince;

    /// <summary>Whether the relay's peer has yet to reach its network.</summary>
    public bool IsJoining { get; private set; }

    /// <summary>Whether the relay's peer has no link now.</summary>
    public bool IsAlone { get; set; }

    /// <summary>Whether other relays can link to this one. They may then exist, even if it has no bootstrap peers.</summary>
    public bool AdmitsRelays { get; set; }

    public bool IsSynchronizing { get; private set; }

    /// <summary>The time of the first link of a relay that has started with a network, or never.</summary>
    public Instant LinkedAt { get; private set; } = Instant.Never;

    /// <summary>Whether the relay has discovered the other relays and their clients, so that <see cref="RoomSync"/> may begin.</summary>
    public bool MayFetchSnapshots { get; private set; } = true;

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline { get; private set; } = Instant.Never;

    public void Begin(Instant now, bool hasNetwork)
    {
        _startedAt = now;
        _rediscoveryDeadline = now + RediscoveryTimeout;
        if (!hasNetwork)
            return;

        IsSynchronizing = true;
        MayFetchSnapshots = false;
        NextDeadline = now;
        LinkedAt = Instant.Never;
    }

    public void SetJoining(bool isJoining, Instant now)
    {
        if (IsJoining && !isJoining && !IsSynchronizing)
            Begin(now, hasNetwork: true);

        if (!IsJoining && isJoining)
            _joiningSince = now;

        IsJoining = isJoining;
    }

    /// <summary>Whether the relay has stopped waiting for its network, and admits members to provisional rooms.</summary>
    public bool ServesAlone(Instant now) => IsJoining && now - _joiningSince >= settings.AloneTimeout;

    /// <summary>Ends the start-up phase once the lists are copied, or at the time-out.</summary>
    /// <returns>Whether this call ended the phase.</returns>
    public bool Advance(Instant now)
    {
        if (!IsSynchronizing)
            return false;

        if (!IsAlone)
            LinkedAt = Instant.Min(LinkedAt, now);

        MayFetchSnapshots |= HasDiscoveredRelays(now) && relays.All.All(relay => relay.IsUpToDate);
        NextDeadline = now + PollInterval;
        var areListsCopied = MayFetchSnapshots && sync.IsIdle;
        if (!areListsCopied && now - _startedAt < (LinkedAt == Instant.Never ? settings.AloneTimeout : SyncTimeout))
            return false;

        IsSynchronizing = false;
        MayFetchSnapshots = true;
        NextDeadline = Instant.Never;
        return true;
    }

    /// <summary>Whether other relays may run that have not found this one yet.</summary>
    public bool MayLackRelays(Instant now) => IsJoining || now < _rediscoveryDeadline;

    public void NoteRoomCreated(string code, Instant now)
    {
        if (now < _rediscoveryDeadline && _createdRooms.Count < MaxCreatedRooms)
            _createdRooms.Add(code);
    }

    /// <summary>
    /// Returns until when a relay that knows no other relay waits for an unknown room. A bootstrap relay cannot distinguish a restart from
    /// its first start until the other relays reconnect. The only hint is a request for a generated code that this relay has not issued.
    /// </summary>
    public Instant UnknownRoomDeadline(string code, Instant now) =>
        RoomCode.LooksGenerated(code) && !_createdRooms.Contains(code) ? _rediscoveryDeadline : now;

    /// <summary>
    /// Every relay's heartbeat should arrive within an interval of the first link, and one of them reveals whether others are missing.
    /// But on a busy machine all may be late, so it takes longer to conclude that there is no other relay.
    /// </summary>
    private bool HasDiscoveredRelays(Instant now) =>
        LinkedAt != Instant.Never
        && now - LinkedAt >= 1.25 * settings.HeartbeatInterval
        && (relays.Count > 0 || now - LinkedAt >= SilenceTimeout);
}
