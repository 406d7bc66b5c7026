using Akka.Configuration;
using HyperToken.Configuration;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Relaying;
using HyperToken.Relay.Access;
using HyperToken.Relay.Admin;
using HyperToken.Relay.Channels;
using HyperToken.Relay.Overlay;
using HyperToken.Relay.Rooms;

namespace HyperToken.Relay.Clients;

/// <summary>The settings of a relay: limits for its clients, and how it works with other relays (<c>hypertoken.relay</c>).</summary>
public sealed record ClientSettings
{
    private const string Root = "hypertoken.relay";

    /// <summary>The settings of rooms, presence and messages.</summary>
    public RelaySettings Relay { get; init; } = new();

    /// <summary>How many clients may be connected at once, 1 or more. Further clients are refused with 503.</summary>
    public int MaxClients { get; init; } = 10_000;

    /// <summary>
    /// How many clients may be connected at once from one IP address (IPv6: one /64), 1 or more. Further clients are refused with 429.
    /// </summary>
    public int MaxClientsPerAddress { get; init; } = 1000;

    /// <summary>
    /// The origins of the only web pages that may connect, such as <c>https://app.example</c>. Their cookies count. If the list is empty,
    /// the configuration's applies. Without any, all pages may connect, but cookies count only from the application's own origin, and a
    /// relay that is reached as <c>localhost</c> takes only local pages and files. Clients that send no <c>Origin</c> header, as most
    /// programs do, are not checked.
    /// </summary>
    public IReadOnlyList<string> AllowedOrigins { get; init; } = [];

    /// <summary>
    /// The token that clients must present, at least 16 characters. Clients without it are refused with 401. If it is null, the
    /// configuration's <c>client-token</c> applies, if there is one.
    /// </summary>
    public string? ClientToken { get; init; }

    /// <summary>
    /// Whether clients without credentials exchange broadcasts, direct messages and claims with the peers of a private network: one that
    /// has a secret or a list of peers, or is a cluster. If it is false, the configuration's <c>public-lobby</c> applies.
    /// </summary>
    public bool HasPublicLobby { get; init; }

    /// <summary>The tokens that are accepted beside <see cref="ClientToken"/>.</summary>
    internal IReadOnlyList<string> OtherTokens { get; init; } = [];

    /// <summary>
    /// Authorizes each client: for the lobby (outside rooms) when it connects, and for each room that it requests. Members then see each
    /// other's user ids. If the callback throws or takes over 8 seconds, the client is refused. Null allows everything. It closes all
    /// channels to pages, unless <see cref="AuthorizeChannel"/> is set too.
    /// </summary>
    public Func<RoomAccessRequest, ValueTask<RoomAccess>>? Authorize { get; init; }

    /// <summary>
    /// Authorizes each page for each channel that it joins. If the callback throws or takes over 8 seconds, the page is refused. Null
    /// allows all channels, or none if there is an <see cref="Authorize"/>. An open network may have it too: it then limits the use of this
    /// relay, but any peer can still join any channel.
    /// </summary>
    public Func<ChannelAccessRequest, ValueTask<ChannelAccess>>? AuthorizeChannel { get; init; }

    /// <summary>
    /// Judges each broadcast of a client, and each write to a room's state, before anybody else gets it. Whatever it does not accept in
    /// time is refused: the client is told, and undoes its write. Calls for one client come in order, and calls for different clients run
    /// concurrently. Direct messages, requests, files, profiles and server code do not pass it. Every relay needs it, because relays trust
    /// each other. With it, clients do not connect to each other by WebRTC. Null accepts everything.
    /// </summary>
    public Func<ValidationRequest, CancellationToken, ValueTask<MessageVerdict>>? Validator { get; init; }

    /// <summary>How long a call of the <see cref="Validator"/> may take. Then its token is cancelled, and the message is refused.</summary>
    public TimeSpan ValidatorTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Authenticates users by their tokens. Without it, that is left to the web application.</summary>
    internal ITokenAuthenticator? Authenticator { get; init; }

    /// <summary>The folder in which the relay stores state that outlives its room, so that it survives restarts; null for none.</summary>
    public string? RoomFolder { get; init; }

