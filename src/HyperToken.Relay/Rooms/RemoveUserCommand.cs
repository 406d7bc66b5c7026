using System.Globalization;
using HyperToken.Inspection;
using HyperToken.Listeners.Admin;
using HyperToken.Rooms.Relaying;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Relay.Rooms;

/// <summary>Offers <see cref="RoomExtensions.RemoveUserAsync"/> at the admin endpoint, for applications outside .NET.</summary>
internal sealed class RemoveUserCommand(HyperTokenPeer peer) : IAdminCommand
{
    public string Name => "remove-user";

    public string Does => "disconnects a user at all relays";

    public async Task<object> RunAsync(IQueryCollection parameters, CancellationToken stop)
    {
        if (parameters["user"] is not [{ Length: > 0 and <= RoomMember.MaxUserLength } user]
            || !int.TryParse(parameters["seconds"], NumberStyles.None, CultureInfo.InvariantCulture, out var seconds))
            throw new InspectionException($"name the user, and how long to refuse it: /admin/{Name}?user=ann&seconds=3600");

        var warning = await RoomExtensions.RemoveAsync(peer, user, TimeSpan.FromSeconds(seconds)).ConfigureAwait(false);
        return warning is null ? new { user, seconds } : new { user, seconds, warning };
    }
}
