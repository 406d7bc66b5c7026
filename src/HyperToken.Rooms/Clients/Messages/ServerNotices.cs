using HyperToken.Overlay.Clients;

namespace HyperToken.Rooms.Clients;

/// <summary>The messages that relays themselves send to clients.</summary>
internal static class ServerNotices
{
    /// <summary>The protocol sends <c>relay:relays</c> only to clients that declare at least this <c>hypertoken-client</c>.</summary>
    internal const int FirstVersionWithRelayUpdates = 2;

    /// <summary>Whether only relays may use a message type. A client that uses it would impersonate a relay.</summary>
    /// <param name="type">The message's type.</param>
    public static bool IsReserved(string? type) =>
        type is "welcome" or "peer:joined" or "peer:left" or "room:created" or "room:joined" or "room:left" or "room:error";

    /// <summary>Creates the first message of every connection.</summary>
    /// <param name="peerId">The client's id.</param>
    /// <param name="clientCount">The number of clients, this one included.</param>
    public static ServerMessage Welcome(string peerId, int clientCount) => Notice("type"u8, "welcome"u8, "peerId"u8, peerId, clientCount);

    /// <summary>Creates the first message of every connection, with the addresses of other relays if there are any.</summary>
    /// <param name="peerId">The client's id.</param>
    /// <param name="clientCount">The number of clients, this one included.</param>
    /// <param name="relays">Addresses of other relays.</param>
    /// <param name="isResumed">Whether the client has resumed its session.</param>
    internal static ServerMessage Welcome(string peerId, int clientCount, IReadOnlyList<string> relays, bool isResumed = false)
    {
        var welcome = Welcome(peerId, clientCount);
        if (relays.Count == 0 && !isResumed)
            return welcome;

        var writer = new JsonWriter(512);
        writer.Raw(welcome.In(MessageFormat.Json).Span[..^1]);
        if (isResumed)
            writer.Raw(",\"resumed\":true"u8);

        EndWith(relays, writer);
        return new ServerMessage(MessageFormat.Json, writer.Written);
    }

    /// <summary>Announces a client that has joined.</summary>
    /// <param name="peerId">The client's id.</param>
    public static ServerMessage PeerJoined(string peerId) => Notice("type"u8, "peer:joined"u8, "peerId"u8, peerId);

    /// <summary>Announces a client that has joined, and whether it uses <c>hypertoken.js</c>.</summary>
    /// <param name="peerId">The client's id.</param>
    /// <param name="moduleVersion">The client's version of <c>hypertoken.js</c>, or 0 for any other client.</param>
    internal static ServerMessage Joined(string peerId, int moduleVersion)
    {
        var joined = PeerJoined(peerId);
        if (moduleVersion <= 0)
            return joined;

        var writer = new JsonWriter(128);
        writer.Raw(joined.In(MessageFormat.Json).Span[..^1]);
        writer.Raw(",\"client\":"u8);
        writer.Number(moduleVersion);
        writer.Raw("}"u8);
        return new ServerMessage(MessageFormat.Json, writer.Written);
    }

    /// <summary>Adds a client's user to its announcement, if it has one. Only the client's room may learn it.</summary>
    internal static ServerMessage WithUser(ServerMessage joined, string user) =>
        user.Length == 0 ? joined : WithField(joined, ",\"user\":"u8, user);

    /// <summary>Adds a remark for the client's developer to a welcome.</summary>
    internal static ServerMessage WithNote(ServerMessage welcome, string note) => WithField(welcome, ",\"note\":"u8, note);

    /// <summary>Announces that a client has left.</summary>
    /// <param name="peerId">The client's id.</param>
    public static ServerMessage PeerLeft(string peerId) => Notice("type"u8, "peer:left"u8, "peerId"u8, peerId);

    /// <summary>Answers room:create.</summary>
    /// <param name="roomCode">The code of the new room.</param>
    public static ServerMessage RoomCreated(string roomCode) => Notice("type"u8, "room:created"u8, "roomCode"u8, roomCode);

    /// <summary>Answers room:join, after the notices about the members.</summary>
    /// <param name="roomCode">The room's code.</param>
    public static ServerMessage RoomJoined(string roomCode) => Notice("type"u8, "room:joined"u8, "roomCode"u8, roomCode);

    /// <summary>Answers room:leave.</summary>
    public static ServerMessage RoomLeft() => Notice("type"u8, "room:left"u8);

    /// <summary>Answers the room:leave of a page that may not enter the lobby.</summary>
    internal static ServerMessage RoomLeftWithoutLobby() =>
        Notice("type"u8, "room:left"u8, "message"u8, "This client may not enter the lobby");