    /// <summary>
    /// The longest message of a client, in bytes, 1 or more. A longer one closes the client's connection with 1009. To reach clients of
    /// other relays, a message must also fit into <see cref="RelaySettings.MaxPayloadBytes"/>.
    /// </summary>
    public int MaxMessageBytes { get; init; } = 16 << 20;

    /// <summary>The rate limit for each client's messages; null if there is no limit.</summary>
    public MessageLimit? MessageLimit { get; init; } = new();

    /// <summary>
    /// The capacity of each client's send queue, in bytes. Each message counts as its length plus 64 bytes. When the queue is full, the
    /// relay drops and counts the oldest broadcasts. If that is not enough, it closes the connection with 1013.
    /// </summary>
    public int QueueBytes { get; init; } = 4 << 20;

    /// <summary>
    /// How long a write to a client may stall before the relay closes the connection with 1013. For a web page, the time counts only while
    /// the page sends nothing either.
    /// </summary>
    public TimeSpan StallLimit { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a congested client that has stopped reading holds up the other clients.</summary>
    internal TimeSpan BackPressureTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a client may be silent before the relay pings it, and how long it may take to answer.</summary>
    public TimeSpan KeepAlive { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>The path at which a web server takes this relay's clients, or null if none does. See <see cref="RelayAddress"/>.</summary>
    internal string? ClientPath { get; init; }

    internal SettingWarnings Warnings { get; init; } = SettingWarnings.None;

    /// <summary>The defaults from <c>reference.conf</c>, with those of the listeners.</summary>
    public static Config DefaultConfig { get; } = ConfigurationFactory.ParseString(
        ReadResource<OverlayListenerSettings>("HyperToken.Listeners.reference.conf")
        + ReadResource<ClientSettings>("HyperToken.Relay.reference.conf"));

    /// <summary>Reads the settings from a configuration. Settings that it leaves out have their defaults.</summary>
    /// <param name="config">A configuration with or without a section <c>hypertoken.relay</c>.</param>
    /// <exception cref="HyperTokenConfigurationException">A value is not allowed, or a setting does not exist.</exception>
    public static ClientSettings Create(Config config) => Create(config, MemoryBudgets.AvailableBytes);

    /// <summary>Reads the settings for a process whose heap may grow to <paramref name="memory"/> bytes.</summary>
    internal static ClientSettings Create(Config config, long memory)
    {
        ArgumentNullException.ThrowIfNull(config);
        UnknownSettings.ThrowIfAny(config, DefaultConfig, Root);
        var reader = new SettingsReader(config.WithFallback(DefaultConfig), Root);
        return new ClientSettings
        {
            Warnings = new([.. new UnitlessDurations(DefaultConfig).FindIn(config)]),
            Relay = ReadRelay(reader, new MemoryBudgets(config, DefaultConfig, memory)),
            MaxClients = reader.Int("max-clients", 1, 1_000_000),
            MaxClientsPerAddress = reader.Int("max-clients-per-address", 1, 1_000_000),
            RoomFolder = reader.Section("room").Text("folder") is { Length: > 0 } folder ? folder : null,
            MaxMessageBytes = reader.Size("max-message", 1 << 10, 64 << 20),
            MessageLimit = ReadLimit(reader.Section("rate-limit")),
            QueueBytes = reader.Size("queue", 1 << 10, 1 << 30),
            StallLimit = reader.Duration("stall-limit", TimeSpan.FromSeconds(1), TimeSpan.FromHours(1)),
            KeepAlive = reader.Duration("keep-alive", TimeSpan.FromSeconds(1), TimeSpan.FromHours(1)),
            ValidatorTimeout = reader.Duration("validator-timeout", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1)),
        }.WithAccessOf(config);
    }

    /// <summary>Adds a configuration's restrictions on access, so that settings in code never switch them off by omission.</summary>
    internal ClientSettings WithAccessOf(Config config)
    {
        var reader = new SettingsReader(config.WithFallback(DefaultConfig), Root);
        if (reader.Text("access") is not "strict" and var access)
            throw reader.InvalidEntry("access", access ?? "", "strict, which every relay is. Remove this setting");

        var tokens = ClientToken is null ? reader.Secrets("client-token", AdminSettings.MinTokenLength) : [ClientToken, .. OtherTokens];
        return this with
        {
            AllowedOrigins = AllowedOrigins.Count > 0
                ? AllowedOrigins
                : reader.List("allowed-origins", "the origins of web pages, such as https://app.example", WebOrigin.Parse),
            HasPublicLobby = HasPublicLobby || reader.Flag("public-lobby"),
            ClientToken = tokens.Count > 0 ? tokens[0] : null,

            // Records compare lists by reference, so all empty lists must be the same instance.
            OtherTokens = tokens.Skip(1).ToArray() is [_, ..] others ? others : Array.Empty<string>(),
        };
    }

    private static MessageLimit? ReadLimit(SettingsReader reader)
    {
        var limit = new MessageLimit
        {
            MaxMessages = reader.Int("max-messages", 1, 100_000),
            Window = reader.Duration("window", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1)),
        };
        return reader.OneOf("on-exceeded", "close", "drop", "off") switch
        {
            "off" => null,
            var action => limit with { IsDropping = action == "drop" },
        };
    }

