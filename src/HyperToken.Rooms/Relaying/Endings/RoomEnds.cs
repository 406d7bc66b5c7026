using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Remembers which rooms have expired or were erased, so that an old folder cannot bring them back. Every relay has the whole list, because
/// the homes of a room change. A relay broadcasts its own ends, and gets those that it has missed by <see cref="RoomSync"/>.
/// </summary>
internal sealed class RoomEnds(RelayProfile profile, Func<Instant, long> dateOf, RelayCounters counters)
{
    private static readonly RoomEndList None = new();

    private RoomEndList _unpublished = new();

    /// <summary>The time of the latest end that this relay has got from its folder, or from another relay.</summary>
    private long _heardUntil;
    private long _startedAt = long.MaxValue;

    public EndTable Expiries { get; } = new();

    public EndTable Erasures { get; } = new();

    public IRoomEndListener? Listener { private get; set; }

    /// <summary>Equal at relays that know the same ends.</summary>
    public ulong Hash => profile.RoomEnds;

    /// <summary>Identifies a room without revealing its code.</summary>
    public static ulong IdOf(string code) => BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(code)));

    /// <summary>Takes the list from the relay's folder, before anything else happens.</summary>
    public void Restore(RoomEndList saved, Instant now)
    {
        _startedAt = dateOf(now);
        RaiseHorizons(saved);
        foreach (var end in Accept(saved.Expiries))
            Expiries.Merge(end);
        foreach (var end in Accept(saved.Erasures))
            Erasures.Merge(end);

        UpdateHash();
    }

    public RoomEndList Snapshot() => ListOf(Expiries.All, Erasures.All);

    public RoomEndList[] Pages(int pageBytes) => PagesOf(Snapshot(), pageBytes);

    /// <summary>Returns what another relay has to know before it exchanges a room's state, or null if there is nothing.</summary>
    public RoomEndList? About(ulong room) => KnownFor(room) is var known && ReferenceEquals(known, None) && Expiries.Horizon == 0
        ? null
        : ListOf(known.Expiries, known.Erasures);

    /// <summary>Returns the ends of a room. Any state that this relay has of the room has outlived them.</summary>
    public RoomEndList KnownFor(ulong room)
    {
        RoomEnd[] expiries = Expiries.Find(room) is { } expiry ? [expiry] : [];
        RoomEnd[] erasures = Erasures.Find(room) is { } erasure ? [erasure] : [];
        return expiries is [] && erasures is [] && Erasures.Horizon == 0
            ? None
            : new RoomEndList { Expiries = { expiries }, Erasures = { erasures }, ErasureHorizon = Erasures.Horizon };
    }

    /// <summary>Whether another relay's list for a room has the latest ends that this relay knows.</summary>
    public bool AreKnownIn(RoomEndList? list, ulong room) =>
        list?.Expiries.FirstOrDefault()?.At == Expiries.Find(room)?.At && list?.Erasures.FirstOrDefault()?.At == Erasures.Find(room)?.At;

    /// <summary>Records that this relay has let a state expire.</summary>
    public void AddExpiry(ulong room, StampRange stamps, Instant now)
    {
        // A file may lack the stamps, and its state then does not know its first one.
        var first = Math.Min(stamps.First, RoomState.MinClockStamp);
        var end = new RoomEnd { Room = room, At = Expiries.NextTimeOf(room, dateOf(now)), FirstStamp = first, LastStamp = stamps.Last };
        _unpublished.Expiries.Add(Expiries.Merge(end)!);
        UpdateHash();
    }

    /// <summary>Erases a room here, and soon at the other relays.</summary>
    public void AddErasure(ulong room, Instant now)
    {
        var at = Erasures.NextTimeOf(room, dateOf(now));
        var end = new RoomEnd { Room = room, At = at, LastStamp = at };
        _unpublished.Erasures.Add(end);
        MergeErasure(end, now);
        UpdateHash();
    }

    /// <summary>Records the last stamp of an erased state. A page whose clock is ahead has stamped it later than the erasure.</summary>
    public void ExtendErasure(RoomEnd erasure, double lastStamp)
    {
        if (Erasures.Merge(new RoomEnd(erasure) { LastStamp = lastStamp }) is { } extended)
            _unpublished.Erasures.Add(extended);
    }

    /// <param name="list">Ends from another relay, or from a room's file.</param>
    /// <param name="isFresh">Whether they have just happened, so that this relay has missed nothing.</param>
    /// <param name="now">The current time.</param>
    public void Merge(RoomEndList list, bool isFresh, Instant now)
    {
        if (list is { Expiries.Count: 0, Erasures.Count: 0, ExpiryHorizon: 0, ErasureHorizon: 0 })
            return;

        _startedAt = Math.Min(_startedAt, dateOf(now));
        if (HasMissed(Expiries, list.ExpiryHorizon))
            Listener?.OnExpiriesMissed(list.ExpiryHorizon, now);
        if (HasMissed(Erasures, list.ErasureHorizon))
            Listener?.OnErasuresMissed();

        RaiseHorizons(list);
        foreach (var end in Accept(list.Erasures))
            MergeErasure(end, now);
        foreach (var merged in Accept(list.Expiries).Select(Expiries.Merge).OfType<RoomEnd>())
            Listener?.OnExpired(merged, isFresh, now);

        UpdateHash();
    }

    /// <summary>Broadcasts this relay's own ends since the last call.</summary>
    public void Publish(int pageBytes, RelayTurn turn)
    {
        if (_unpublished.Expiries.Count + _unpublished.Erasures.Count == 0)
            return;

        foreach (var page in PagesOf(_unpublished, pageBytes))
            turn.Publish(new RelayMessage { RoomEnds = page });

        _unpublished = new RoomEndList();
    }

    private static bool IsTime(long time) => time is >= 0 and < long.MaxValue / 2;

    private List<RoomEnd> Accept(IReadOnlyCollection<RoomEnd> ends)
    {
        var valid = ends.Where(end => IsTime(end.At) && double.IsFinite(end.FirstStamp) && double.IsFinite(end.LastStamp)).ToList();
        counters.Refused += ends.Count - valid.Count;
        _heardUntil = valid.Select(end => end.At).Append(_heardUntil).Max();
        return valid;
    }

    /// <summary>Whether the others have forgotten ends from the time when this relay was away.</summary>
    private bool HasMissed(EndTable table, long horizon) => horizon > Math.Max(table.Horizon, _heardUntil) && horizon <= _startedAt;

    private void RaiseHorizons(RoomEndList list)
    {
        Expiries.RaiseHorizon(IsTime(list.ExpiryHorizon) ? list.ExpiryHorizon : 0);
        Erasures.RaiseHorizon(IsTime(list.ErasureHorizon) ? list.ErasureHorizon : 0);
    }

    private void MergeErasure(RoomEnd end, Instant now)
    {
        var before = Erasures.Find(end.Room)?.At;
        if (Erasures.Merge(end) is { } merged && merged.At != before)
            Listener?.OnErased(merged, now);
    }

    private void UpdateHash() => profile.RoomEnds = Expiries.Hash + Erasures.Hash;

    private RoomEndList[] PagesOf(RoomEndList list, int pageBytes) =>
    [
        .. Pagination.Split(list.Erasures, pageBytes).Select(page => ListOf(expiries: [], page)),
        .. Pagination.Split(list.Expiries, pageBytes).Select(page => ListOf(page, erasures: [])),
    ];

    private RoomEndList ListOf(IEnumerable<RoomEnd> expiries, IEnumerable<RoomEnd> erasures) =>
        new() { Expiries = { expiries }, Erasures = { erasures }, ExpiryHorizon = Expiries.Horizon, ErasureHorizon = Erasures.Horizon };
}

/// <summary>Is told of the ends that are new to a relay.</summary>
internal interface IRoomEndListener
{
    void OnExpired(RoomEnd expiry, bool isFresh, Instant now);

    void OnErased(RoomEnd erasure, Instant now);

    /// <summary>Rooms have expired up to this time while the relay was away, and nobody remembers which.</summary>
    void OnExpiriesMissed(long until, Instant now);

    /// <summary>Rooms were erased while the relay was away, and nobody remembers which.</summary>
    void OnErasuresMissed();
}
