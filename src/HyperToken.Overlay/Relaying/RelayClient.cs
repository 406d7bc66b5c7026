using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>A connected client of this relay. It belongs to the <see cref="RelayComponent"/> that created it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RelayClient
{
    private ServerMessage? _joined;

    internal RelayClient(string id, IClientPort port)
    {
        Id = id;
        Port = port;
        ModuleVersion = port.ModuleVersion;
        HasClaims = HasModule || port.HasClaims;
        Traits = (port as IClientTraits)?.Traits ?? new ClientTraits();
        Permit = Traits.Lobby;
    }

    /// <summary>The client's id, by which others address it.</summary>
    public string Id { get; }

    /// <summary>The client's room, or null.</summary>
    public string? Room { get; internal set; }

    /// <summary>The notice that this client has joined. All receivers share it.</summary>
    internal ServerMessage Joined => _joined ??= ServerNotices.Joined(Id, ModuleVersion);

    /// <summary>The version of <c>hypertoken.js</c> that the client uses, or 0 if it does not use it.</summary>
    internal int ModuleVersion { get; }

    /// <summary>Whether the client uses <c>hypertoken.js</c>.</summary>
    internal bool HasModule => ModuleVersion > 0;

    /// <summary>Whether the client can make and find claims. For all others, the types of these requests have no meaning.</summary>
    internal bool HasClaims { get; }

    internal ClientTraits Traits { get; set; }

    /// <summary>The key from which its id was made, or null if it knows nothing of rooms that relays keep.</summary>
    internal string? Key { get; init; }

    /// <summary>Its record as a member, if the relays keep its room for it. It must not be changed.</summary>
    internal MemberState? Member { get; set; }

    /// <summary>Whether it gets its room's news. After a loss of its connection, it gets none until it has named its positions.</summary>
    internal bool IsListening { get; set; }

    /// <summary>Its part in forwarding, as far as the relay has accepted that for this connection.</summary>
    internal ForwardingOffer Forwarding { get; set; }

    /// <summary>Its rights in its present room or the lobby, or null if the application decides nothing.</summary>
    internal RoomPermit? Permit { get; set; }

    /// <summary>How it has gone, or would if it went now.</summary>
    internal Departure Departure { get; set; } = Departure.Cut;

    /// <summary>The clients with which it is told what happens. Null while it is in no room, and not in the lobby either.</summary>
    internal Audience? Audience { get; set; }

    /// <summary>What the client does with claims, or null if it has done nothing yet.</summary>
    internal ClaimAccount? Claims { get; set; }

    /// <summary>How the client reaches its peers, or null if it has not said so.</summary>
    internal ClientPaths? Paths { get; set; }

    /// <summary>Sends messages to the client.</summary>
    internal IClientPort Port { get; set; }

    /// <summary>The text by which the client proves who it is when it comes back, or null.</summary>
    internal string? Session { get; set; }

    /// <summary>What the client misses while it is away, or null if it is connected.</summary>
    internal AwayPort? Away => Port as AwayPort;

    /// <summary>The format in which the client receives messages.</summary>
    internal MessageFormat Format { get; set; }

    /// <summary>The client's index in its <see cref="Audience"/>.</summary>
    internal int Seat { get; set; }

    /// <summary>The client's index in the <see cref="ClientList"/>.</summary>
    internal int Place { get; set; }

    /// <summary>The client's pending request to enter a room, or null.</summary>
    internal RoomWait? Wait { get; set; }

    internal void Send(ServerMessage message, Urgency urgency) => Port.Send(message.In(Format), Format, urgency);

    /// <summary>Sends several messages that must arrive, perhaps without the one at an index.</summary>
    internal void Send(MessageBatch messages, int except = -1) => Port.Send(messages, except, Format);
}

/// <summary>The abilities, user and rights with which a client has connected.</summary>
internal sealed record ClientTraits
{
    /// <summary>Whether it can have the relays keep its room.</summary>
    public bool CanBeMember { get; init; }

    /// <summary>Whether it is about to enter a room, and wants to hear of nobody elsewhere.</summary>
    public bool SkipsLobby { get; init; }

    /// <summary>Whether it is code in the relay's own process. Nobody checks its permissions, and it never is a room's host.</summary>
    public bool IsServer { get; init; }

    /// <summary>The part in forwarding that it offers.</summary>
    public ForwardingOffer Forwarding { get; init; }

    /// <summary>The authenticated user, or empty.</summary>
    public string User { get; init; } = "";

    /// <summary>Its rights outside rooms, or null if the application decides nothing.</summary>
    public RoomPermit? Lobby { get; init; }

    /// <summary>Whether the application decides what it may do.</summary>
    public bool IsChecked => Lobby is not null;

    public bool StartsInLobby => !SkipsLobby && Lobby?.MayEnter != false;
}

/// <summary>A port that knows more of its client than <see cref="IClientPort"/> tells.</summary>
internal interface IClientTraits
{
    ClientTraits Traits { get; }
}

/// <summary>Sends messages to one client of a relay.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IClientPort
{
    /// <summary>The version of <c>hypertoken.js</c> that the client has named when it connected, or 0 if it has named none.</summary>
    int ModuleVersion => 0;

    /// <summary>Whether the client has said when it connected that it makes and finds claims. Clients with <c>hypertoken.js</c> need not say so.</summary>
    bool HasClaims => false;

    /// <summary>
    /// Takes a message for the client. It never blocks and never fails. If a slow client has no room,
    /// <paramref name="urgency"/> decides whether the message is dropped or the connection ends. The implementation counts such
    /// losses.
    /// </summary>
    /// <param name="message">The content of one WebSocket message. Clients share it, so it must not be changed.</param>
    /// <param name="format">The format: a text frame for JSON, otherwise a binary frame.</param>
    /// <param name="urgency">How to treat the message if the client is slow.</param>
    void Send(ReadOnlyMemory<byte> message, MessageFormat format, Urgency urgency);

    /// <summary>Takes several messages with the urgency <see cref="Urgency.Certain"/>. Many clients get the same ones.</summary>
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