    private static IceSettings ReadIce(SettingsReader reader)
    {
        var servers = reader.List(
            "servers", "STUN and TURN servers, such as stun:stun.example:3478 or turn:turn.example:3478?transport=tcp", IceServer.Parse);
        var secret = reader.Secret("turn-secret", AdminSettings.MinTokenLength);
        if (secret is null && servers.FirstOrDefault(server => server.StartsWith("turn", StringComparison.Ordinal)) is { } turn)
            throw new HyperTokenConfigurationException(
                $"{Root}.ice.turn-secret", "empty", $"the secret of {turn} (static-auth-secret of coturn)");

        return new IceSettings
        {
            Servers = servers,
            TurnSecret = secret,
            TurnLifetime = reader.Duration("turn-lifetime", TimeSpan.FromMinutes(1), TimeSpan.FromDays(7)),
        };
    }

    private static RoomSettings ReadRooms(SettingsReader reader, MemoryBudgets budgets) => new()
    {
        MaxMembers = reader.Int("max-members", 1, 10_000_000),
        MaxProfileBytes = reader.Size("max-profiles", 0, 1 << 30),
        MaxBytes = budgets.Fit($"{Root}.room.memory", reader.Size("memory", 0, 1 << 30)),
        HistoryBytes = reader.Size("history", 0, 1 << 30),
        MaxHistoryBytes = budgets.Fit($"{Root}.room.all-history", reader.Size("all-history", 0, 1 << 30)),
        Memory = budgets.Share,
        MaxFolderBytes = reader.LongSize("folder-size", 0, 1L << 40),
        InMemory = reader.Flag("in-memory"),
        MaxKeepState = reader.Retention("max-keep-state", TimeSpan.Zero, TimeSpan.FromDays(3650)),
    };

    private static RelaySettings ReadRelay(SettingsReader reader, MemoryBudgets budgets)
    {
        var heartbeat = reader.Duration("heartbeat-interval", TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(10));
        return new RelaySettings
        {
            Codec = reader.Choice("codec", MessageFormat.Json, MessageFormat.Binary),
            HasRooms = reader.Flag("rooms"),
            Rooms = ReadRooms(reader.Section("room"), budgets),
            MaxChannelsPerClient = reader.Int("max-channels-per-client", 0, 10_000),
            MaxPresence = reader.Int("max-presence", 0, RelaySettings.AllClients),
            MaxLocalPresence = reader.Int("max-local-presence", 0, RelaySettings.AllClients),
            HeartbeatInterval = heartbeat,
            SilenceLimit = reader.Duration("silence-limit", heartbeat + TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(1)),
            OrderPatience = reader.Duration("order-patience", TimeSpan.Zero, TimeSpan.FromMinutes(1)),
            RoomPatience = reader.Duration("room-patience", TimeSpan.Zero, TimeSpan.FromMinutes(1)),
            ResumeLimit = reader.Duration("resume-limit", TimeSpan.Zero, TimeSpan.FromHours(1)),
            Ice = ReadIce(reader.Section("ice")),
            Address = reader.Text("address") ?? "",
            MaxRelays = reader.Int("max-relays", 1, 100_000),
            MaxRemoteClients = reader.Int("max-remote-clients", 0, 10_000_000),
            MaxWaitingBytes = reader.Size("relay-queue", 1 << 10, 1 << 30),
        };
    }

    private static string ReadResource<TOwner>(string name)
    {
        using var reader = new StreamReader(typeof(TOwner).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}
