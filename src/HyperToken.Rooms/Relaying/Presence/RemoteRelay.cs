using HyperToken.Overlay.Identity;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// The local record of another relay: its clients, and the version of that list. A <i>roster</i> is a full copy of the list.
/// </summary>
internal sealed class RemoteRelay
{
    public RemoteRelay(PeerId id, ulong incarnation)
    {
        Id = id;
        Incarnation = incarnation;
    }

    public PeerId Id { get; }

    /// <summary>Its name for the operator.</summary>
    public string Name => NameOf(Id.Prefix, Address ?? "");

    /// <summary>The relay's incarnation, a number that grows with every start.</summary>
    public ulong Incarnation { get; }

    /// <summary>The sequence number of the broadcast that has brought its <see cref="Profile"/>.</summary>
    public ulong ProfileSequence { get; set; }

    /// <summary>The local heartbeat count when the last message from the remote relay arrived.</summary>
    public long LastSeenHeartbeat { get; set; }

    /// <summary>The version of <see cref="Clients"/>: that of the last <c>Presence</c> with changes or of the last roster.</summary>
    public ulong RosterVersion { get; set; }

    /// <summary>The clients that it lists for all relays.</summary>
    public Dictionary<string, RemoteClient> Clients { get; } = [];

    /// <summary>From its last heartbeat. Null before the first.</summary>
    public RelayProfile? Profile { get; set; }

    /// <summary>
    /// Whether it may have missed messages about rooms. That holds for a new one too, which may have been dropped as silent.
    /// </summary>
    public bool NeedsReset { get; set; } = true;

    /// <summary>Whether it has left, and said that others have all its rooms.</summary>
    public bool HasHandedOver { get; set; }

    /// <summary>Whether it is known to have no room that the room's other homes lack, apart from the latest changes.</summary>
    public bool HasSharedRooms { get; set; }

    public int ClientsInOpenRooms { get; set; }

    /// <summary>The last part of an offered state that was taken from it.</summary>
    public (ulong Offer, uint Index) LastOfferedPart { get; set; }

    /// <summary>The hash of this relay's removed users at the start of the snapshot that it is fetching.</summary>
    public ulong OfferedRemovals { get; set; }

    /// <summary>The hash of this relay's removed users in the last snapshot that it has fetched completely.</summary>
    public ulong FetchedRemovals { get; set; }

    /// <summary>The hash of its <see cref="RoomEnds"/> when this relay last asked for them.</summary>
    public ulong RequestedRoomEnds { get; set; }

    /// <summary>The address at which clients connect to the relay, or null.</summary>
    public string? Address { get; set; }

    /// <summary>The time from which the relay may be asked for its roster again.</summary>
    public Instant NextRosterRequestAt { get; set; }

    /// <summary>The pages received so far of an incomplete roster, or null.</summary>
    public PartialRoster? PartialRoster { get; set; }

    /// <summary>Direct messages that wait for a presence update about their senders.</summary>
    public EarlyLetters EarlyLetters { get; } = new();

    /// <summary>The sequence number of the last batch of direct messages from the remote relay, to detect duplicates.</summary>
    public ulong LastBatchSequence { get; set; }

    /// <summary>The highest version of its client list that the remote relay has announced, or null before the first.</summary>
    public ulong? AnnouncedVersion { get; set; }

    /// <summary>Whether <see cref="Clients"/> is up to date.</summary>
    public bool IsUpToDate => AnnouncedVersion <= RosterVersion;

    /// <summary>The id and the remaining pages of the snapshot that the remote relay is fetching from this relay.</summary>
    public (ulong Number, IEnumerator<SyncPage> Pages)? OutgoingSync { get; set; }

    public static string NameOf(ulong prefix, string address)
    {
        var name = $"relay {PeerId.FromPrefix(prefix).ShortId}";
        return address.Length == 0 ? name : $"{name} ({address})";
    }

