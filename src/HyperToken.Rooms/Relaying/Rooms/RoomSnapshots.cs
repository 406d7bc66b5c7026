using Google.Protobuf;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>Takes snapshots of rooms for other relays and for files, and merges such snapshots into this relay's rooms.</summary>
internal sealed class RoomSnapshots(RelaySettings settings, RoomList rooms, RelayCounters counters)
{
    /// <summary>The overhead of sending a page to another relay.</summary>
    private const int EnvelopeBytes = 200;

    /// <inheritdoc cref="ObsoleteStates.Admits"/>
    public Func<RoomWrites, Instant, bool> Admits { private get; set; } = static (_, _) => true;

    /// <summary>Splits a snapshot, which is left without its entries.</summary>
    public static IEnumerable<RoomWrites> Split(RoomWrites all, int partBytes)
    {
        StateEntry[] entries = [.. all.Entries];
        all.Entries.Clear();
        return Pagination.Split(entries, partBytes).Select(part => new RoomWrites(all) { Entries = { part } });
    }

    /// <summary>Returns a room's state, with its remaining retention time.</summary>
    public RoomWrites Of(Room room, Instant now) => new()
    {
        Room = room.Code,
        NameDigest = room.NameDigest,
        KeepMs = (ulong)room.StateRetention.TotalMilliseconds,
        LeftMs = (ulong)Math.Max(0, (room.ExpiresAt == Instant.Never ? room.StateRetention : room.ExpiresAt - now).TotalMilliseconds),
        Entries = { room.State.Entries },
        KnownEnds = rooms.Ends.KnownFor(room.Id),
        Stamps = room.State.Stamps.ToMessage(),
        IsDormant = room.IsDormant,
    };

    public IEnumerable<RoomWrites> Of(Room room, int partBytes, Instant now) => Split(Of(room, now), partBytes);

    /// <summary>Returns what the sender of a fetch lacks of a room. Later changes of the room do not affect the result.</summary>
    public IEnumerable<SyncPage> PagesOf(Room room, RoomFetch fetch, int pageBytes, Instant now)
    {
        var members = room.Members.All.Where(member => fetch.WantsMembers || member.IsAway).Select(each => each.ToSnapshot(room, now));
        var departed = room.Members.Departed.Where(_ => fetch.WantsMembers)
            .Select(member => new ClientState { Id = member.Id, Room = room.Code, Member = member, HasLeft = true }).ToArray();
        var states = fetch.Fingerprint == room.Fingerprint ? [] : Of(room, pageBytes, now);
        var posts = room.History.PostsAfter(fetch.LastPosts).Select(post => post.ToSnapshot(room.Code));
        return PagesOf([.. members], states, [.. posts], pageBytes).Concat(PagesOf(departed, [], [], pageBytes));
    }

    /// <inheritdoc cref="Room.LagsBehind"/>
    /// <remarks>A replica without members gets no events. <see cref="ObsoleteStates"/> replaces it instead.</remarks>
    public bool HasOvertakenDeletions(RoomWrites snapshot, Instant now) =>
        rooms.Find(snapshot.Room) is { IsEmpty: false } room && room.LagsBehind(snapshot, now);

    /// <returns>False if the memory is too small for a state.</returns>
    public bool Merge(SyncPage page, Instant now)
    {
        foreach (var client in page.Members)
            Merge(client, now);

        var fits = true;
        foreach (var state in page.States)
            fits &= Merge(state, now);

        foreach (var post in page.Posts)
            Merge(post, now);

        return fits;
    }

