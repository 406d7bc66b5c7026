using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>The rooms of the network, and the lobby for clients in none. It decides which clients hear each other.</summary>
internal sealed class RoomList(
    RelaySettings settings, ClientList clients, PresencePublisher presence, OwnStream stream, RelayCounters counters)
{
    /// <summary>No application asks for more, and times must not overflow.</summary>
    private const ulong MaxKeepMilliseconds = 3650UL * 24 * 60 * 60 * 1000;

    private const int MaxDeferred = 100_000;

    private readonly Dictionary<string, Room> _rooms = [];
    private readonly SortedSet<Room> _byDeadline = new(Comparer<Room>.Create((one, other) =>
        one.FiledAt != other.FiledAt ? one.FiledAt.CompareTo(other.FiledAt) : string.CompareOrdinal(one.Code, other.Code)));

    private List<(Room Room, RoomPost Post)>? _deferred;
    private long _deferredBytes;

    /// <summary>The clients of this relay that are in no room.</summary>
    public Audience Lobby { get; } = new();

    public RoomBudget Budget { get; } = new(settings.Rooms);

    public IReadOnlyCollection<Room> All => _rooms.Values;

    /// <summary>If the host stores lasting rooms: the codes of those that have changed or ended since it has cleared this set.</summary>
    public HashSet<string>? Unsaved { get; set; }

    /// <summary>The time at which <see cref="Advance"/> has to be called next.</summary>
    public Instant NextDeadline => _byDeadline.Min?.FiledAt ?? Instant.Never;

    public Room? Find(string code) => _rooms.GetValueOrDefault(code);

    public bool HasState(string code) => Find(code)?.State.IsEmpty == false;

    /// <summary>
    /// Takes a client of this relay out of its room. Clients in the lobby are told neither when it leaves nor when it returns.
    /// </summary>
    public void MoveToLobby(RelayClient client, Instant now)
    {
        if (client.Room is not null)
        {
            Leave([client], _ => Departure.Goodbye, now);
            (client.Room, client.Member) = (null, null);
            presence.Note(client, now);
        }

        client.Permit = client.Traits.Lobby;
        if (client.Audience is null && client.Permit?.MayEnter != false)
            Lobby.Add(client);
    }

    /// <summary>Moves a client of this relay to a room, or changes who it is there. A member gets no news until it is listening.</summary>
    /// <param name="client">The client.</param>
    /// <param name="code">The room.</param>
    /// <param name="member">Who it is there, or null for a plain client.</param>
    /// <param name="wantsList">Whether a member gets the member list.</param>
    /// <param name="now">The current time.</param>
    public Room Move(RelayClient client, string code, MemberState? member, bool wantsList, Instant now)
    {
        var stays = client.Room == code && client.Member?.Id == member?.Id;
        if (stays && member is null)
            return _rooms[code];
        if (stays)
            client.Audience!.Remove(client);
        else
            Leave([client], _ => Departure.Goodbye, now);

        var room = RoomOf(code);
        if (!stays)
            room.Announce(new MessageBatch([client.Joined]), areMembers: member is not null);

        (client.Room, client.Member, client.IsListening) = (code, member, false);
        (member is null ? room.Plain : wantsList ? room.News.Listing : room.News.Counting).Add(client);
        Update(client, room, now);
        return room;
    }

    /// <summary>Tells the room and the other relays who a client of this relay is now.</summary>
    public void Update(RelayClient client, Room room, Instant now)
    {
        presence.Note(client, now);
        if (client.Member is { } member)
            Put(room, new RoomMember(member, client.Id, client.ModuleVersion), now);

        Settle(room, now);
    }

    /// <summary>Removes clients of this relay that have left it, and tells the others in their rooms and in the lobby.</summary>
    public void Remove(IReadOnlyCollection<RelayClient> gone, Instant now)
    {
        Leave(gone, client => client.Departure, now);
        Lobby.Send(new MessageBatch(gone.Where(client => client.Room is null).Select(client => ServerNotices.PeerLeft(client.Id))));
    }

    /// <summary>Moves a client of another relay to another room or to the lobby, or changes who it is, and tells both rooms.</summary>
    public void Move(RemoteClient client, string? code, MemberState? member, Departure departure, Instant now)
    {
        var stays = client.Room == code && client.Member?.Id == member?.Id;
        if (!stays && client.Room is { } from)
        {
            var left = _rooms[from];
            left.Remote.Remove(client);
            left.RemotePlain.Remove(client);
            left.Announce(new MessageBatch([ServerNotices.PeerLeft(client.Id)]), areMembers: client.Member is not null);
            if (client.Member is { } former)
                left.Members.Leave(former.Id, client.Id, departure, now);

            Settle(left, now);
        }

        (client.Room, client.Member) = (code, null);
        if (code is null)
            return;

        var room = RoomOf(code);
        if (room.Remote.Add(client))
            room.Announce(new MessageBatch([client.Joined]), areMembers: member is not null);
        if (member is null)
            room.RemotePlain.Add(client);
        else
            PutRemote(room, client, member, now);

        Settle(room, now);
    }

    /// <summary>Takes a member from another relay's copy. If no relay has named it, it is between two, and expected soon.</summary>
    public void Expect(ClientState client, Instant now)
    {
        var (known, member) = (Find(client.Room), client.Member);
        if (known?.Members.Find(member.Id) is not null || known?.Members.HasLeft(member.Id) == true
            || CheckProfile(known, member.Id, member.Me, isOwn: false) is not null)
            return;

        var room = RoomOf(client.Room);
        room.Members.Put(new RoomMember(member, client.Id, client.Module));
        room.Members.Leave(member.Id, client.Id, Departure.Cut, now);
        Settle(room, now);
    }

    /// <summary>Returns why a room cannot take a member's <c>me</c>, or null if it can.</summary>
    public string? CheckProfile(Room? room, string id, string me, bool isOwn)
    {
        var known = room?.Members.Find(id)?.State.Me ?? "";
        var total = (room?.Members.ProfileLength ?? 0) + me.Length - known.Length;
        return me.Length > known.Length && total > settings.Rooms.MaxProfileBytes * RoomBudget.SlackOf(isOwn)
            ? "The room has no space left for this 'me'"
            : Budget.HasRoomFor(RoomMember.BytesOf(me) - RoomMember.BytesOf(known), isLasting: false, isOwn)
                ? null
                : "The relay has no memory left for rooms";
    }

    /// <summary>Takes a post. The caller settles the room.</summary>
    public void Post(Room room, RoomPost post, bool isOwn, Instant now)
    {
        if (isOwn || _deferred is not { Count: < MaxDeferred } || (_deferredBytes += post.Cost) > settings.Rooms.MaxHistoryBytes)
            room.History.Add(post, mayWait: !isOwn, now);
        else
            _deferred.Add((room, post));
    }

    /// <summary>Has the posts of other relays wait, because a copy of the earlier ones is to come.</summary>
    public void DeferPosts() => _deferred = [];

    public void TakeDeferredPosts(Instant now)
    {
        foreach (var (room, post) in (_deferred ?? []).Where(each => Find(each.Room.Code) == each.Room))
        {
            room.History.Add(post, mayWait: true, now);
            Settle(room, now);
        }

        _deferred = null;
    }

    /// <summary>Takes entries from another relay or from a file. Those for an unknown room are of use only if they outlive it.</summary>
    public void Merge(RoomWrites writes, Instant now)
    {
        var room = Find(writes.Room);
        if (room is null && (writes.LeftMs == 0 || EnvelopeFields.NormalRoomCode(writes.Room) != writes.Room))
            return;

        if (room is null)
        {
            room = RoomOf(writes.Room);
            room.EndsAt = now + TimeOf(writes.LeftMs);
        }

        stream.IsInUse = true;
        Keep(room, TimeOf(writes.KeepMs), isOwn: false);
        var valid = writes.Entries.Where(RoomState.IsValid).ToArray();
        counters.Refused += writes.Entries.Count - valid.Length;
        Write(room, valid, writes.Author, writes.User, isOwn: false);
        Settle(room, now);
    }

    /// <inheritdoc cref="Room.Write"/>
    public (List<StateEntry> Taken, List<StateEntry> Refused) Write(Room room, StateEntry[] entries, string author, string user, bool isOwn)
    {
        var result = room.Write(entries, author, user, isOwn);
        if (result.Taken.Count > 0 && room.IsLasting)
            Unsaved?.Add(room.Code);

        return result;
    }

    /// <inheritdoc cref="Room.TryKeepState"/>
    public bool Keep(Room room, TimeSpan time, bool isOwn)
    {
        if (time > room.KeepState && !room.State.IsEmpty)
            Unsaved?.Add(room.Code);

        return room.TryKeepState(time, isOwn);
    }

    /// <summary>Does everything that is due.</summary>
    public void Advance(Instant now)
    {
        while (NextDeadline <= now)
            Settle(_byDeadline.Min!, now);
    }

    /// <summary>Does what is due in a room after a change, ends it if it is over, and notes when it needs attention next.</summary>
    public void Settle(Room room, Instant now)
    {
        room.Members.Advance(now);
        room.History.Advance(now);
        room.News.Advance(now);
        var isOver = false;
        if (room.IsDeserted)
        {
            room.History.Clear();
            room.State.DropSnapshot();
            room.News.Flush();
            room.EndsAt = Instant.Min(room.EndsAt, now + room.KeepState);
            isOver = room.EndsAt <= now || !room.IsLasting;
        }
        else
        {
            room.EndsAt = Instant.Never;
        }

        File(room, isOver ? Instant.Never : room.NextDeadline);
        if (!isOver || Find(room.Code) != room)
            return;

        _rooms.Remove(room.Code);
        room.ReleaseState();
        if (room.IsLasting)
            Unsaved?.Add(room.Code);
    }

    public static TimeSpan TimeOf(ulong milliseconds) => TimeSpan.FromMilliseconds((long)Math.Min(milliseconds, MaxKeepMilliseconds));

    private void File(Room room, Instant deadline)
    {
        if (deadline == room.FiledAt)
            return;
        if (room.FiledAt != Instant.Never)
            _byDeadline.Remove(room);

        room.FiledAt = deadline;
        if (deadline != Instant.Never)
            _byDeadline.Add(room);
    }

    /// <summary>Takes clients of this relay out of their audiences, and tells their rooms.</summary>
    private void Leave(IReadOnlyCollection<RelayClient> gone, Func<RelayClient, Departure> departureOf, Instant now)
    {
        foreach (var client in gone)
            client.Audience?.Remove(client);

        foreach (var left in gone.Where(client => client.Room is not null).GroupBy(client => client.Room!))
        {
            var room = _rooms[left.Key];
            foreach (var kind in left.GroupBy(client => client.Member is not null))
                room.Announce(new MessageBatch(kind.Select(client => ServerNotices.PeerLeft(client.Id))), areMembers: kind.Key);
            foreach (var client in left.Where(client => client.Member is not null))
                room.Members.Leave(client.Member!.Id, client.Id, departureOf(client), now);

            Settle(room, now);
        }
    }

    private void PutRemote(Room room, RemoteClient client, MemberState member, Instant now)
    {
        if (CheckProfile(room, member.Id, member.Me, isOwn: false) is not null)
        {
            counters.OverLimit++;
            member = new MemberState(member) { Me = "" };
        }

        client.Member = member;
        Keep(room, TimeOf(member.KeepMs), isOwn: false);
        if (!room.Members.IsOutdated(member.Id, member.Entry))
            Put(room, new RoomMember(member, client.Id, client.ModuleVersion), now);
    }

    /// <summary>A member that has moved may have left a client behind here. Plain clients would take that for somebody else.</summary>
    private void Put(Room room, RoomMember member, Instant now)
    {
        var previous = room.Members.Find(member.Id)?.Address;
        room.Members.Put(member);
        stream.IsInUse = true;
        if (previous is not null && previous != member.Address && clients.Find(previous) is { Member: not null } left
            && left.Room == room.Code)
        {
            Leave([left], _ => Departure.Goodbye, now);
            (left.Room, left.Member) = (null, null);
            left.Permit = left.Traits.Lobby;
            presence.NoteMoved(left, now);
        }
    }

    private Room RoomOf(string code)
    {
        if (!_rooms.TryGetValue(code, out var room))
            _rooms.Add(code, room = new Room(code, settings, Budget, counters));

        return room;
    }
}
