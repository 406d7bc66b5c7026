using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Identity;
using HyperToken.Rooms.Clients;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// The settings of a relay's logic.
/// Simulations start from the defaults here and apply their options. Live peers take their defaults from <c>reference.conf</c>.
/// </summary>
public sealed record RelaySettings
{
    /// <summary>More clients than a relay can have.</summary>
    internal const int AllClients = 1_000_000;

    /// <summary>The format for clients that have sent binary messages. All others get JSON.</summary>
    public MessageFormat Codec { get; init; } = MessageFormat.Json;

    /// <summary>Whether clients can create rooms. If not, messages about rooms are forwarded like any other.</summary>
    public bool HasRooms { get; init; } = true;

    /// <summary>How many channels one page may be in.</summary>
    internal int MaxChannelsPerClient { get; init; } = 64;

    /// <summary>Whether the host saves rooms. Such relays are preferred as homes.</summary>
    internal bool HasFolder => FolderPath is not null;

    /// <summary>The folder in which the host saves rooms, for messages to the operator; null if there is none.</summary>
    internal string? FolderPath { get; init; }

    /// <summary>The region of the relay's peer. The homes of a room are spread over regions.</summary>
    internal RegionId Region { get; init; }

    /// <summary>How long a relay waits for its network before it serves rooms alone.</summary>
    internal TimeSpan AloneTimeout { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>Limits for the members, state and history of rooms.</summary>
    public RoomSettings Rooms { get; init; } = new();

    /// <summary>
    /// The number of clients in the network up to which a relay announces clients of other relays to its own, at least 0. The relay decides
    /// once for each remote client, when that client connects. The decision also holds for local clients that connect later.
    /// </summary>
    public int MaxPresence { get; init; } = 1000;

    /// <summary>How many of its own clients a relay announces to its lobby at a time.</summary>
    internal int MaxLocalPresence { get; init; } = AllClients;

    /// <summary>The interval between a relay's heartbeats, above zero.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The time after which a silent relay counts as gone, together with its clients. It must be longer than the heartbeat
    /// interval.
    /// </summary>
    public TimeSpan SilenceLimit { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The reordering time-out: how long a broadcast of another relay waits for an earlier one. It also limits how long a direct message
    /// waits for the presence update about its sender, and for its sender's writes to a room.
    /// </summary>
    public TimeSpan OrderPatience { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The time that a client waits for an unknown room to be announced by another relay. HyperToken's own clients expect an answer
    /// within 2 seconds. If an announcement waits for an earlier broadcast (<see cref="OrderPatience"/>), it can come too late.
    /// </summary>
    public TimeSpan RoomPatience { get; init; } = TimeSpan.FromSeconds(1.5);

    /// <summary>The time within which a client may resume its session after a lost connection. Zero disables resumption.</summary>
    public TimeSpan ResumeLimit { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// This relay's address for clients, which other relays advertise to their clients. If it is empty, HyperToken.Relay derives it from
    /// the peer's address.
    /// </summary>
    public string Address { get; init; } = "";

    /// <summary>The servers by which clients with <c>hypertoken.js</c> reach each other directly.</summary>
    public IceSettings Ice { get; init; } = new();

    /// <summary>
    /// The number of messages that the relay's server accepts from a client within any window, or null if there is no limit. The server
    /// enforces the limit; this value only informs clients with <c>hypertoken.js</c>. HyperToken.Relay sets it from
    /// <c>hypertoken.relay.rate-limit</c>.
    /// </summary>
    public (int MaxMessages, TimeSpan Window)? RateLimit { get; init; }

    /// <summary>
    /// The maximum payload of the overlay in bytes, at least 1 KiB. HyperToken.Relay takes it from the peer
    /// (<c>hypertoken.broadcast.max-payload</c>). A client's message that does not fit, with an overhead of 200 bytes, reaches
    /// only the clients of this relay.
    /// </summary>
    public int MaxPayloadBytes { get; init; } = 1 << 20;

    /// <summary>
    /// The maximum length in bytes to which a compressed message from a client of another relay is unpacked. HyperToken.Relay raises it to
    /// the limit for its own clients (<c>hypertoken.relay.max-message</c>).
    /// </summary>
    public int MaxUnpackedBytes { get; init; } = ClientMessage.DefaultMaxBytes;

    /// <summary>The longest message that the relay's server accepts from a client. This value only informs pages.</summary>
    internal int MaxClientMessageBytes { get; init; } = 16 << 20;

    /// <summary>The maximum number of other relays, at least 1. Further ones are ignored.</summary>
    public int MaxRelays { get; init; } = 1024;

    /// <summary>The maximum number of clients per other relay, at least 0. Further ones are ignored.</summary>
    public int MaxRemoteClients { get; init; } = 100_000;

    /// <summary>
    /// The capacity in bytes of the queue for one other relay, at least 1. Further messages are dropped and counted. While the queue is
    /// less than half full, it accepts a message of any length.
    /// </summary>
    public int MaxWaitingBytes { get; init; } = 4 << 20;
}
