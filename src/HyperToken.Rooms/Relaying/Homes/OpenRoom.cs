using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// A room whose traffic this relay receives. The relays that have a room open are its <i>holders</i>: its homes, and those with a client
/// in it. Each holder sends its own clients' <i>events</i> (joins, departures, broadcasts and writes) to all others. The content is in a
/// <see cref="Room"/>, which does not exist while there is none.
/// </summary>
internal sealed class OpenRoom(string code, Instant now)
{
    /// <summary>A room stays open this long after its last use, so that exchanges can end, and a page that reloads finds it.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(2);

    public string Code => code;

    public Homes Homes { get; set; }

    /// <summary>The <see cref="RoomPlacement.Version"/> of <see cref="Homes"/>.</summary>
    public long ViewVersion { get; set; } = -1;

    /// <summary>Whether the view has changed, and a home has yet to get its copy.</summary>
    public bool IsMoving { get; set; }

    /// <summary>The other holders, including those that have not responded yet.</summary>
    public List<Holder> Holders { get; } = [];

    /// <summary>The prefixes of holders that this relay does not know, or no longer. They are greeted if they turn up.</summary>
    public List<ulong> Absent { get; } = [];

    /// <summary>The relays that are known to have nothing more of the room, since it was last in use.</summary>
    public List<RemoteRelay> Strangers { get; } = [];

    /// <summary>The number of this relay's last event. It begins at the time, so that a room that is opened again reuses none.</summary>
    public ulong LastEvent { get; set; } = (ulong)now.Micros;

    /// <summary>Whether the room has clients, and this relay has all that they were given.</summary>
    public bool IsLive
    {
        get => field && !IsProvisional;
        set;
    }

    /// <summary>Whether this relay has admitted clients, and has yet to hear what the others have of the room.</summary>
    public bool IsProvisional { get; set; }

    public Instant ClosesAt { get; private set; } = now + Linger;

    public Holder? Find(RemoteRelay relay) => Holders.Find(holder => holder.Relay == relay);

    public void KeepOpen(Instant time) => ClosesAt = time + Linger;
}

/// <summary>Another holder of an <see cref="OpenRoom"/>.</summary>
internal sealed class Holder(RemoteRelay relay)
{
    public RemoteRelay Relay => relay;

    /// <summary>Its clients in the room.</summary>
    public Dictionary<string, RemoteClient> Clients { get; } = [];

    public PartialRoster? PartialRoster { get; set; }

    /// <summary>The number of its next event, or null before its roster.</summary>
    public ulong? NextEvent { get; set; }

    /// <summary>Events that have overtaken an earlier one, by their numbers.</summary>
    public PriorityQueue<RoomMessage, ulong> Early { get; } = new();

    public Instant GapEndsAt { get; set; } = Instant.Never;

    /// <summary>The number of the last fetch with which this relay has sent its roster.</summary>
    public ulong Greeting { get; set; }

    public ulong LastFetch { get; set; }

    public Instant FetchedAt { get; set; }

    /// <summary>The number of the last fetch whose copy has arrived whole.</summary>
    public ulong LastCopy { get; set; }

    /// <summary>The number of the last fetch whose copy did not fit into memory.</summary>
    public ulong TruncatedCopy { get; set; }

    /// <summary>Its latest fetch, until the copy is sent.</summary>
    public RoomMessage? UnservedFetch { get; set; }

    /// <summary>A fetch whose roster is still coming. The copy waits, because it tells the holder that the roster has arrived.</summary>
    public RoomMessage? FetchBeforeRoster { get; set; }

    /// <summary>Whether its state may differ, so that another fetch is due.</summary>
    public bool IsStale { get; set; }

    public bool HasResponded => LastCopy >= Greeting;
}
