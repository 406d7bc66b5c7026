using HyperToken.Overlay.Relaying;
using HyperToken.Rooms.Clients;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Lets this relay's clients create, enter and leave rooms. A client waits while the room is fetched from its homes. If it names an
/// unknown room, it waits a moment longer, because the room may have just been created at another relay.
/// </summary>
internal sealed class RoomRequests(
    RelaySettings settings,
    Func<ulong> secrets,
    RoomList rooms,
    RoomMoves moves,
    MemberRequests members,
    Greeter greeter,
    RelayStartup start,
    RoomAdmission admission,
    RemoteRelayList relays,
    RelayCounters counters)
{
    private static readonly ServerMessage NoSuchRoom = ServerNotices.RoomError("Room not found");
    private static readonly ServerMessage RoomIsFull = ServerNotices.RoomError(MemberRequests.RoomIsFull);
    private static readonly ServerMessage CannotOpen = ServerNotices.RoomError("The relay has no memory left for rooms, or its disk fails");

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Up to this many waiting clients are checked at every occasion, and more only once in an interval.</summary>
    private const int FewClients = 256;

    private readonly HashSet<RelayClient> _waiting = [];
    private Instant _pollAt;

    /// <summary>The time at which <see cref="ResolvePending"/> has to be called next. There is none during start-up.</summary>
    public Instant NextDeadline => start.IsSynchronizing || _waiting.Count == 0 ? Instant.Never : _pollAt;

    /// <summary>Handles a room request, or makes it pending.</summary>
    /// <returns>False if the message is not about rooms.</returns>
    public bool TryHandle(RelayClient client, ClientMessage message, Instant now)
    {
        switch (message.Type)
        {
            case "room:create":
                OnRequest(client, message, message.Permit?.Room ?? RoomCode.Create(secrets()), now);
                return true;
            case "room:join":
                OnRequest(client, message, message.RoomCode, now);
                return true;
            case "room:leave":
                moves.MoveToLobby(client, now);
                if (client.IsInLobby)
                    greeter.SendClientList([client]);

                var isBarred = client.UsesJsModule && !client.IsInLobby;
                client.Send(isBarred ? ServerNotices.RoomLeftWithoutLobby() : ServerNotices.RoomLeft(), Urgency.Certain);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Cancels the pending request of a client that has left.</summary>
    public void Cancel(RelayClient client) => _waiting.Remove(client);

    /// <summary>
    /// Admits waiting clients whose room has arrived from other relays, and refuses those that have waited too long.
    /// </summary>
    /// <param name="now">The current time.</param>
    /// <param name="handle">Handles the messages that a client has sent since its request. One of them may be another request.</param>
    public void ResolvePending(Instant now, Action<RelayClient, ClientMessage> handle)
    {
        if (_waiting.Count == 0 || start.IsSynchronizing || (_waiting.Count > FewClients && now < _pollAt))
            return;

        // The order of arrival decides who becomes the host.
        _pollAt = now + PollInterval;
        foreach (var client in _waiting.OrderBy(client => client.PendingRoomRequest!.Since).ToArray())
        {
            var pending = client.PendingRoomRequest!;
            var place = client.Audience;
            if (!TryRespond(client, pending, now))
                continue;

            client.PendingRoomRequest = null;
            _waiting.Remove(client);
            if (client.Audience == place)
                pending.HeldNotices.ForEach(notices => client.Send(notices));

            while (pending.QueuedMessages.TryDequeue(out var message))
                handle(client, message);
        }
    }

    private bool CanEnter(RoomRequest request) => request.MayCreate || rooms.Find(request.Code)?.Exists == true;

    private void OnRequest(RelayClient client, ClientMessage message, string? code, Instant now)
    {
        // Stays null for a client without a key to prove its id. Such a client can enter, but not as a member.
        EnterRequest? enter = null;
        if (code is null)
        {
            Refuse(client, NoSuchRoom, now);
        }
        else if (!TokenExpiry.AllowsEntering(client, now))
        {
            Forbid(client, "its token has expired", now);
        }
        else if (client.Traits.RequiresAuthorization && message.Permit?.MayEnter != true)
        {
            Forbid(client, message.Permit?.Cause, now);
        }
        else if (client.Key is not null && !MemberMessage.TryReadEnterRequest(message, out enter))
        {
            counters.Unreadable++;
            Refuse(client, ServerNotices.RoomError("The relay does not understand this request"), now);
        }
        else
        {
            var isNew = message.Type == "room:create";
            var mayCreate = isNew || ((client.UsesJsModule || client.Traits.IsInProcess) && ModuleMessage.WantsRoomCreated(message));
            var nameDigest = RoomName.DigestOf(RoomName.Read(message, code));
            RespondOrWait(client, new RoomRequest(code, nameDigest, isNew, mayCreate, enter, message.Permit), now);
        }
    }

    private void RespondOrWait(RelayClient client, RoomRequest request, Instant now)
    {
        // Without other relays, only one that has yet to reconnect can have the room. Pages with hypertoken.js do not wait for that.
        var deadline = relays.Count > 0 ? now + settings.RoomPatience
            : client.UsesJsModule ? now
            : start.UnknownRoomDeadline(request.Code, now);
        var pending = new PendingRoomRequest(request, deadline) { Since = now };
        if (TryRespond(client, pending, now))
            return;

        client.PendingRoomRequest = pending;
        _waiting.Add(client);
    }

    private bool TryRespond(RelayClient client, PendingRoomRequest pending, Instant now)
    {
        // A freshly generated code needs nothing from other relays.
        var request = pending.Request;
        var waitsForNetwork = request.Entry is not null && start.IsJoining && !start.ServesAlone(now);
        if (!request.IsNew && (start.IsSynchronizing || waitsForNetwork))
            return false;

        pending.FetchedSince ??= now;
        var result = admission.Check(request, pending.Since, pending.FetchedSince.Value, now);
        if (result == Admission.Granted && !CanEnter(request) && now < pending.Deadline)
            return false;
        if (result == Admission.Granted && CanEnter(request) && !members.Refuses(client, request))
            result = admission.CheckSeat(request, pending.FetchedSince.Value, now);

        if (result == Admission.Granted)
        {
            Respond(client, request, now);
        }
        else if (result != Admission.Waits)
        {
            counters.OverLimit++;
            Refuse(client, result == Admission.Full ? RoomIsFull : CannotOpen, now);
        }

        return result != Admission.Waits;
    }

    private void Respond(RelayClient client, RoomRequest request, Instant now)
    {
        if (request.IsNew)
            start.NoteRoomCreated(request.Code, now);

        if (!CanEnter(request))
            Refuse(client, NoSuchRoom, now);
        else if (rooms.Find(request.Code) is { } room && RoomName.Conflict(room.NameDigest, request.NameDigest))
            Forbid(client, "a room of another name has the same code", now);
        else if (request.Entry is null)
            EnterPlain(client, request, now);
        else if (members.TryEnter(client, request, admission.IsProvisional(request.Code), now) is { } reason)
            Refuse(client, ServerNotices.RoomError(reason), now);
    }

    private void EnterPlain(RelayClient client, RoomRequest request, Instant now)
    {
        var room = moves.Move(client, request, member: null, now);
        client.Permit = request.Permit;
        room.SendClientList(client);
        client.Send(request.Response, Urgency.Certain);
    }

    private void Forbid(RelayClient client, string? cause, Instant now)
    {
        counters.Forbidden++;
        Refuse(client, ServerNotices.RoomError($"This client may not enter the room{(cause is null ? "" : $", because {cause}")}"), now);
    }

    /// <summary>
    /// Sends the error. A client that fails to enter its first room, or to re-enter its last, stays out of the lobby: strangers would
    /// receive the broadcasts that it means for the room.
    /// </summary>
    private void Refuse(RelayClient client, ServerMessage error, Instant now)
    {
        // A member that has resumed its session receives no news until it has entered its room again.
        if (client is { Member: not null, ReceivesNews: false })
            moves.LeaveRoom(client, now);

        client.Send(error, Urgency.Certain);
    }
}
