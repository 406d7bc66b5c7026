using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>Keeps a room within its limit when pages enter at several relays at once: the room's first home gives out the seats.</summary>
internal sealed class Seats(RoomSettings settings, OpenRooms openRooms, RoomList rooms, RoomChannel channel)
{
    /// <summary>A room with more free seats cannot fill up within a round trip, so its pages need not wait for one.</summary>
    private const int PlentyOfSeats = 10_000;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>A seat is given to another page if its member has not entered by then.</summary>
    private static readonly TimeSpan ReservationTime = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, Dictionary<string, Instant>> _reservedUntil = [];
    private readonly Dictionary<(string Code, string Member, ulong Entry), (Instant At, bool? IsGranted)> _requests = [];

    /// <summary>Returns whether a member has a seat, or null while it has to wait.</summary>
    public bool? Request(OpenRoom open, EnterRequest enter, bool skipsHome, Instant now)
    {
        var room = rooms.Find(open.Code);
        var key = (open.Code, enter.Id, enter.Number);
        if (settings.MaxMembers - (room?.Size ?? 0) > PlentyOfSeats || room?.Members.Find(enter.Id) is not null)
            return true;
        if (skipsHome || openRooms.HomesOf(open).First is not { } home)
            return TryReserve(open.Code, enter.Id, now);
        if (_requests.TryGetValue(key, out var request) && (request.IsGranted is not null || now < request.At + RetryInterval))
            return request.IsGranted;

        _requests[key] = (now, null);
        channel.Send(home, new RoomMessage { Room = open.Code, SeatRequest = new Seat { Member = enter.Id, Entry = enter.Number } }, now);
        return null;
    }

    /// <summary>Responds once this relay knows the room's members. The sender repeats its request until then.</summary>
    public void OnRequest(OpenRoom open, RemoteRelay from, Seat seat, Instant now)
    {
        open.KeepOpen(now);
        if (!open.IsLive && !open.Holders.TrueForAll(holder => holder.HasResponded))
            return;

        seat.IsGranted = TryReserve(open.Code, seat.Member, now);
        channel.Send(from, new RoomMessage { Room = open.Code, Seat = seat }, now);
    }

    public void OnResponse(OpenRoom open, Seat seat)
    {
        if (_requests.TryGetValue((open.Code, seat.Member, seat.Entry), out var request))
            _requests[(open.Code, seat.Member, seat.Entry)] = (request.At, seat.IsGranted);
    }

    /// <summary>Ends a reservation, because the member counts as part of the room now.</summary>
    public void OnEntered(string code, MemberState? member)
    {
        if (member is not null)
            _reservedUntil.GetValueOrDefault(code)?.Remove(member.Id);
    }

    public void Tick(Instant now)
    {
        foreach (var (key, _) in _requests.Where(each => each.Value.At + ReservationTime <= now))
            _requests.Remove(key);

        foreach (var (code, reserved) in _reservedUntil)
        {
            foreach (var (member, _) in reserved.Where(each => each.Value <= now))
                reserved.Remove(member);

            if (reserved.Count == 0)
                _reservedUntil.Remove(code);
        }
    }

    private bool TryReserve(string code, string member, Instant now)
    {
        var room = rooms.Find(code);
        var reserved = _reservedUntil.GetValueOrDefault(code) ?? (_reservedUntil[code] = []);
        if (room?.Members.Find(member) is not null)
            return true;
        if (!reserved.ContainsKey(member) && (room?.Size ?? 0) + reserved.Count >= settings.MaxMembers)
            return false;

        reserved[member] = now + ReservationTime;
        return true;
    }
}
