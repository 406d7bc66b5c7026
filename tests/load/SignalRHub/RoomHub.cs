using System.Text.Json;
using Microsoft.AspNetCore.SignalR;

namespace SignalRHub;

/// <summary>A room as a group. Receivers get the same fields as pages: the sender, the type and the payload.</summary>
internal sealed class RoomHub : Hub
{
    public Task Join(string room) => Groups.AddToGroupAsync(Context.ConnectionId, room);

    public Task Broadcast(string room, string type, JsonElement payload) =>
        Clients.OthersInGroup(room).SendAsync("message", Context.ConnectionId, type, payload);
}
