namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Decides when a client may enter a room: once this relay has the room's content, or knows that there is none. A page that took a room for
/// new by mistake would overwrite its state with defaults. A relay that has not joined cannot know, so its rooms are provisional.
/// </summary>
internal sealed class RoomAdmission(
    OpenRooms openRooms, RoomList rooms, RoomPlacement placement, RoomExchange exchange, Seats seats, RelayStartup start)
{
    /// <summary>How long a client waits for a holder whose content others have too. It may have crashed.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(750);

    /// <summary>A relay that is alive and has not responded by then cannot open the room. One that has crashed is gone earlier.</summary>
    private static readonly TimeSpan LongPatience = TimeSpan.FromSeconds(8);

    /// <summary>Whether a page had to wait for a room whose homes are all silent. The host warns, and resets this.</summary>
    public bool WasCutOff { get; set; }

    /// <summary>Opens the room, and asks other relays for it. Call it again until the result is not to wait.</summary>
    public Admission Check(RoomRequest request, Instant since, Instant now)
    {
        if (openRooms.TryOpen(request.Code, now) is not { } open || open.Holders.Exists(each => each.TruncatedCopy > each.LastCopy))
            return Admission.NoMemory;

        var room = rooms.Find(open.Code);

        // Only the first member makes a room provisional, because all members must stamp alike.
        var isFirstMember = request is { IsNew: false, Entry: not null } && room is not { News.RecipientCount: > 0 };
        open.IsProvisional |= start.IsJoining && isFirstMember;
        open.IsLive &= room?.IsEmpty == false;
        exchange.Greet(open, openRooms.HomesOf(open).Others, now);

        // A room with members here has its content, unless they entered before the relay had joined. Then it is about to arrive.
        var awaitsRealState = open.IsProvisional && !start.IsJoining && now - since < Patience;
        if (request.IsNew || (room?.HasOwnClients == true && !awaitsRealState))
            return Admission.Granted;
        if (!HasHeardEnough(open, waited: now - since, now))
            return Admission.Waits;

        var isCutOff = request.Entry is not null && !open.IsProvisional && room?.Exists != true && placement.IsCutOff(open.Code);
        WasCutOff |= isCutOff;
        return isCutOff ? Admission.Waits : Admission.Granted;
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

    /// <summary>Ends the provisional time of the rooms whose holders have all responded.</summary>
    public void Tick(Instant now)
    {
        if (start.IsJoining || start.IsSynchronizing)
            return;

        foreach (var open in openRooms.All.Where(open => open.IsProvisional))
        {
            exchange.Greet(open, openRooms.HomesOf(open).Others, now);
            if (!HasHeardEnough(open, waited: TimeSpan.Zero, now) || placement.IsCutOff(open.Code))
                continue;

            open.IsProvisional = false;
            if (rooms.Find(open.Code) is not { } room)
                continue;

            open.IsLive = !room.IsEmpty;
            ProvisionalStay.EndAll(room);
            rooms.AdvanceRoom(room, now);
        }
    }

    private bool HasHeardEnough(OpenRoom open, TimeSpan waited, Instant now)
    {
        if (waited < Patience && !open.Holders.TrueForAll(holder => holder.HasResponded))
            return false;
        if (open.IsLive)
            return true;

        // The homes may be new, and the room still with its earlier ones.
        var earlier = placement.Unsettled.Except(open.Strangers).ToArray();
        exchange.Greet(open, earlier, now);
        return (earlier.All(HasResponded) || (waited >= LongPatience && rooms.HasState(open.Code)))
            && (open.Homes.IncludesSelf || open.Homes.Others.Any(HasResponded))
            && open.Holders.TrueForAll(holder => holder.HasResponded || holder.NextEvent is null);

        bool HasResponded(RemoteRelay relay) => open.Find(relay)!.HasResponded;
    }
}

internal enum Admission
{
    Waits,
    Granted,
    Full,
    NoMemory,
}
