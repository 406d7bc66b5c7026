using HyperToken.Overlay.Clients;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// A client of this relay, connected or waiting to resume. It belongs to the <see cref="RelayComponent"/> that created it.
/// </summary>
internal sealed class RelayClient
{
    private ServerMessage? _joined;

    internal RelayClient(string id, IClientPort port)
    {
        Id = id;
        Port = port;
        ModuleVersion = port.ModuleVersion;
        SupportsClaims = UsesJsModule || port.HasClaims;
        Traits = (port as IClientTraits)?.Traits ?? new ClientTraits();
        Permit = Traits.LobbyPermit;
    }

    /// <summary>The client's id, by which others address it.</summary>
    public string Id { get; }

    /// <summary>The client's room, or null.</summary>
    public string? Room { get; internal set; }

    /// <summary>The digest of the exact name under which the client has entered its room, or empty.</summary>
    internal string NameDigest { get; set; } = "";

    /// <summary>Whether the client is in the lobby. One that has been refused, or has yet to enter its first room, is nowhere.</summary>
    internal bool IsInLobby => Room is null && Audience is not null;

    /// <summary>The time from which the relay asks the client for a new token.</summary>
    internal Instant RenewalDueAt { get; set; }

    /// <summary>The time until which the client may enter its first room, even if its token has expired since it connected.</summary>
    internal Instant FirstRoomDeadline { get; set; }

    /// <summary>The notice that this client has joined. All receivers share it.</summary>
    internal ServerMessage JoinedNotice => _joined ??= ServerNotices.Joined(Id, ModuleVersion);

    internal ServerMessage RoomNotice => ServerNotices.WithUser(JoinedNotice, PlainUser);

    /// <summary>The user that the room sees while the client is in it without being a member; otherwise empty.</summary>
    internal string PlainUser => Room is not null && Member is null ? Traits.User : "";

    /// <summary>The version of <c>hypertoken.js</c> that the client uses, or 0 if it does not use it.</summary>
    internal int ModuleVersion { get; }

    /// <summary>Whether the client uses <c>hypertoken.js</c>.</summary>
    internal bool UsesJsModule => ModuleVersion > 0;

    /// <summary>Whether the client can make and find claims. For all others, the types of these requests have no meaning.</summary>
    internal bool SupportsClaims { get; }

    internal ClientTraits Traits { get; set; }

    /// <summary>The key from which the client's id was derived, or null if the client cannot be a <see cref="RoomMember"/>.</summary>
    internal string? Key { get; init; }

    /// <summary>The client's member record, or null if it is not a <see cref="RoomMember"/>. Treat it as immutable.</summary>
    internal MemberState? Member { get; set; }

    /// <summary>
    /// Whether the client receives its <see cref="RoomNews"/>. False after a lost connection, until the client has reported which
    /// posts it has received.
    /// </summary>
    internal bool ReceivesNews { get; set; }

    /// <summary>Whether the page has reported on its current connection that the browser freezes it.</summary>
    internal bool HasFrozen { get; set; }

    /// <summary>Whether the room that the client last entered as a member is provisional.</summary>
    internal bool IsProvisional { get; set; }

    /// <summary>Set if a member may have missed an erasure, until its first write. That brings back all that the relay lacks.</summary>
    internal double? LastErasedStamp { get; set; }

    /// <summary>The room and the number of the event in which the client's last writes went to other relays.</summary>
    internal (string? Room, ulong Number) LastWriteEvent { get; set; }

    /// <summary>The role in a <see cref="ForwardingTree"/> that the relay has accepted for this connection.</summary>
    internal ForwardingRole Forwarding { get; set; }

    /// <summary>The client's permissions in its current room or the lobby (outside rooms), or null if there is no authorization.</summary>
    internal RoomPermit? Permit { get; set; }

    /// <summary>How the client has left, or how a disconnection would be classified now.</summary>
    internal Departure Departure { get; set; } = Departure.ConnectionLost;

    /// <summary>The set of broadcast receivers that the client is in. Null while it is neither in a room nor in the lobby.</summary>
    internal Audience? Audience { get; set; }

    /// <summary>The client's subscription and rate limit for claims, or null before its first request.</summary>
    internal ClientClaimState? ClaimState { get; set; }

    /// <summary>The page's channels, or null before its first request to join one.</summary>
    internal ClientChannels? Channels { get; set; }

    /// <summary>How the client reaches its peers, or null before its first report.</summary>
    internal ClientPaths? Paths { get; set; }

    /// <summary>Sends messages to the client.</summary>
    internal IClientPort Port { get; set; }

    /// <summary>The secret with which the client resumes its session, or null.</summary>
    internal string? SessionSecret { get; set; }

    /// <summary>Buffers messages while the client is disconnected. Null while it is connected.</summary>
    internal BufferingPort? OfflineBuffer => Port as BufferingPort;

    /// <summary>The format in which the client receives messages.</summary>
    internal MessageFormat Format { get; set; }

    /// <summary>The client's index in its <see cref="Audience"/>.</summary>
    internal int AudienceIndex { get; set; }

    /// <summary>The client's index in the <see cref="ClientList"/>.</summary>
    internal int ListIndex { get; set; }

