using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Moves the clients of all relays between rooms and the lobby (outside rooms), and notifies the affected clients and relays. A client in a
/// room is either a <see cref="RoomMember"/> or <i>plain</i>: without member list, state and history.
/// </summary>
internal sealed class RoomMoves(RoomList rooms, ClientList clients, PresencePublisher presence, RelayCounters counters)
{
    /// <summary>Takes a client of this relay out of its room, without putting it into the lobby.</summary>
    public void LeaveRoom(RelayClient client, Instant now)
    {
        if (client.Room is null)
            return;

        Leave([client], _ => Departure.Graceful, now);
        client.Room = null;
        client.Member = null;
        client.Permit = client.Traits.LobbyPermit;
        presence.NoteChange(client, now);
    }

    /// <summary>Moves a client of this relay to the lobby, if it may enter there.</summary>
    public void MoveToLobby(RelayClient client, Instant now)
    {
        LeaveRoom(client, now);
        if (client.IsInLobby || client.Permit?.MayEnter == false)
            return;

        if (clients.TryAnnounce(client))
            rooms.Lobby.Send(new MessageBatch([client.JoinedNotice]));

        rooms.Lobby.Add(client);
        presence.NoteChange(client, now);
    }

    /// <summary>
    /// Moves a client of this relay to a room, or replaces its member record. A member gets no <see cref="RoomNews"/> until the caller sets
    /// <see cref="RelayClient.ReceivesNews"/>.
    /// </summary>
    /// <param name="client">The client.</param>
    /// <param name="request">Its request for the room.</param>
    /// <param name="member">Its record there, or null for a plain client.</param>
    /// <param name="now">The current time.</param>
    public Room Move(RelayClient client, RoomRequest request, MemberState? member, Instant now)
    {
        var code = request.Code;
        var wantsMemberList = request.Entry?.WantsMemberList == true;
        var stays = client.Room == code && client.Member?.Id == member?.Id;
        if (stays && member is null)
            return rooms.Find(code)!;
        if (stays)
            client.Audience!.Remove(client);
        else
            Leave([client], _ => Departure.Graceful, now);

        var room = rooms.GetOrCreate(code);
        rooms.Bind(room, request.NameDigest, now);
        client.Room = code;
        client.NameDigest = request.NameDigest;
        client.Member = member;
        client.ReceivesNews = false;
        if (!stays)
            room.Announce(new MessageBatch([client.RoomNotice]), areMembers: member is not null);

        (member is null ? room.LocalPlainClients : wantsMemberList ? room.News.MemberListAudience : room.News.MemberCountAudience)
            .Add(client);
        PublishMember(client, room, now);
        return room;
    }

    /// <summary>Publishes a local client's current record to its room and to the other relays.</summary>
    public void PublishMember(RelayClient client, Room room, Instant now)
    {
        presence.NoteChange(client, now);
        if (client.Member is { } member)
            Put(room, new RoomMember(member, client.Id, client.ModuleVersion), now);

        rooms.AdvanceRoom(room, now);
    }

    /// <summary>Removes a page from its forwarding tree. Its links end with its connection, even if it stays a member.</summary>
    public void EndForwarding(RelayClient client, Instant now)
    {
        if (client.Audience?.Tree is not { } tree)
            return;

        tree.Remove(client);
        rooms.AdvanceRoom(rooms.Find(client.Room!)!, now);
    }

    /// <summary>Removes disconnected clients of this relay, and notifies their rooms or the lobby.</summary>
    public void Remove(IReadOnlyCollection<RelayClient> gone, Instant now) => Leave(gone, client => client.Departure, now);

    /// <summary>
    /// Moves a client of another relay to a room or the lobby, or replaces its member record. Notifies the affected rooms.
    /// </summary>
    public void Move(RemoteClient client, string? code, MemberState? member, Departure departure, Instant now)
    {
        var stays = client.Room == code && client.Member?.Id == member?.Id;
        if (!stays && client.Room is { } from)
        {
            var oldRoom = rooms.Find(from)!;
            oldRoom.RemoteClients.Remove(client);
            oldRoom.RemotePlainClients.Remove(client);
            oldRoom.Announce(new MessageBatch([ServerNotices.PeerLeft(client.Id)]), areMembers: client.Member is not null);
            if (client.Member is { } former)
                oldRoom.Members.Leave(former.Id, client.Id, departure, now);

            rooms.AdvanceRoom(oldRoom, now);
        }

        client.Room = code;
        client.Member = null;
        if (code is null)
            return;

        var room = rooms.GetOrCreate(code);
        if (room.RemoteClients.Add(client))
            room.Announce(new MessageBatch([client.RoomNotice]), areMembers: member is not null);
        if (member is null)
            room.RemotePlainClients.Add(client);
        else
            PutRemote(room, client, member, now);

        rooms.AdvanceRoom(room, now);
    }

    private static MessageBatch LeaveNoticesOf(IEnumerable<RelayClient> gone) =>
        new(gone.Select(client => ServerNotices.PeerLeft(client.Id)));

    /// <summary>Returns the clients that were announced. The lobby has never heard of the others.</summary>
    private RelayClient[] Withdraw(IEnumerable<RelayClient> gone) => [.. gone.Where(clients.Withdraw)];

    /// <summary>Takes clients of this relay out of their audiences, and notifies their rooms and the lobby.</summary>
    private void Leave(IReadOnlyCollection<RelayClient> gone, Func<RelayClient, Departure> departureOf, Instant now)
    {
        var fromLobby = Withdraw(gone);
        foreach (var client in gone)
            client.Audience?.Remove(client);

        rooms.Lobby.Send(LeaveNoticesOf(fromLobby));
        foreach (var leavers in gone.Where(client => client.Room is not null).GroupBy(client => client.Room!))
        {
            var room = rooms.Find(leavers.Key)!;
            foreach (var kind in leavers.GroupBy(client => client.Member is not null))
                room.Announce(LeaveNoticesOf(kind), areMembers: kind.Key);
            foreach (var client in leavers.Where(client => client.Member is not null))
                room.Members.Leave(client.Member!.Id, client.Id, departureOf(client), now);

            rooms.AdvanceRoom(room, now);
        }
    }

    private void PutRemote(Room room, RemoteClient client, MemberState member, Instant now)
    {
        if (rooms.Budget.CheckProfile(room, member.Id, member.Me, isOwn: false) is not null)
        {
            counters.OverLimit++;
            member = new MemberState(member) { Me = "" };
        }

        client.Member = member;
        room.TryExtendRetention(member.KeepMs, isOwn: false);
        if (!room.Members.HasReenteredSince(member.Id, member.Entry))
            Put(room, new RoomMember(member, client.Id, client.ModuleVersion), now);
    }

    /// <summary>
    /// Adds or replaces a member. If it has moved to another connection, its old local client leaves the room. Plain clients would
    /// otherwise see the member twice.
    /// </summary>
    private void Put(Room room, RoomMember member, Instant now)
    {
        var previous = room.Members.Find(member.Id)?.Address;
        room.Members.Put(member);
        if (previous is not null && previous != member.Address && clients.Find(previous) is { Member: not null } oldClient
            && oldClient.Room == room.Code)
        {
            Leave([oldClient], _ => Departure.Graceful, now);
            oldClient.Room = null;
            oldClient.Member = null;
            oldClient.Permit = oldClient.Traits.LobbyPermit;
            presence.NoteReconnected(oldClient, now);
        }
    }
}
