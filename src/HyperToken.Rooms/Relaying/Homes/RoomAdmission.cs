using HyperToken.Overlay.LifeCycle;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Decides when a client may enter a room, and whether that room is provisional. A page that took a room for new by mistake would overwrite
/// its state with defaults. So a room opens for good only when the relays that can have it have responded. If they stay silent, it opens
/// provisionally.
/// </summary>
internal sealed class RoomAdmission(
    OpenRooms openRooms, RoomList rooms, RoomPlacement placement, MissingRelays missing, UnmetRelays unmet, RoomExchange exchange,
    Seats seats, RelayStartup start)
{
    /// <summary>How long a client waits for a holder whose content others have too. It may have crashed.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(750);

    /// <summary>How long a client waits for a relay that may have the only copy. Pages give up a change of rooms after 10 s.</summary>
    private static readonly TimeSpan LongPatience = TimeSpan.FromSeconds(8);

    /// <summary>Whether a room has opened provisionally although this relay has joined. The host warns, and resets this.</summary>
    public bool HasOpenedInDoubt { get; set; }

    /// <summary>Whether even the rooms that this relay can get may be older than those of relays which it does not hear.</summary>
    private bool MayLackLatestStates => start.IsJoining || missing.Needed.Any() || unmet.MayExist;

    /// <summary>Opens the room, and asks other relays for it. Call it again until the result is not to wait.</summary>
    /// <param name="request">The client's request.</param>
    /// <param name="askedAt">The time at which the client has made it.</param>
    /// <param name="fetchedSince">The time of the first call, which is later if the relay was starting.</param>
    /// <param name="now">The current time.</param>
    public Admission Check(RoomRequest request, Instant askedAt, Instant fetchedSince, Instant now)
    {
        if (openRooms.TryOpen(request.Code, now) is not { } open || open.Holders.Exists(each => each.TruncatedCopy > each.LastCopy))
            return Admission.NoMemory;

        var room = rooms.Find(open.Code);
        open.IsLive &= room?.IsEmpty == false;
        exchange.Greet(open, openRooms.HomesOf(open).Others, now);
        if (request.IsNew)
            return Admission.Granted;

        // A room with clients here has its content, unless it is provisional. Then the content may be about to arrive.
        var isFetching = now - fetchedSince < Patience;
        var needsCopy = room?.HasOwnClients != true || (open.IsProvisional && !MayLackLatestStates && isFetching);
        var isOverdue = now - askedAt >= LongPatience && !isFetching;
        if (needsCopy && !isOverdue && ShouldWait(open, isFetching, now))
            return Admission.Waits;

        // Only the first member makes a room provisional, because all members must stamp alike.
        if (room is not { News.RecipientCount: > 0 } && (start.IsJoining || !(open.IsLive || IsCertain(open, now))))
        {
            open.IsProvisional = true;
            HasOpenedInDoubt |= request.Entry is not null && !start.IsJoining;
        }

        return Admission.Granted;
    }

    /// <summary>Asks for a member's seat, once <see cref="Check"/> has granted the room.</summary>
    public Admission CheckSeat(RoomRequest request, Instant since, Instant now)
    {
        if (request is not { IsNew: false, Entry: { } enter })
            return Admission.Granted;

        return seats.Request(openRooms.Find(request.Code)!, enter, skipsHome: now >= since + LongPatience, now) switch
        {
            null => Admission.Waits,
            true => Admission.Granted,
            false => Admission.Full,
        };
    }

    public bool IsProvisional(string code) => openRooms.Find(code) is { IsProvisional: true };

    /// <summary>Returns a sentence that says which rooms open provisionally, and why. Null if none does for lack of relays.</summary>
    public string? DescribeDoubt()
    {
        var silence = LifeCycleText.OfSilence(missing.Expected.Select(relay => relay.Name));
        return missing.Needed.Any() ? $"Rooms open provisionally, because {silence}."
            : unmet.MayExist ? $"Rooms open provisionally, because {UnmetRelays.Cause}."
            : missing.AreHalfOrMore ? $"New rooms open provisionally, because {silence}."
            : null;
    }

    /// <summary>Ends the provisional time of the rooms whose holders have responded.</summary>
    public void Tick(Instant now)
    {
        if (start.IsSynchronizing || MayLackLatestStates)
            return;

        foreach (var open in openRooms.All.Where(open => open.IsProvisional))
        {
            exchange.Greet(open, openRooms.HomesOf(open).Others, now);
            if (!IsCertain(open, now))
                continue;

            open.IsProvisional = false;
            if (rooms.Find(open.Code) is not { } room)
                continue;

            open.IsLive = !room.IsEmpty;
            room.EndProvisionalStays();
            rooms.AdvanceRoom(room, now);
        }
    }

    /// <summary>A holder sends its roster at once, and then its copy, which takes a while on a slow line.</summary>
    private static bool IsCopyComing(OpenRoom open) => open.Holders.Exists(holder => !holder.HasResponded && holder.NextEvent is not null);

    private static int CountResponses(OpenRoom open) =>
        open.Homes.Others.Count(home => open.Find(home)!.HasResponded) + (open.Homes.IncludesSelf ? 1 : 0);

    private bool ShouldWait(OpenRoom open, bool isFetching, Instant now)
    {
        if (isFetching && !open.Holders.TrueForAll(holder => holder.HasResponded))
            return true;
        if (open.IsLive)
            return false;

        var mayArriveSoon = unmet.AreKnownToExist && start.MayLackRelays(now) && !start.IsJoining && !rooms.HasState(open.Code);
        return !AskEarlierHomes(open, now) || CountResponses(open) == 0 || IsCopyComing(open) || mayArriveSoon;
    }

    /// <summary>Whether this relay has the latest state of a room without clients, or knows that there is none.</summary>
    private bool IsCertain(OpenRoom open, Instant now)
    {
        if (MayLackLatestStates || !AskEarlierHomes(open, now) || IsCopyComing(open))
            return false;

        // Both sides of a partition may change a room that they know, and the last writer wins. But only a majority can tell that a room
        // is new, because two majorities share a home. A state with only provisional stamps may consist of defaults.
        var isEstablished = rooms.Find(open.Code)?.State.LastStamp >= RoomState.MinClockStamp;
        var homeCount = open.Homes.Others.Length + (open.Homes.IncludesSelf ? 1 : 0);
        return isEstablished ? CountResponses(open) > 0 : !missing.AreHalfOrMore && 2 * CountResponses(open) > homeCount;
    }

    /// <summary>The homes may be new, and the room still with its earlier ones. Returns true when all those have responded.</summary>
    private bool AskEarlierHomes(OpenRoom open, Instant now)
    {
        RemoteRelay[] earlier = [.. placement.Unsettled.Except(open.Strangers)];
        exchange.Greet(open, earlier, now);
        return Array.TrueForAll(earlier, relay => open.Find(relay)!.HasResponded);
    }
}

internal enum Admission
{
    Waits,
    Granted,
    Full,
    NoMemory,
}