    /// <summary>Answers a request about rooms that was refused.</summary>
    /// <param name="message">The reason in one line.</param>
    public static ServerMessage RoomError(string message) => Notice("type"u8, "room:error"u8, "message"u8, message);

    /// <summary>Asks a client for a new token.</summary>
    internal static ServerMessage TokenWanted() => Notice("type"u8, "relay:token"u8);

    /// <summary>Asks a page to look for another relay.</summary>
    internal static ServerMessage MoveWanted() => Notice("type"u8, "relay:move"u8);

    /// <summary>Answers relay:ice.</summary>
    /// <param name="servers">The STUN and TURN servers in JSON.</param>
    internal static ServerMessage IceServers(ReadOnlySpan<byte> servers)
    {
        var writer = new JsonWriter(512);
        writer.Raw("{\"type\":\"relay:ice\",\"iceServers\":"u8);
        writer.Raw(servers);
        writer.Raw("}"u8);
        return new ServerMessage(MessageFormat.Json, writer.Written);
    }

    /// <summary>
    /// Answers a message that could not be read or processed. The kind of this notice is in <c>cmd</c> instead of <c>type</c>.
    /// </summary>
    /// <param name="message">The reason in one line.</param>
    public static ServerMessage Error(string message) => Notice("cmd"u8, "error"u8, "message"u8, message);

    /// <summary>Answers a broadcast that the validator has refused. It is an <see cref="Error"/>, which every client knows.</summary>
    internal static ServerMessage BroadcastRefused(string reason, string type)
    {
        var writer = new JsonWriter(RoomNotices.OverheadBytes);
        writer.Raw(Error(reason).In(MessageFormat.Json).Span[..^1]);
        writer.Raw(",\"refusedType\":"u8);
        writer.String(type);
        return writer.ToMessage();
    }

    /// <summary>Lists the current addresses of other relays.</summary>
    internal static ServerMessage Relays(IReadOnlyList<string> relays)
    {
        var writer = new JsonWriter(512);
        writer.Raw("{\"type\":\"relay:relays\""u8);
        EndWith(relays, writer);
        return new ServerMessage(MessageFormat.Json, writer.Written);
    }

    /// <summary>Tells a page the length of the longest message from now on. The empty list of relays changes nothing.</summary>
    internal static ServerMessage MessageLimit(int maxBytes)
    {
        var writer = new JsonWriter(RoomNotices.OverheadBytes);
        writer.WriteField("{\"type\":\"relay:relays\",\"relays\":[],\"maxBytes\":"u8, maxBytes);
        return writer.ToMessage();
    }

    /// <summary>Returns the JSON of a message that only proves that the connection works; empty if the client understands none.</summary>
    /// <param name="moduleVersion">The client's version of <c>hypertoken.js</c>, or 0.</param>
    /// <param name="joinsParts">Whether it joins the parts of long messages. If not, it gets an empty list of relays to add.</param>
    internal static ReadOnlySpan<byte> KeepAlive(int moduleVersion, bool joinsParts) =>
        joinsParts ? "{}"u8
        : moduleVersion >= FirstVersionWithRelayUpdates ? """{"type":"relay:relays","relays":[]}"""u8
        : [];

    private static ServerMessage WithField(ServerMessage message, ReadOnlySpan<byte> prefix, string value)
    {
        var writer = new JsonWriter(RoomNotices.OverheadBytes);
        writer.Raw(message.In(MessageFormat.Json).Span[..^1]);
        writer.WriteField(prefix, value);
        return writer.ToMessage();
    }

    private static void EndWith(IReadOnlyList<string> relays, JsonWriter writer)
    {
        for (var i = 0; i < relays.Count; i++)
        {
            writer.Raw(i == 0 ? ",\"relays\":["u8 : ","u8);
            writer.String(relays[i]);
        }

        writer.Raw(relays.Count > 0 ? "]}"u8 : "}"u8);
    }

    private static ServerMessage Notice(
        ReadOnlySpan<byte> kindKey,
        ReadOnlySpan<byte> kind,
        ReadOnlySpan<byte> key = default,
        string? value = null,
        int? clientCount = null)
    {
        var writer = new JsonWriter(128);
        writer.Raw("{"u8);
        writer.String(kindKey);
        writer.Raw(":"u8);
        writer.String(kind);
        if (value is not null)
        {
            writer.Raw(","u8);
            writer.String(key);
            writer.Raw(":"u8);
            writer.String(value);
        }

        if (clientCount is { } count)
        {
            writer.Raw(",\"clientCount\":"u8);
            writer.Number(count);
        }

        writer.Raw("}"u8);
        return new ServerMessage(MessageFormat.Json, writer.Written);
    }
}
