using Akka.Event;
using HyperToken.Overlay.Identity;
using HyperToken.Relay.Clients;
using HyperToken.Relay.Rooms;
using HyperToken.Rooms.Clients;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Relay.Channels;

/// <summary>Calls the application's access check for channels, if it has one, for one client. It runs in that client's read loop.</summary>
internal sealed class ChannelAuthorizer(SharedRelayState shared, HttpContext http)
{
    private readonly Func<ChannelAccessRequest, ValueTask<ChannelAccess>>? _authorize =
        ClientEndpoint.ModuleVersionOf(http.Request) > 0 ? shared.Settings.AuthorizeChannel : null;

    /// <summary>The channels to check again for a new token. If one is missing, the relay makes the page reconnect instead.</summary>
    private HashSet<string>? _granted;

    /// <summary>Whether a message has to pass <see cref="CheckAsync"/>.</summary>
    public bool Concerns(ClientMessage message) => _authorize is not null && message.Type is ChannelRequest.Join or ChannelRequest.Leave;

    /// <summary>Attaches the application's decision to a request to join.</summary>
    public async Task<ClientMessage> CheckAsync(ClientMessage message)
    {
        var name = ChannelRequest.Read(message)?.Name ?? "";
        _granted ??= [];
        _granted.Remove(name);
        if (message.Type == ChannelRequest.Leave)
            return message;

        var permit = await AuthorizeAsync(name).ConfigureAwait(false);
        if (permit.MayEnter && _granted.Count < shared.Settings.Relay.MaxChannelsPerClient)
            _granted.Add(name);

        return message.With(permit);
    }

    /// <summary>Returns the permits for the page's channels under its new token.</summary>
    public async Task<Dictionary<string, RoomPermit>> AuthorizeAgainAsync()
    {
        Dictionary<string, RoomPermit> permits = [];
        foreach (var name in _granted ?? [])
            permits[name] = await AuthorizeAsync(name).ConfigureAwait(false);

        return permits;
    }

    private async Task<RoomPermit> AuthorizeAsync(string name)
    {
        var refusal = new RoomPermit(name, MayEnter: false, MayPublish: false, MayWrite: false);
        if (ChannelId.FindProblem(name) is not null)
            return refusal;

        try
        {
            var check = _authorize!(new ChannelAccessRequest(http, name)).AsTask();
            var access = await check.WaitAsync(RoomAuthorizer.AuthorizationTimeout).ConfigureAwait(false);
            var mayPublish = access == ChannelAccess.Full;
            return refusal with { MayEnter = mayPublish || access == ChannelAccess.Read, MayPublish = mayPublish };
        }
        catch (Exception failure)
        {
            Logging.GetLogger(shared.Peer.Extension.System, typeof(ChannelAuthorizer)).Log(
                http.RequestAborted.IsCancellationRequested ? LogLevel.DebugLevel : LogLevel.WarningLevel,
                failure,
                "A page may not join a channel, because its authorization failed with an error or timed out");
            return refusal with { HasCheckFailed = true };
        }
    }
}
