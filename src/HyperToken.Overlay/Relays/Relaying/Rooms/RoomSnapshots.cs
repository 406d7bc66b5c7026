using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>Takes snapshots of room state for other relays and for files, and merges such snapshots into this relay's rooms.</summary>
internal sealed class RoomSnapshots(RoomList rooms, RelaySequencer sequencer, RelayCounters counters)
{
    /// <summary>Returns a room's state in parts, with its remaining retention time.</summary>
    public static IEnumerable<RoomWrites> Of(Room room, int partBytes, Instant now)
    {
        var left = room.ExpiresAt == Instant.Never ? room.StateRetention : room.ExpiresAt - now;
        var (keepMs, leftMs) = ((ulong)room.StateRetention.TotalMilliseconds, (ulong)Math.Max(0, left.TotalMilliseconds));
        return Pagination.Split(room.State.Entries.ToArray(), partBytes).Select(entries =>
            new RoomWrites { Room = room.Code, NameDigest = room.NameDigest, KeepMs = keepMs, LeftMs = leftMs, Entries = { entries } });
    }

    /// <summary>
    /// Merges entries from another relay or a file. Entries for an unknown room are dropped unless retention time remains.
    /// </summary>
    public void Merge(RoomWrites writes, Instant now)
    {
        var room = rooms.Find(writes.Room);
        if (room is null && (writes.LeftMs == 0 || EnvelopeFields.NormalizeRoomCode(writes.Room) != writes.Room))
            return;

        if (room is null)
        {
            room = rooms.GetOrCreate(writes.Room);
            room.ExpiresAt = now + Room.RetentionFromMilliseconds(writes.LeftMs);
        }

        sequencer.IsInUse = true;
        rooms.Bind(room, writes.NameDigest, now);
        room.TryExtendRetention(writes.KeepMs, isOwn: false);
        var valid = writes.Entries.Where(RoomState.IsValid).ToArray();
        counters.Refused += writes.Entries.Count - valid.Length;
        room.Write(valid, writes.Author, writes.User, isOwn: false);
        rooms.AdvanceRoom(room, now);
    }

    /// <summary>
    /// Adds a member from a snapshot, unless it is known or its profile does not fit. No relay has announced such a member as its
    /// client, so it must be moving between relays. It is at once marked as lost, which starts its grace period.
    /// </summary>
    public void AddReconnectingMember(ClientState client, Instant now)
    {
        var (known, member) = (rooms.Find(client.Room), client.Member);
        if (known?.Members.Find(member.Id) is not null || known?.Members.HasLeft(member.Id) == true
            || rooms.Budget.CheckProfile(known, member.Id, member.Me, isOwn: false) is not null)
            return;

        var room = rooms.GetOrCreate(client.Room);
        rooms.Bind(room, client.NameDigest, now);
        room.Members.Put(new RoomMember(member, client.Id, client.Module));
        room.Members.Leave(member.Id, client.Id, Departure.ConnectionLost, now);
        rooms.AdvanceRoom(room, now);
    }
}
