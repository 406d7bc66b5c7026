using Akka.Event;
using HyperToken.Relay.Access;
using HyperToken.Relay.Channels;
using HyperToken.Relay.Clients;
using HyperToken.Rooms.Clients;
using HyperToken.Rooms.Relaying;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// Calls the application's authorization callback, if it has one, for one client. It runs in that client's read loop, so a slow callback
/// delays no other client, and the client's messages stay in order.
/// </summary>
internal sealed class RoomAuthorizer(SharedRelayState shared, HttpContext http, ClientCredentials credentials)
{
    /// <summary>Shorter than the 10 seconds that pages wait for a room.</summary>
    public static readonly TimeSpan AuthorizationTimeout = TimeSpan.FromSeconds(8);

    private readonly Func<RoomAccessRequest, ValueTask<RoomAccess>>? _authorize = shared.Settings.Authorize;
    private readonly ChannelAuthorizer _channels = new(shared, http);
    private (string Code, string? ExactName)? _lastRoom;
    private bool _hasLastCheckFailed;

    /// <summary>
    /// Whether the callback failed for a page that returns to its room. A refusal is final, and would make the page drop its offline edits,
    /// so the connection has to close instead.
    /// </summary>
    public bool MustReconnect { get; private set; }

    /// <summary>The id that members see. Empty if the client is anonymous, or the application has no callback.</summary>
    public string User => _authorize is null ? "" : credentials.User;

    /// <summary>Asks what the client may do outside rooms. Returns null if the application has no callback.</summary>
    public async Task<RoomPermit?> AuthorizeLobbyAsync() =>
        _authorize is null ? null : await AuthorizeAsync(code: null, exactName: null, isNew: false).ConfigureAwait(false);

    /// <summary>Whether a message has to pass <see cref="CheckAsync"/>.</summary>
    public bool Concerns(ClientMessage message) => message.Type switch
    {
        "room:create" => _authorize is not null,
        "room:join" => _authorize is not null && message.RoomCode is not null,
        TokenRenewal.Type => credentials.IsRenewable,
        _ => _channels.Concerns(message),
    };

    /// <summary>Attaches the application's decision to a request or a new token, or returns an error for the client.</summary>
    public async Task<(ClientMessage? Message, string? Error)> CheckAsync(ClientMessage message)
    {
        if (_channels.Concerns(message))
            return (await _channels.CheckAsync(message).ConfigureAwait(false), null);
        if (message.Type != TokenRenewal.Type)
            return (message.With(await AuthorizeRoomAsync(message).ConfigureAwait(false)), null);

        return await TryRenewAsync(message).ConfigureAwait(false) is { } refusal
            ? (null, $"The relay refuses the new token. {refusal}")
            : (message.With(await AuthorizeAgainAsync().ConfigureAwait(false)), null);
    }

    private async Task<RoomPermit> AuthorizeRoomAsync(ClientMessage request)
    {
        var isNew = request.Type == "room:create";
        var code = isNew ? RoomCode.Create(SharedRelayState.GenerateSecret()) : request.RoomCode!;
        var exactName = RoomName.Read(request, code);
        var permit = await AuthorizeAsync(code, exactName, isNew).ConfigureAwait(false);
        MustReconnect = _hasLastCheckFailed && MemberMessage.TryReadEnterRequest(request, out var enter) && enter?.Positions is not null;
        if (permit.MayEnter)
            _lastRoom = (code, exactName);

        return permit;
    }

    private async Task<string?> TryRenewAsync(ClientMessage message)
    {
        var token = MemberMessage.Read(message, 2 * ClientCredentials.MaxTokenLength, root => root.GetProperty("token").GetString());
        if (token is null)
            return "It is missing, or too long.";

        try
        {
            return await credentials.TryRenewAsync(token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            Log(failure, "A client's new token is refused, because its authentication failed with an error");
            return "Its authentication has failed.";
        }
    }

    private async Task<TokenRenewal> AuthorizeAgainAsync() => new(
        credentials.ExpiresAt,
        await AuthorizeLobbyAsync().ConfigureAwait(false),
        _lastRoom is var (code, exactName) ? await AuthorizeAsync(code, exactName, isNew: false).ConfigureAwait(false) : null)
    {
        Channels = await _channels.AuthorizeAgainAsync().ConfigureAwait(false),
    };

    private async Task<RoomPermit> AuthorizeAsync(string? code, string? exactName, bool isNew)
    {
        var refusal = new RoomPermit(code, MayEnter: false, MayPublish: false, MayWrite: false);
        _hasLastCheckFailed = false;
        try
        {
            if (User.Length > RoomMember.MaxUserLength)
                throw new InvalidOperationException($"The user's id has {User.Length} characters; allowed: {RoomMember.MaxUserLength}.");

            var request = new RoomAccessRequest(http, code) { ExactName = exactName, IsNew = isNew };
            var access = await _authorize!(request).AsTask().WaitAsync(AuthorizationTimeout).ConfigureAwait(false);
            if (request.IsAmbiguous)
            {
                return refusal with
                {
                    Cause = "the access check names it differently (use exactRoom, or write a code of eight characters as ABCD-EFGH there)",
                };
            }

            return !access.MayEnter ? refusal : new RoomPermit(code, MayEnter: true, access.MayPublish, access.MayWrite)
            {
                StateRetention = access.KeepState is { } time ? Room.ClampInfinite(time) : null,
            };
        }
        catch (Exception failure)
        {
            Log(failure, "A client is refused, because its authorization failed with an error or timed out");
            _hasLastCheckFailed = User.Length <= RoomMember.MaxUserLength;
            return _hasLastCheckFailed ? refusal : refusal with { Cause = "its user's id is too long" };
        }
    }

    private void Log(Exception failure, string message) => Logging.GetLogger(shared.Peer.Extension.System, typeof(RoomAuthorizer))
        .Log(http.RequestAborted.IsCancellationRequested ? LogLevel.DebugLevel : LogLevel.WarningLevel, failure, message);
}
