using HyperToken.Overlay.Clients;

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