    /// <summary>
    /// Merges entries from another relay or a file. Entries for an unknown room are dropped unless retention time remains.
    /// </summary>
    /// <returns>False if the memory is too small for them.</returns>
    public bool Merge(RoomWrites writes, Instant now)
    {
        if (!Admits(writes, now))
            return true;

        var room = rooms.Find(writes.Room);
        if (room is not { Exists: true })
        {
            if (writes.LeftMs == 0 || EnvelopeFields.NormalizeRoomCode(writes.Room) != writes.Room)
                return true;

            room = rooms.GetOrCreate(writes.Room);
            room.ExpiresAt = Instant.Zero;
        }

        // The sender may have seen a visit that this relay has missed.
        room.ExpiresAt = Instant.Max(room.ExpiresAt, now + Room.RetentionFromMilliseconds(writes.LeftMs));
        room.IsDormant = writes.IsDormant && (room.IsDormant || room.State.IsEmpty);
        room.State.Include(StampRange.Of(writes.Stamps));
        rooms.Bind(room, writes.NameDigest, now);
        var isRetained = room.TryExtendRetention(writes.KeepMs, isOwn: false);
        var valid = writes.Entries.Where(RoomState.IsValid).ToArray();
        counters.Refused += writes.Entries.Count - valid.Length;

        // No relay takes what exceeds the room's own limit, so there is no point in trying again.
        var fits = room.Write(valid, writes.Author, writes.User, isOwn: false).Refused.TrueForAll(each => room.IsTooLarge(each, false));
        rooms.AdvanceRoom(room, now);
        return isRetained && fits;
    }

    /// <summary>
    /// Adds a member, unless it is known or its profile does not fit. Until its own relay announces it, it may be moving between relays. So
    /// it is at once marked as lost, which starts its grace period.
    /// </summary>
    private void Merge(ClientState client, Instant now)
    {
        if (client.Member is not { } member || !RoomMember.IsValid(member) || !ClientId.TryReadHome(client.Id, out _)
            || EnvelopeFields.NormalizeRoomCode(client.Room) != client.Room)
        {
            counters.Refused++;
            return;
        }

        var room = rooms.GetOrCreate(client.Room);
        if (client.HasLeft)
        {
            room.Members.NoteDeparted(member);
        }
        else if (!room.Members.HasEntered(member) && rooms.Budget.CheckProfile(room, member.Id, member.Me, isOwn: false) is null)
        {
            rooms.Bind(room, client.NameDigest, now);
            room.Members.Put(new RoomMember(member, client.Id, client.Module) { IsUnconfirmed = !client.MayReturn });
            room.Members.Leave(member.Id, client.Id, Departure.InSnapshot(client), now);
        }
        else if (client.MayReturn)
        {
            room.Members.Find(member.Id)?.IsUnconfirmed = false;
        }

        rooms.AdvanceRoom(room, now);
    }

    private void Merge(RoomBroadcast post, Instant now)
    {
        if (rooms.Find(post.Room) is not { } room)
            return;

        // An evicted post has no message. TryRead returns an error, or null on success.
        ClientMessage? message = null;
        if (post is { Place: not null, Post: not null, Author.Length: > 0 }
            && (post.Message.IsEmpty || ClientMessage.TryRead(post.Message.Memory, out message) is null))
        {
            var address = room.Members.Find(post.Author)?.Address ?? post.Author;
            room.History.Add(RoomPost.Of(post, message?.From(address), direct: null), mayWait: false, now);
            rooms.AdvanceRoom(room, now);
        }
        else
        {
            counters.Refused++;
        }
    }

    /// <summary>Puts the members first, because the receiver drops the state and the posts of a room without any.</summary>
    private IEnumerable<SyncPage> PagesOf(
        IEnumerable<ClientState> members, IEnumerable<RoomWrites> states, IEnumerable<RoomBroadcast> posts, int pageBytes) =>
        Pagination.Split(members.Where(CheckSizeAndCountTooLong), pageBytes).Select(page => new SyncPage { Members = { page } })
            .Concat(Pagination.Split(states.Where(CheckSizeAndCountTooLong), pageBytes).Select(page => new SyncPage { States = { page } }))
            .Concat(Pagination.Split(posts.Select(StripIfTooLong), pageBytes).Select(page => new SyncPage { Posts = { page } }));

    private bool CheckSizeAndCountTooLong(IMessage part)
    {
        var fits = part.CalculateSize() <= settings.MaxPayloadBytes - EnvelopeBytes;
        if (!fits)
            counters.TooLong++;

        return fits;
    }

    private RoomBroadcast StripIfTooLong(RoomBroadcast post) =>
        CheckSizeAndCountTooLong(post) ? post : new RoomBroadcast(post) { Message = ByteString.Empty };
}
