using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Keeps old state from undoing new state. It drops this relay's copy of a room, and refuses that of a file or of another relay, if the
/// room was erased or has expired since, or has forgotten deletions that the copy lacks. docs/explanation/old-state.md gives the reasons.
/// </summary>
internal sealed class ObsoleteStates(
    RoomEnds ends, RoomList rooms, RoomArchive archive, RoomPlacement placement, RoomHandOver handOver, RelayStartup start)
    : IRoomEndListener
{
    public const string ErasedNotice = "The room was erased.";

    private const string OutdatedNotice = "The relay had an outdated copy of the room.";

    /// <summary>The homes of a room let it expire within this time of each other.</summary>
    private static readonly TimeSpan ExpirySpread = TimeSpan.FromSeconds(30);

    /// <summary>The rooms that their latest erasure has found here.</summary>
    private readonly HashSet<ulong> _erasedHere = [];
    private long _expiriesMissedUntil;

    /// <summary>Whether this relay's folder may have rooms whose erasure nobody remembers. The host warns, and resets this.</summary>
    public bool MayHaveErasedRooms { get; set; }

    /// <summary>Only a home has seen all visits of a room, so the timer of any other relay proves nothing.</summary>
    /// <remarks>A relay that is missing may have seen later visits. It then ignores the expiry, or at worst sets its file aside.</remarks>
    public void OnRetentionEnded(string code, StampRange stamps, Instant now)
    {
        if (start.IsJoining || !placement.HomesOf(code).IncludesSelf)
            return;

        archive.RemoveFile(code, FileRemoval.Expired);
        ends.AddExpiry(RoomEnds.IdOf(code), stamps, now);
    }

    /// <summary>Whether this relay had anything of a room when it heard of the room's latest erasure.</summary>
    public bool HasErased(ulong room) => _erasedHere.Contains(room);

    /// <summary>Adds what the receiver needs to tell whether its copy of the room is obsolete.</summary>
    public void AddProof(RoomMessage message)
    {
        message.Ends = ends.About(RoomEnds.IdOf(message.Room));
        message.Stamps = archive.Find(message.Room) is { Stamps: { Forgotten: > 0 } stamps } ? stamps.ToMessage() : null;
    }

    public void ApplyProof(RoomMessage message, Instant now) => ApplyProof(message.Room, message.Ends, StampRange.Of(message.Stamps), now);

    /// <summary>Returns why a room's file has to go, or null if it can be used.</summary>
    public FileRemoval? JudgeFile(ListedRoom file, Instant now)
    {
        if (file.KnownEnds is { } known)
            ends.Merge(known, isFresh: false, now);

        var id = RoomEnds.IdOf(file.Code);
        var stamps = file.State.Stamps;
        if (!PrecedesErasure(id, file.KnownEnds, stamps.First))
            return PrecedesExpiry(id, file.KnownEnds, stamps) || HasExpiredUnnoticed(file.State) ? FileRemoval.Obsolete : null;

        NoteErased(id);
        return FileRemoval.Erased;
    }

    /// <summary>Whether another relay's entries may be merged. If they prove this relay's own copy obsolete, it is dropped first.</summary>
    public bool Admits(RoomWrites writes, Instant now)
    {
        var stamps = StampRange.Of(writes.Stamps);
        ApplyProof(writes.Room, writes.KnownEnds, stamps, now);
        var room = rooms.Find(writes.Room);
        var id = room?.Id ?? RoomEnds.IdOf(writes.Room);
        return !PrecedesErasure(id, writes.KnownEnds, stamps.First)
            && !(writes.IsDormant && PrecedesExpiry(id, writes.KnownEnds, stamps))
            && !(room is not null && stamps.IsSupersededBy(room.State.Stamps));
    }

    public void OnExpired(RoomEnd expiry, bool isFresh, Instant now)
    {
        if (archive.CodeOf(expiry.Room) is not { } code || archive.Find(code) is not { } state || !state.Stamps.EndsWithin(expiry))
            return;

        // A copy that is not dormant has a true timer. If that runs on, the sender has missed a visit, and the file has to record that.
        if (state.IsDormant)
            Discard(code, isFresh ? FileRemoval.Expired : FileRemoval.Obsolete, now);
        else if (state.ExpiresAt > now + ExpirySpread)
            rooms.UnsavedCodes?.Add(code);
    }

    public void OnErased(RoomEnd erasure, Instant now)
    {
        archive.EraseSetAside(erasure.Room);
        _erasedHere.Remove(erasure.Room);
        if (archive.CodeOf(erasure.Room) is not { } code)
            return;

        NoteErased(erasure.Room);
        var room = rooms.Find(code);
        ends.ExtendErasure(erasure, archive.Find(code)?.Stamps.Last ?? room!.State.LastStamp);
        room?.History.DropPosts();
        Discard(code, FileRemoval.Erased, now);
    }

    public void OnExpiriesMissed(long until, Instant now)
    {
        _expiriesMissedUntil = until;
        foreach (var code in archive.Codes.Where(each => HasExpiredUnnoticed(archive.Find(each)!.Value)).ToArray())
            Discard(code, FileRemoval.Obsolete, now);
    }

    public void OnErasuresMissed() => MayHaveErasedRooms = archive.IsListing || archive.Stored.Count > 0;

    private void NoteErased(ulong room)
    {
        if (_erasedHere.Count >= 2 * EndTable.Capacity)
            _erasedHere.RemoveWhere(each => ends.Erasures.Find(each) is null);

        _erasedHere.Add(room);
    }

    private void ApplyProof(string code, RoomEndList? theirEnds, StampRange theirs, Instant now)
    {
        if (theirEnds is not null)
            ends.Merge(theirEnds, isFresh: false, now);

        if (theirs.Forgotten == 0 || archive.Describe(code, now) is not { } own || !own.Stamps.IsSupersededBy(theirs))
            return;

        // A copy of an earlier game proves nothing about this one.
        if (!ends.AreKnownIn(theirEnds, RoomEnds.IdOf(code)))
            return;

        // A copy with members gets every event, so it may only lag behind for a moment.
        if (own.IsDormant || rooms.Find(code)?.IsEmpty != false)
            Discard(code, FileRemoval.Obsolete, now);
    }

    /// <summary>A file may lack the list of ends. Then only the stamps of its entries can tell.</summary>
    private bool PrecedesErasure(ulong room, RoomEndList? known, double firstStamp) => ends.Erasures.Find(room) is { } erasure
        && (known is null ? firstStamp <= erasure.LastStamp : known.Erasures.FirstOrDefault()?.At != erasure.At);

    private bool PrecedesExpiry(ulong room, RoomEndList? known, StampRange stamps) =>
        ends.Expiries.Find(room) is { } expiry && stamps.EndsWithin(expiry) && known?.Expiries.FirstOrDefault()?.At != expiry.At;

    /// <summary>If visits have kept such a room alive, its present homes have it.</summary>
    private bool HasExpiredUnnoticed(KeptState state) => state is { IsDormant: true, Stamps.Last: >= RoomState.MinClockStamp }
        && state.Stamps.Last + state.Retention.TotalMilliseconds <= _expiriesMissedUntil;

    private void Discard(string code, FileRemoval removal, Instant now)
    {
        archive.RemoveFile(code, removal);
        if (rooms.Find(code) is { } room)
        {
            room.DiscardState(removal == FileRemoval.Erased ? ErasedNotice : OutdatedNotice);
            rooms.AdvanceRoom(room, now);
        }

        // This ends an offer of the room.
        handOver.Enqueue(code);
    }
}
