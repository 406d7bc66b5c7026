using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Keeps the open rooms connected to their homes, repairs them after losses, and closes those that this relay does not need.
/// </summary>
internal sealed class RoomUpkeep(
    OpenRooms openRooms, RoomList rooms, RoomExchange exchange, RoomEventReceiver events, RoomHandOver handOver, RoomChannel channel)
{
    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(5);

    public void Tick(Instant now)
    {
        foreach (var open in openRooms.All)
            Review(open, now);
    }

    /// <summary>Greets a relay again in all rooms that it holds, because messages between the two may have been lost.</summary>
    public void Restart(RemoteRelay relay, Instant now)
    {
        foreach (var (open, holder) in RoomsOf(relay))
            exchange.Restart(open, holder, now);
    }

    /// <summary>A holder has closed the room, or has responded to a fetch with the denial that it has anything of it.</summary>
    public void OnClosedAt(OpenRoom open, Holder holder, bool isDenial, Instant now)
    {
        // A relay that closes a room may keep its state, and is asked again unless its copy has come.
        var hasNothingMore = isDenial || holder.HasResponded;
        events.Remove(open, holder, Departure.ConnectionLost, now);
        if (hasNothingMore && !open.Strangers.Contains(holder.Relay))
            open.Strangers.Add(holder.Relay);

        exchange.RemoveUnconfirmedMembers(open, now);
    }

    public void OnRelayRemoved(RemoteRelay relay, Departure departure, Instant now)
    {
        foreach (var (open, holder) in RoomsOf(relay))
        {
            events.Remove(open, holder, departure, now);
            exchange.NoteAbsent(open, relay.Id.Prefix);

            // Its last events may have reached only some holders.
            open.Holders.ForEach(other => exchange.Refresh(open, other, now));
        }
    }

    private IEnumerable<(OpenRoom Open, Holder Holder)> RoomsOf(RemoteRelay relay)
    {
        foreach (var open in openRooms.All)
        {
            if (open.Find(relay) is { } holder)
                yield return (open, holder);
        }
    }

    private void Review(OpenRoom open, Instant now)
    {
        var room = rooms.Find(open.Code);
        var homes = openRooms.HomesOf(open);
        var isInUse = room is not null && (!room.IsEmpty || room.AwaitsMembers(now));
        open.IsLive &= room?.IsEmpty == false;
        if (isInUse)
        {
            open.Strangers.Clear();
            exchange.Greet(open, homes.Others, now);
            exchange.GreetAbsent(open, now);
        }

        foreach (var holder in open.Holders)
        {
            // An author that has changed relays may have left a post behind which only some holders have.
            var mayDiffer = holder.IsStale || room?.History.HasGap == true;
            if (holder.GapEndsAt <= now)
                events.SkipGap(open, holder, now);
            else if (holder.LastCopy < holder.LastFetch ? holder.FetchedAt + FetchTimeout <= now : mayDiffer)
                exchange.Refresh(open, holder, now);
        }

        var isServing = open.Holders.Exists(holder => holder.UnservedFetch is not null);
        open.IsMoving &= isInUse && (isServing || !homes.Others.All(home => open.Find(home)!.HasResponded));
        if (isInUse && (homes.IncludesSelf || open.IsMoving || room!.HasOwnClients))
            open.KeepOpen(now);
        else if (open.ClosesAt <= now && !isServing)
            Close(open, now);
    }

    private void Close(OpenRoom open, Instant now)
    {
        foreach (var holder in open.Holders.ToArray())
        {
            events.Remove(open, holder, Departure.Graceful, now);
            channel.Send(holder.Relay, new RoomMessage { Room = open.Code, Close = true }, now);
        }

        openRooms.Remove(open);
        if (rooms.Find(open.Code) is not { } room)
            return;

        room.Members.Clear();
        rooms.AdvanceRoom(room, now);
        handOver.Enqueue(open.Code);
    }
}