    /// <summary>The client's pending request to enter a room, or null.</summary>
    internal PendingRoomRequest? PendingRoomRequest { get; set; }

    /// <summary>The client's message that waits for the host to validate it, or null.</summary>
    internal Submission? Submission { get; set; }

    /// <summary>The room whose holders were last told that the client is in it.</summary>
    internal string? AnnouncedRoom { get; set; }

    /// <summary>The record that all relays were last sent, or null if only the holders of the client's room know of it.</summary>
    internal ClientState? ListedState { get; set; }

    internal ClientState ToState(bool hasLeft = false) => new()
    {
        Id = Id,
        Room = Room ?? string.Empty,
        NameDigest = Room is null ? string.Empty : NameDigest,
        SkipsLobby = !hasLeft && Audience is null,
        HasLeft = hasLeft,
        Module = ModuleVersion,
        Member = hasLeft ? null : Member,
        User = PlainUser,
        MayReturn = hasLeft && Member is not null && Departure.Grace > TimeSpan.Zero,
        IsLost = hasLeft && Member is not null && Departure.IsLost,
    };

    internal void Send(ServerMessage message, Urgency urgency) => Port.Send(message.In(Format), Format, urgency);

    /// <summary>Sends a batch that must not be dropped, optionally without the message at one index.</summary>
    internal void Send(MessageBatch messages, int except = -1) => Port.Send(messages, except, Format);
}

/// <summary>The capabilities, user and permissions with which a client has connected.</summary>
internal sealed record ClientTraits
{
    /// <summary>Whether the client can be a <see cref="RoomMember"/>.</summary>
    public bool CanBeMember { get; init; }

    /// <summary>Whether the client looks for another relay when the <see cref="PageMover"/> asks it.</summary>
    public bool CanMove { get; init; }

    /// <summary>Whether the client is about to enter a room, and wants no notices about clients elsewhere.</summary>
    public bool SkipsLobby { get; init; }

    /// <summary>
    /// Whether the client is code in the relay's own process. Such a client needs no authorization, and is never a room's host.
    /// </summary>
    public bool IsInProcess { get; init; }

    /// <summary>The role in forwarding that the client offers.</summary>
    public ForwardingRole Forwarding { get; init; }

    /// <summary>The authenticated user, or empty.</summary>
    public string User { get; init; } = "";

    /// <summary>The user to remove. It is known with only a check for channels too, though rooms then show none.</summary>
    internal string RemovableUser
    {
        get => field is { Length: > 0 } ? field : User;
        init;
    } = "";

    /// <summary>When the client's token or cookie expires.</summary>
    public Instant ExpiresAt { get; init; } = Instant.Never;

    /// <summary>Whether the client's token has arrived outside its URL.</summary>
    public bool HasOfferedToken { get; init; }

    /// <summary>Whether the client can present a new token on its connection.</summary>
    public bool RenewsToken { get; init; }

    /// <summary>The client's permissions outside rooms, or null if there is no authorization.</summary>
    public RoomPermit? LobbyPermit { get; init; }

    /// <summary>Whether the application authorizes the client's actions.</summary>
    public bool RequiresAuthorization => LobbyPermit is not null;

    /// <summary>Whether the application's validator has to accept the client's broadcasts and writes.</summary>
    public bool IsValidated { get; init; }

    /// <summary>See <see cref="Visitors"/>.</summary>
    public bool IsVisitor { get; init; }

    public bool StartsInLobby => !SkipsLobby && LobbyPermit?.MayEnter != false;
}

/// <summary>The internal part of an <see cref="IClientPort"/>.</summary>
internal interface IClientTraits
{
    ClientTraits Traits { get; }

    /// <summary>Closes the connection. From this call on, the port passes no message in either direction.</summary>
    void Evict(EvictionReason reason, Instant now)
    {
    }
}

/// <summary>Sends messages to one client of a relay.</summary>
internal interface IClientPort
{
    /// <summary>The version of <c>hypertoken.js</c> that the client declared when it connected, or 0.</summary>
    int ModuleVersion => 0;

    /// <summary>
    /// Whether the client declared support for claims when it connected. Clients with <c>hypertoken.js</c> need not declare it.
    /// </summary>
    bool HasClaims => false;

    /// <summary>
    /// Queues a message for the client. It never blocks and never fails. If the client's queue is full,
    /// <paramref name="urgency"/> decides whether the message is dropped or the connection ends. The implementation counts such
    /// losses.
    /// </summary>
    /// <param name="message">The content of one WebSocket message. Clients share it, so it must not be changed.</param>
    /// <param name="format">The format: a text frame for JSON, otherwise a binary frame.</param>
    /// <param name="urgency">How to treat the message if the client is slow.</param>
    void Send(ReadOnlyMemory<byte> message, MessageFormat format, Urgency urgency);

    /// <summary>Queues several messages with the urgency <see cref="Urgency.Certain"/>. Many clients share the batch.</summary>
    /// <param name="messages">The messages.</param>
    /// <param name="except">The index of a message that is not for this client, or -1.</param>
    /// <param name="format">The format.</param>
    void Send(MessageBatch messages, int except, MessageFormat format)
    {
        ArgumentNullException.ThrowIfNull(messages);
        foreach (var message in messages.In(format, except))
            Send(message, format, Urgency.Certain);
    }
}
