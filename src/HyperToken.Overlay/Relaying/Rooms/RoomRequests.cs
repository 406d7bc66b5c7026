using HyperToken.Overlay.Clients;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Lets this relay's clients create, enter and leave rooms. A client that names an unknown room waits for a moment, because the room
/// may have just been created at another relay.
/// </summary>
internal sealed class RoomRequests(
    RelaySettings settings,
    Func<ulong> secrets,
    RoomList rooms,
    RoomMoves moves,
    MemberRequests members,
    RelayStart start,
    RemoteRelayList relays,
    RelayCounters counters)
{
    private static readonly ServerMessage NoSuchRoom = ServerNotices.RoomError("Room not found");

    private readonly HashSet<RelayClient> _waiting = [];

    /// <summary>The time at which <see cref="Decide"/> has to be called next. There is none during start-up.</summary>
    public Instant NextDeadline => start.IsLearning ? Instant.Never : Instant.EarliestOf(_waiting, client => client.Wait!.Until);

    /// <summary>Handles a room request, or makes it pending.</summary>
    /// <returns>False if the message is not about rooms.</returns>
    public bool TryHandle(RelayClient client, ClientMessage message, Instant now)
    {
        switch (message.Type)
        {
            case "room:create":
                Ask(client, message, message.Permit?.Room ?? RoomCode.Create(secrets()), now);
                return true;
            case "room:join":
                Ask(client, message, message.RoomCode, now);
                return true;
            case "room:leave":
                moves.MoveToLobby(client, now);
                client.Send(ServerNotices.RoomLeft(), Urgency.Certain);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Cancels the pending request of a client that has left.</summary>
    public void Cancel(RelayClient client) => _waiting.Remove(client);

    /// <summary>
    /// Decides pending requests: admits clients whose room has been announced by another relay, and refuses those that have
    /// waited too long.
    /// </summary>
    /// <param name="now">The current time.</param>
    /// <param name="handle">Handles the messages that a client has sent since its request. One of them may be another request.</param>
    public void Decide(Instant now, Action<RelayClient, ClientMessage> handle)
    {
        if (_waiting.Count == 0 || start.IsLearning)
            return;

        foreach (var client in _waiting.Where(client => IsDecided(client.Wait!, now)).ToArray())
        {
            var wait = client.Wait!;
            client.Wait = null;
            _waiting.Remove(client);
            Answer(client, wait.Request, now);
            while (wait.Meanwhile.TryDequeue(out var message))
                handle(client, message);
        }
    }

    private bool IsDecided(RoomWait wait, Instant now) => wait.Until <= now || CanEnter(wait.Request);

    // A room that is created here may already exist at another relay. The two merge when that relay's presence update arrives.
    private bool CanEnter(RoomRequest request) => request.MayMake || rooms.Find(request.Code) is not null;

    private void Ask(RelayClient client, ClientMessage message, string? code, Instant now)
    {
        RoomEntry? entry = null;
        if (code is null)
        {
            Refuse(client, NoSuchRoom, now);
        }
        else if (client.Traits.IsChecked && message.Permit?.MayEnter != true)
        {
            counters.Forbidden++;
            Refuse(client, ServerNotices.RoomError("This client may not enter the room"), now);
        }
        else if (client.Key is not null && !MemberMessage.TryReadEntry(message, out entry))
        {
            counters.Unreadable++;
            Refuse(client, ServerNotices.RoomError("The relay does not understand this request"), now);
        }
        else
        {
            var isNew = message.Type == "room:create";
            var mayMake = isNew || ((client.HasModule || client.Traits.IsServer) && ModuleMessage.WantsRoomMade(message));
            AnswerOrWait(client, new RoomRequest(code, isNew, mayMake, entry, message.Permit), now);
        }
    }

    private void AnswerOrWait(RelayClient client, RoomRequest request, Instant now)
    {
        var until = relays.Count > 0 ? now + settings.RoomPatience : client.HasModule ? now : start.ExpectsUntil(request.Code, now);
        var wait = new RoomWait(request, until);
        if (start.IsLearning ? request.IsNew : IsDecided(wait, now))
        {
            Answer(client, request, now);
        }
        else
        {
            client.Wait = wait;
            _waiting.Add(client);
        }
    }

    private void Answer(RelayClient client, RoomRequest request, Instant now)
    {
        if (request.IsNew)
            start.NoteCreated(request.Code, now);

        if (!CanEnter(request))
            Refuse(client, NoSuchRoom, now);
        else if (request.Entry is null)
            EnterPlain(client, request, now);
        else if (members.TryEnter(client, request, now) is { } reason)
            Refuse(client, ServerNotices.RoomError(reason), now);
    }

    private void EnterPlain(RelayClient client, RoomRequest request, Instant now)
    {
        var room = moves.Move(client, request.Code, member: null, wantsList: false, now);
        client.Permit = request.Permit;
        var others = room.OwnClients.Where(other => other != client).Select(other => other.Joined);
        foreach (var joined in others.Concat(room.Remote.Select(other => other.Joined)))
            client.Send(joined, Urgency.Certain);

        client.Send(request.Answer, Urgency.Certain);
    }

    /// <summary>
    /// A client that fails to enter its first room, or to re-enter its last, assumes that it is in the lobby. So move it there.
    /// </summary>
    private void Refuse(RelayClient client, ServerMessage error, Instant now)
    {
        if (client.Room is null || client is { Member: not null, IsListening: false })
            moves.MoveToLobby(client, now);

        client.Send(error, Urgency.Certain);
    }
}

/// <summary>A client's request for a room.</summary>
/// <param name="Code">The room.</param>
/// <param name="IsNew">Whether the relay has chosen the code.</param>
/// <param name="MayMake">Whether to create the room if it does not exist.</param>
/// <param name="Entry">The client's identity as a member, or null for a plain client.</param>
/// <param name="Permit">The client's permissions in the room, or null if there is no authorization.</param>
internal sealed record RoomRequest(string Code, bool IsNew, bool MayMake, RoomEntry? Entry, RoomPermit? Permit)
{
    /// <summary>The response to a successful request.</summary>
    public ServerMessage Answer => IsNew ? ServerNotices.RoomCreated(Code) : ServerNotices.RoomJoined(Code);
}

/// <summary>
/// A client's request to enter a room that this relay does not know yet. The room may have just been created at another relay.
/// The client's further messages are meant for that room, so they wait too.
/// </summary>
internal sealed class RoomWait
{
    private const int MaxMessages = 1000;

    /// <summary>The maximum total length of the waiting messages.</summary>
    private const int MaxBytes = 1 << 20;

    private long _bytes;

    public RoomWait(RoomRequest request, Instant until)
    {
        Request = request;
        Until = until;
    }

    public RoomRequest Request { get; }

    /// <summary>The time at which the room counts as nonexistent.</summary>
    public Instant Until { get; }

    /// <summary>The client's messages since the request, oldest first.</summary>
    public Queue<ClientMessage> Meanwhile { get; } = [];

    /// <summary>Queues a message until the request is decided. A single message may exceed the total limit.</summary>
    /// <returns>False if the queue is full. All further messages are rejected too.</returns>
    public bool TryAdd(ClientMessage message)
    {
        if (_bytes > MaxBytes || Meanwhile.Count == MaxMessages)
            return false;

        _bytes += message.Length;
        if (_bytes > MaxBytes && Meanwhile.Count > 0)
            return false;

        Meanwhile.Enqueue(message);
        return true;
    }
}
