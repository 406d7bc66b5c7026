using System.Text.Json;
using HyperToken.Relay.Clients;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;

namespace HyperToken.Relay.Rooms;

/// <summary>Lets actors and services take part in the rooms of web pages.</summary>
public static class RoomExtensions
{
    /// <inheritdoc cref="JoinRoomAsync(HyperTokenPeer, string, RoomOptions)"/>
    public static Task<ServerRoom> JoinRoomAsync(this HyperTokenPeer peer, string room) => JoinRoomAsync(peer, room, new RoomOptions());

    /// <summary>
    /// Enters a room, and creates it if necessary. The task completes when the member has the room's state. If the peer has no relay, this
    /// starts one that accepts no clients. Like any relay, it is a home to its share of the rooms. If the peer has not joined its network
    /// within 4 seconds, the member gets the state that this relay has, and its changes yield to those of the others when the peer joins.
    /// </summary>
    /// <param name="peer">A peer of the relays' network.</param>
    /// <param name="room">The name of the room, as pages give it.</param>
    /// <param name="options">Who the member is, and where its events go.</param>
    /// <exception cref="ArgumentException">The name or an option is too long.</exception>
    /// <exception cref="InvalidOperationException">The relay has refused, because the room is full or it has no memory left.</exception>
    /// <exception cref="PeerUnavailableException">The peer has stopped.</exception>
    public static async Task<ServerRoom> JoinRoomAsync(this HyperTokenPeer peer, string room, RoomOptions options)
    {
        ArgumentNullException.ThrowIfNull(peer);
        ArgumentException.ThrowIfNullOrWhiteSpace(room);
        ArgumentNullException.ThrowIfNull(options);
        var code = CodeOf(room, options.IsExact);
        var profileJson = JsonSerializer.Serialize(options.Me, options.Json);
        if (profileJson.Length > MemberMessage.MaxProfileLength || options.User?.Length > RoomMember.MaxUserLength)
            throw new ArgumentException(
                $"Me can have {MemberMessage.MaxProfileLength} characters of JSON, and User {RoomMember.MaxUserLength}.", nameof(options));

        var joinOptions =
            new RoomJoinOptions(code)
            {
                ExactName = options.IsExact ? room.Normalize() : "",
                ProfileJson = profileJson,
                WantsMemberList = options.HasMemberList,
                StateRetention = Room.ClampInfinite(options.KeepState),
            };
        var joined = new ServerRoom(peer, joinOptions, options);
        await joined.Session.EnterAsync().ConfigureAwait(false);
        return joined;
    }

    /// <summary>
    /// Disconnects a user's clients at all relays. The task completes when this peer's relay has done so, has told the others, and has
    /// saved the removal in its room folder, if it has one. If the peer has no relay, this starts one that accepts no clients.
    /// </summary>
    /// <param name="peer">A peer of the relays' network.</param>
    /// <param name="user">The user's id, as members see it. Only a relay with an access check knows its clients' users.</param>
    /// <param name="refuseFor">
    /// How long the relays refuse the user. Pages reconnect by themselves, so pass the lifetime of your tokens or cookies if these grant
    /// the rights. With zero, the access check decides anew at once. A later call replaces the time.
    /// </param>
    /// <exception cref="ArgumentException">The id is empty or too long, or the time is negative.</exception>
    /// <exception cref="InvalidOperationException">The relays refuse 10,000 users already, so this one was only disconnected.</exception>
    /// <exception cref="PeerUnavailableException">The peer has stopped.</exception>
    public static async Task RemoveUserAsync(this HyperTokenPeer peer, string user, TimeSpan refuseFor)
    {
        ArgumentNullException.ThrowIfNull(peer);
        ArgumentException.ThrowIfNullOrEmpty(user);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(user.Length, RoomMember.MaxUserLength, nameof(user));
        ArgumentOutOfRangeException.ThrowIfLessThan(refuseFor, TimeSpan.Zero);
        if (await RemoveAsync(peer, user, refuseFor).ConfigureAwait(false) is { } warning)
            peer.Extension.LimitLog.WarnOf(nameof(RemoveUserAsync), warning);
    }

    /// <inheritdoc cref="EraseRoomAsync(HyperTokenPeer, string, bool)"/>
    public static Task EraseRoomAsync(this HyperTokenPeer peer, string room) => EraseRoomAsync(peer, room, isExact: false);

    /// <summary>
    /// Erases a room's state, with the names of deleted keys, and its recent broadcasts. Members stay, and their state becomes empty. The
    /// task completes when all running relays have removed the room from their folders; a relay that is away does so when it returns. If
    /// the peer has no relay, this starts one that accepts no clients.
    /// </summary>
    /// <param name="peer">A peer of the relays' network.</param>
    /// <param name="room">The name of the room, as pages give it.</param>
    /// <param name="isExact">Whether pages give the name as <c>exactRoom</c>.</param>
    /// <exception cref="ArgumentException">The name is empty or too long.</exception>
    /// <exception cref="InvalidOperationException">Not every running relay has confirmed the erasure within 20 seconds.</exception>
    /// <exception cref="PeerUnavailableException">The peer has stopped.</exception>
    public static async Task EraseRoomAsync(this HyperTokenPeer peer, string room, bool isExact)
    {
        ArgumentNullException.ThrowIfNull(peer);
        ArgumentException.ThrowIfNullOrWhiteSpace(room);
        var erasure = await EraseAsync(peer, CodeOf(room, isExact)).ConfigureAwait(false);
        if (erasure.Obstacle is { } obstacle)
            throw new InvalidOperationException(obstacle);
        if (erasure.Warning is { } warning)
            peer.Extension.LimitLog.WarnOf(nameof(EraseRoomAsync), $"A room was erased at the relays that respond. {warning}");
    }

    /// <returns>A warning about relays that could not be told or a folder that fails, or null.</returns>
    internal static async Task<string?> RemoveAsync(HyperTokenPeer peer, string user, TimeSpan refuseFor)
    {
        var request = new RelayMessages.RemoveUser(user, refuseFor);
        var relay = await ClientRelay.FindOrStartAsync(peer).ConfigureAwait(false);
        var removed = await peer.Requester.AskAsync<RelayMessages.UserRemoved>(relay.Actor, request).ConfigureAwait(false);
        if (!removed.IsRefused)
            throw new InvalidOperationException($"The user can reconnect, because {RemovedUsers.Capacity} others are refused already.");

        List<string> warnings = [];
        if (removed.Silence is { } silence)
        {
            warnings.Add(
                $"A removed user may still be connected, because {silence}. A relay that is away removes the user when it returns.");
        }

        if (removed.SaveFailure is { } failure)
            warnings.Add($"The removal is not saved yet, and would not survive a restart of all relays. {failure}");

        return warnings is [] ? null : string.Join(' ', warnings);
    }

    internal static async Task<Erasure> EraseAsync(HyperTokenPeer peer, string code)
    {
        var request = new RelayMessages.EraseRoom(code);
        var relay = await ClientRelay.FindOrStartAsync(peer).ConfigureAwait(false);
        var ended = await peer.Requester.AskAsync<RelayMessages.ErasureEnded>(relay.Actor, request, RoomEraser.Timeout)
            .ConfigureAwait(false);
        return ended.Erasure;
    }

    private static string CodeOf(string room, bool isExact) =>
        (isExact ? RoomCode.OfExact(room) : RoomCode.Of(room)) ?? throw new ArgumentException(
            $"The code of a room can have {EnvelopeFields.MaxRoomCodeLength} characters. With IsExact it can have more.", nameof(room));
}
