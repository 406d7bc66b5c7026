using System.Security.Claims;
using Akka.Event;
using HyperToken.Overlay.Clients;
using HyperToken.Overlay.Relaying;
using HyperToken.Relay.Clients;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Relay.Rooms;

/// <summary>
/// Calls the application's authorization callback for one client. It runs in that client's read loop, so a slow callback delays no other
/// client, and the client's messages stay in order.
/// </summary>
internal sealed class RoomAuthorizer(SharedRelayState shared, HttpContext http, Func<RoomAccessRequest, ValueTask<RoomAccess>> authorize)
{
    /// <summary>Shorter than the 10 seconds that pages wait for a room.</summary>
    private static readonly TimeSpan AuthorizationTimeout = TimeSpan.FromSeconds(8);

    /// <summary>The id that members see, or empty if the client is anonymous.</summary>
    public string User { get; } = http.User is { Identity.IsAuthenticated: true } user
        ? user.FindFirstValue(ClaimTypes.NameIdentifier) ?? user.FindFirstValue("sub") ?? user.Identity.Name ?? ""
        : "";

    /// <summary>Asks what the client may do outside rooms.</summary>
    public Task<RoomPermit> AuthorizeLobbyAsync() => AuthorizeAsync(new RoomAccessRequest(http, code: null));

    /// <summary>Attaches the application's decision to a room request. Returns other messages unchanged.</summary>
    public async ValueTask<ClientMessage> AttachPermitAsync(ClientMessage message)
    {
        var isNew = message.Type == "room:create";
        var code = isNew ? RoomCode.Create(SharedRelayState.GenerateSecret()) : message.Type == "room:join" ? message.RoomCode : null;
        if (code is null)
            return message;

        var name = MemberMessage.ReadExactName(message) is { } claimed && RoomCode.HashOf(claimed) == code ? claimed : null;
        return message.With(
            await AuthorizeAsync(new RoomAccessRequest(http, code) { ExactName = name, IsNew = isNew }).ConfigureAwait(false));
    }

    private async Task<RoomPermit> AuthorizeAsync(RoomAccessRequest request)
    {
        try
        {
            if (User.Length > RoomMember.MaxUserLength)
                throw new InvalidOperationException($"The user's id has {User.Length} characters; allowed: {RoomMember.MaxUserLength}.");

            var access = await authorize(request).AsTask().WaitAsync(AuthorizationTimeout).ConfigureAwait(false);
            var enters = access.MayEnter;
            return new RoomPermit(request.Code, enters, enters && access.MayPublish, enters && access.MayWrite)
            {
                StateRetention = access.KeepState is { } time ? Room.ClampInfinite(time) : null,
            };
        }
        catch (Exception failure)
        {
            var level = http.RequestAborted.IsCancellationRequested ? LogLevel.DebugLevel : LogLevel.WarningLevel;
            Logging.GetLogger(shared.Peer.Extension.System, typeof(RoomAuthorizer))
                .Log(level, failure, "A client is refused, because its authorization failed with an error or timed out");
            return new RoomPermit(request.Code, MayEnter: false, MayPublish: false, MayWrite: false);
        }
    }
}