    /// <summary>Validates a client's record. A relay may report only on its own clients.</summary>
    public bool MayReport(ClientState state) => ClientId.TryReadHome(state.Id, out var home) && home == Id.Prefix
        && state.User.Length <= RoomMember.MaxUserLength
        && state.Room.Length <= EnvelopeFields.MaxRoomCodeLength && (state.Member is null || RoomMember.IsValid(state.Member));
}

/// <summary>A client of another relay.</summary>
internal sealed class RemoteClient
{
    private ServerMessage? _joined;

    public RemoteClient(string id, int moduleVersion)
    {
        Id = id;
        ModuleVersion = moduleVersion;
    }

    public string Id { get; }

    /// <summary>The version of <c>hypertoken.js</c> that the client uses, or 0 if it does not use it.</summary>
    public int ModuleVersion { get; }

    /// <summary>The notice that this client has joined. All receivers share it.</summary>
    public ServerMessage JoinedNotice => _joined ??= ServerNotices.Joined(Id, ModuleVersion);

    public ServerMessage RoomNotice => ServerNotices.WithUser(JoinedNotice, PlainUser);

    /// <inheritdoc cref="RelayClient.PlainUser"/>
    public string PlainUser { get; set; } = "";

    /// <summary>The room that has this record, or null.</summary>
    public string? Room { get; set; }

    /// <summary>The client's member record, or null if it is not a <see cref="RoomMember"/>.</summary>
    public MemberState? Member { get; set; }
}

/// <summary>A relay's roster while some of its pages are missing.</summary>
internal sealed class PartialRoster
{
    private readonly Dictionary<string, ClientState> _clients = [];
    private readonly ulong _version;
    private readonly IReadOnlyDictionary<string, RemoteClient> _known;
    private readonly int _maxClients;
    private uint _nextPage;

    /// <param name="version">The roster's version.</param>
    /// <param name="known">The clients of that relay that are known already.</param>
    /// <param name="maxClients">The maximum number of clients, at least 0.</param>
    public PartialRoster(ulong version, IReadOnlyDictionary<string, RemoteClient> known, int maxClients)
    {
        _version = version;
        _known = known;
        _maxClients = maxClients;
    }

    /// <summary>The clients received so far. Beyond the limit, known clients are kept and new ones are left out.</summary>
    public IReadOnlyDictionary<string, ClientState> Clients => _clients;

    /// <summary>Starts the next page.</summary>
    /// <returns>False if an earlier page is missing or the page belongs to another roster.</returns>
    public bool TryBeginPage(Roster page)
    {
        if (page.Version != _version || page.Page != _nextPage)
            return false;

        _nextPage++;
        return true;
    }

    /// <summary>Adds a client from the current page.</summary>
    public void Add(ClientState client)
    {
        // Known clients may exceed the limit, but only up to twice it: a malicious relay could make more clients known between pages.
        if (_clients.Count < _maxClients || (_clients.Count < 2L * _maxClients && _known.ContainsKey(client.Id)))
            _clients[client.Id] = client;
    }
}

/// <summary>Reads messages from clients of other relays.</summary>
internal static class RemoteMessageReader
{
    /// <summary>Reads a message.</summary>
    /// <param name="client">The id of the alleged sender.</param>
    /// <param name="bytes">The message as the client sent it.</param>
    /// <param name="relay">The relay that passed it on.</param>
    /// <param name="maxUnpackedBytes">The maximum length of a compressed message when it is unpacked.</param>
    /// <param name="usesJsModule">Whether the client uses <c>hypertoken.js</c>.</param>
    /// <returns>
    /// The message, or null if the client does not belong to that relay, the message is unreadable, or only relays may send it.
    /// </returns>
    public static ClientMessage? TryRead(
        string client, ReadOnlyMemory<byte> bytes, in PeerId relay, int maxUnpackedBytes, bool usesJsModule = false)
    {
        if (!ClientId.TryReadHome(client, out var home) || home != relay.Prefix)
            return null;

        var error = ClientMessage.TryRead(bytes, maxUnpackedBytes, usesJsModule, out var message);
        return error is null && !ServerNotices.IsReserved(message!.Type) ? message : null;
    }
}
