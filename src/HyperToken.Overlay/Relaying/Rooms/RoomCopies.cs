using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>Copies the state of rooms for other relays and for files, and merges their copies into this relay's rooms.</summary>
internal sealed class RoomCopies(RoomList rooms, OwnStream stream, RelayCounters counters)
{
    /// <summary>Returns a room's state in parts, with the time for which it still outlives the room.</summary>
    public static IEnumerable<RoomWrites> Of(Room room, int partBytes, Instant now)
    {
        var left = room.EndsAt == Instant.Never ? room.KeepState : room.EndsAt - now;
        var (keepMs, leftMs) = ((ulong)room.KeepState.TotalMilliseconds, (ulong)Math.Max(0, left.TotalMilliseconds));
        return Pages.Of(room.State.Entries.ToArray(), partBytes)
            .Select(entries => new RoomWrites { Room = room.Code, KeepMs = keepMs, LeftMs = leftMs, Entries = { entries } });
    }

    /// <summary>Takes entries from another relay or from a file. Those for an unknown room are of use only if they outlive it.</summary>
    public void Merge(RoomWrites writes, Instant now)
    {
        var room = rooms.Find(writes.Room);
        if (room is null && (writes.LeftMs == 0 || EnvelopeFields.NormalRoomCode(writes.Room) != writes.Room))
            return;

        if (room is null)
        {
            room = rooms.Open(writes.Room);
            room.EndsAt = now + Room.TimeOf(writes.LeftMs);
        }

        stream.IsInUse = true;
        room.TryKeepState(writes.KeepMs, isOwn: false);
        var valid = writes.Entries.Where(RoomState.IsValid).ToArray();
        counters.Refused += writes.Entries.Count - valid.Length;
        room.Write(valid, writes.Author, writes.User, isOwn: false);
        rooms.Settle(room, now);
    }

    /// <summary>Takes a member from another relay's copy. If no relay has named it, it is between two, and expected soon.</summary>
    public void Expect(ClientState client, Instant now)
    {
        var (known, member) = (rooms.Find(client.Room), client.Member);
        if (known?.Members.Find(member.Id) is not null || known?.Members.HasLeft(member.Id) == true
            || rooms.Budget.CheckProfile(known, member.Id, member.Me, isOwn: false) is not null)
            return;

        var room = rooms.Open(client.Room);
        room.Members.Put(new RoomMember(member, client.Id, client.Module));
        room.Members.Leave(member.Id, client.Id, Departure.Cut, now);
        rooms.Settle(room, now);
    }
}
