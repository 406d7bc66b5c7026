using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Handles the requests of each <see cref="RoomMember"/> at this relay: enter or re-enter a room, change the profile, write state, and
/// broadcast.
/// </summary>
internal sealed class MemberRequests(
    RelaySettings settings,
    Func<ulong> secrets,
    RoomList rooms,
    RoomMoves moves,
    RelaySequencer sequencer,
    JsModuleRequests module,
    OverlaySender overlay,
    SaveEchoes saves,
    RelayCounters counters)
{
    public const string RoomIsFull = "The room is full";

    /// <summary>Admits a client to a room, and sends it the state, the members, and the broadcasts that it has missed.</summary>
    /// <returns>The reason for a rejection, or null.</returns>
    public string? TryEnter(RelayClient client, RoomRequest request, bool isProvisional, Instant now)
    {
        var enter = request.Entry!;
        var permit = request.Permit;
        var existingRoom = rooms.Find(request.Code);
        var keepMs = (ulong)Math.Max(0, RetentionOf(request).TotalMilliseconds);
        if (CheckIdentity(client, enter, existingRoom) is { } identityError)
        {
            counters.Forged++;
            return identityError;
        }

        var limitError = CheckLimits(client, request, existingRoom);
        if (limitError is not null || existingRoom?.TryExtendRetention(keepMs, isOwn: true) == false)
        {
            counters.OverLimit++;
            return limitError ?? "The relay has no memory left to keep this room's state";
        }

        var isStillMember = existingRoom?.Members.Find(enter.Id) is not null;
        var hasLeft = existingRoom?.Members.HasLeft(enter.Id) == true;
        var lastPostNumber = existingRoom?.History.LastNumberOf(enter.Id, enter.Stay) ?? (isStillMember ? 0 : null);
        var member = new MemberState
        {
            Id = enter.Id,
            Entry = enter.Number,
            Me = enter.Profile.Json,
            User = client.Traits.User,
            Rank = client.Traits.IsInProcess ? 0 : RankOf(enter, existingRoom, hasLeft, now),
            MayPublish = permit?.MayPublish != false,
            KeepMs = keepMs,
            FoundState = existingRoom?.State.IsEmpty == false,
        };
        var room = moves.Move(client, request, member, now);
        room.TryExtendRetention(member.KeepMs, isOwn: true);
        client.Permit = permit;
        client.ReceivesNews = true;
        client.IsProvisional = isProvisional;
        client.LastErasedStamp = LastErasedStampOf(enter, room);
        room.News.NoteNewcomer(client.Audience!);
        Welcome(client, room, request, hasLeft, lastPostNumber, now);
        saves.OnEntered(client);
        if (client.Forwarding != ForwardingRole.None)
            (client.Audience!.Tree ??= new ForwardingTree(rooms.Forwarding)).Add(client, now);

        rooms.AdvanceRoom(room, now);
        return null;
    }

    /// <summary>Whether <see cref="TryEnter"/> is sure to refuse a request, so that it should take no seat from others.</summary>
    public bool Refuses(RelayClient client, RoomRequest request) => request.Entry is { } enter
        && (CheckIdentity(client, enter, rooms.Find(request.Code)) ?? CheckLimits(client, request, rooms.Find(request.Code))) is not null;

    /// <summary>Handles a request.</summary>
    /// <returns>False if the message is not a member's request.</returns>
    public bool TryHandle(RelayClient client, ClientMessage message, RelayTurn turn)
    {
        if (message.Type == ForwardingReport.Type && client.Forwarding != ForwardingRole.None)
            return TryHandleReport(client, message, turn.Now);
        if (saves.TryHandle(client, message, turn.Now))
            return true;

        // Only clients that can become members have a key, with which they prove their id.
        if (client.Key is null || message.Type is not ("room:me" or "room:write"))
            return false;

        var room = client.Member is null ? null : rooms.Find(client.Room!);
        if (room is not null && message.Type == "room:me"
            && MemberMessage.ReadProfile(message) is { Json.Length: <= MemberMessage.MaxProfileLength } profile)
        {
            ChangeProfile(client, room, profile, turn.Now);
        }
        else if (room is not null && message.Type == "room:write" && MemberMessage.ReadWrites(message) is { } entries)
        {
            Write(client, room, entries, message, turn);
        }
        else
        {
            counters.Unreadable++;
            client.Send(ServerNotices.Error("The relay does not understand this request."), Urgency.Certain);
        }

        return true;
    }

    /// <summary>Sends a member's broadcast to the other relays and to the local clients, through the history if it is numbered.</summary>
    public void Broadcast(RelayClient client, ClientMessage message, RelayTurn turn)
    {
        var member = client.Member!;
        var room = rooms.Find(client.Room!)!;
        var forwarded = message.From(client.Id);
        Place? place = null;
        if (message.Post is { } numbers)
        {
            place = sequencer.Next();
            var post = new RoomPost(member.Id, member.User, place, numbers, forwarded.In(MessageFormat.Json).Span);
            post.DirectRecipients = message.DirectPeerIds;
            room.History.Add(post, mayWait: false, turn.Now);
        }
        else
        {
            room.Deliver(member.Id, member.User, forwarded, message.DirectPeerIds);
        }

        overlay.Publish(client, message, place, turn);
        rooms.AdvanceRoom(room, turn.Now);
    }

    /// <summary>Applies the writes that the validator has accepted, and makes the member undo the others.</summary>
    public void OnValidated(RelayClient client, WriteSubmission submission, RelayTurn turn)
    {
        var room = rooms.Find(client.Room!)!;
        foreach (var refused in submission.RefusedByReason)
        {
            var notice = RoomNotices.WritesRefused(refused.Key, refused, room.State.CurrentEntriesFor(refused), byValidator: true);
            client.Send(notice, Urgency.Certain);
        }

        Apply(client, room, submission.Accepted, submission.Message, turn);
    }

    private static string? CheckIdentity(RelayClient client, EnterRequest enter, Room? room) =>
        !ClientId.IsProvenBy(enter.Id, enter.Key) ? "The key does not belong to this id"
        : room?.Members.Find(enter.Id) is { } member && member.State.User != client.Traits.User ? "This id belongs to another user"
        : room?.Members.HasReenteredSince(enter.Id, enter.Number) == true ? "This client has entered again since"
        : null;

    private void Welcome(RelayClient client, Room room, RoomRequest request, bool hasLeft, ulong? lastPostNumber, Instant now)
    {
        var enter = request.Entry!;
        foreach (var joined in room.LocalPlainClients.Members.Select(other => other.RoomNotice)
            .Concat(room.RemotePlainClients.Select(other => other.RoomNotice)))
            client.Send(joined, Urgency.Certain);
        if (!room.State.IsEmpty)
            client.Send(room.State.Snapshot, Urgency.Certain);

        var others = enter.WantsMemberList ? room.Members.All.Where(other => other.Id != enter.Id).ToArray() : [];
        var response = new JsonWriter(others.Sum(other => other.Json.Length + 1) + (2 * RoomNotices.OverheadBytes));

        // Copy the prepared response without its closing brace, so that more fields can follow.
        response.Raw(request.Response.In(MessageFormat.Json).Span[..^1]);
        response.WriteField(",\"member\":{\"rank\":"u8, client.Member!.Rank);
        response.WriteField(",\"user\":"u8, client.Member.User);
        response.WriteField(",\"mayPublish\":"u8, client.Member.MayPublish);
        response.WriteField(",\"mayWrite\":"u8, request.Permit?.MayWrite != false);
        response.WriteField(",\"hasLeft\":"u8, hasLeft);
        if (lastPostNumber is { } last)
            response.WriteField(",\"heard\":"u8, last);
        if (client.IsProvisional)
            response.WriteField(",\"provisional\":"u8, RoomState.NewKeyStamp(now.ToDate(module.TimeOrigin)));

        response.Raw("}"u8);
        response.WriteList(",\"members\":"u8, others.Select(other => (ReadOnlyMemory<byte>)other.Json));
        response.WriteSizeAndHost(room.Size, room.Members.HostPage);
        if (enter.Positions is null)
            response.WritePositions(room.History.Positions);

        client.Send(response.ToMessage(), Urgency.Certain);
        if (enter.Positions is { } positions)
            Replay(client, room, positions);
    }

    /// <summary>
    /// Sends a member the broadcasts that it has missed. The new stream positions go last, so that a member loses nothing if its connection
    /// breaks during the replay.
    /// </summary>
    private static void Replay(RelayClient client, Room room, IReadOnlyDictionary<ulong, ulong> positions)
    {
        foreach (var post in room.History.Posts.Where(post => post.IsAfter(positions) && post.Author != client.Member!.Id))
            client.Send(post.ReplayMessage, Urgency.Certain);

        var end = RoomNotices.BeginNews([]);
        end.WritePositions(room.History.Positions);
        client.Send(end.ToMessage(), Urgency.Certain);
    }

    private static TimeSpan RetentionOf(RoomRequest request) =>
        request.Permit?.StateRetention ?? (request.Permit?.MayWrite == false ? TimeSpan.Zero : request.Entry!.StateRetention);

    /// <summary>Returns the reason for a rejection, or null.</summary>
    private string? CheckLimits(RelayClient client, RoomRequest request, Room? room)
    {
        var enter = request.Entry!;
        var pageChoseRetention = !client.Traits.IsInProcess && request.Permit?.StateRetention is null;

        // It would stamp its defaults by the clock in a provisional room, and so overwrite the real state.
        if (!enter.KnowsProvisional)
            return "This copy of hypertoken.js is too old. Replace it with the one that the relay serves";
        if (enter.Profile.Json.Length > MemberMessage.MaxProfileLength)
            return $"'me' can have {MemberMessage.MaxProfileLength} characters of JSON";
        if (pageChoseRetention && RetentionOf(request) > settings.Rooms.MaxKeepState)
            return $"The relay keeps a room's state for at most {(long)settings.Rooms.MaxKeepState.TotalMilliseconds} ms";
        if (room?.Size >= settings.Rooms.MaxMembers && room.Members.Find(enter.Id) is null)
            return RoomIsFull;

        return rooms.Budget.CheckProfile(room, enter.Id, enter.Profile.Json, isOwn: true);
    }

    /// <summary>
    /// Returns a member's rank: its seniority, where lowest is oldest. A member keeps its rank unless it was seen to leave, or was frozen.
    /// A relay that has just started has to trust the claimed rank.
    /// </summary>
    private double RankOf(EnterRequest enter, Room? room, bool hasLeft, Instant now)
    {
        var claimed = enter.Profile.Rank;
        var known = room?.Members.Find(enter.Id)?.State;
        return hasLeft || known?.IsFrozen == true || !RoomState.IsPlausible(claimed, room?.Members.LastRank ?? 0)
            ? YoungestRank(room, now)
            : Math.Max(claimed, known?.Rank ?? 0);
    }

    private double YoungestRank(Room? room, Instant now) =>
        RoomState.StampAfter(room?.Members.LastRank ?? 0, now.ToDate(module.TimeOrigin), secrets());

    /// <summary>
    /// Passes a page's report to its forwarding tree. A report from outside a room is not an error: the page may have left while the report
    /// was in flight.
    /// </summary>
    private bool TryHandleReport(RelayClient client, ClientMessage message, Instant now)
    {
        if (ForwardingReport.Read(message) is not { } report)
            return false;

        if (client.Audience?.Tree is { } tree)
        {
            tree.Handle(client, report, now);
            rooms.AdvanceRoom(rooms.Find(client.Room!)!, now);
        }

        return true;
    }

    private void ChangeProfile(RelayClient client, Room room, Profile profile, Instant now)
    {
        var member = client.Member!;
        if (rooms.Budget.CheckProfile(room, member.Id, profile.Json, isOwn: true) is { } reason)
        {
            counters.OverLimit++;
            client.Send(ServerNotices.Error($"{reason}."), Urgency.Certain);
            return;
        }

        // A page may raise its rank, to give way to older pages whose ranks it learned from them directly. It may never lower it.
        var movesBack = member.Rank > 0 && profile.Rank > member.Rank && RoomState.IsPlausible(profile.Rank, room.Members.LastRank);
        var rank = movesBack ? profile.Rank : member.Rank;

        // A page that thaws must not displace the host. Pages that are no members compare only ranks, so one that freezes moves back too.
        if (member.Rank > 0 && profile.IsFrozen != member.IsFrozen)
            rank = Math.Max(rank, YoungestRank(room, now));

        client.HasFrozen |= profile.IsFrozen;
        client.Member = new MemberState(member) { Me = profile.Json, Rank = rank, IsFrozen = profile.IsFrozen };
        moves.PublishMember(client, room, now);
    }

    private void Write(RelayClient client, Room room, StateEntry[] entries, ClientMessage message, RelayTurn turn)
    {
        if (client.Permit?.MayWrite == false)
        {
            counters.Forbidden++;
            Refuse(client, room, entries, "This client may not write here.");
            return;
        }

        var byValidity = entries.ToLookup(entry => RoomState.IsValid(entry) && RoomState.IsPlausible(entry.Stamp, room.State.LastStamp));
        if (byValidity.Contains(false))
        {
            counters.Unreadable++;
            Refuse(client, room, [.. byValidity[false]], "A value is not JSON, or a stamp is not a valid time.");
            if (!byValidity.Contains(true))
                return;
        }

        entries = RefuseErased(client, room, [.. byValidity[true]]);
        if (client.Traits.IsValidated)
            client.Submission = new WriteSubmission(client, message, entries, room.State);
        else
            Apply(client, room, entries, message, turn);
    }

    private void Apply(RelayClient client, Room room, StateEntry[] entries, ClientMessage message, RelayTurn turn)
    {
        var member = client.Member!;
        var (accepted, refused) = room.Write(entries, member.Id, member.User, isOwn: true);
        if (refused.Count > 0)
            Refuse(client, room, refused, "The state is too large for the room, or for the relay's memory.");
        if (accepted.Count > 0)
        {
            var writes = new RoomWrites
            {
                NameDigest = room.NameDigest,
                Author = member.Id,
                User = member.User,
                Entries = { accepted },
                KnownEnds = rooms.Ends.KnownFor(room.Id),
            };
            overlay.Publish(client, message, writes, turn);
        }

        rooms.AdvanceRoom(room, turn.Now);
    }

    /// <summary>Only a member from before the erasure can have its future stamps. For others they would block honest writes.</summary>
    private double? LastErasedStampOf(EnterRequest enter, Room room) =>
        enter.Positions is null || rooms.Ends.Erasures.Find(room.Id) is not { } erasure ? null
        : enter.Profile.Rank <= erasure.At ? erasure.LastStamp
        : erasure.At;

    /// <summary>Returns the other entries.</summary>
    private static StateEntry[] RefuseErased(RelayClient client, Room room, StateEntry[] entries)
    {
        if (client.LastErasedStamp is not { } lastErased)
            return entries;

        client.LastErasedStamp = null;
        if (Array.FindAll(entries, entry => entry.Stamp <= lastErased) is [_, ..] erased)
            Refuse(client, room, erased, ObsoleteStates.ErasedNotice);

        return Array.FindAll(entries, entry => entry.Stamp > lastErased);
    }

    private static void Refuse(RelayClient client, Room room, IReadOnlyCollection<StateEntry> refused, string reason) =>
        client.Send(RoomNotices.WritesRefused(reason, refused, room.State.CurrentEntriesFor(refused)), Urgency.Certain);
}
