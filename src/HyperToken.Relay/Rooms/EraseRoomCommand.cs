using HyperToken.Inspection;
using HyperToken.Overlay.Relaying;
using HyperToken.Relay.Admin;
using Microsoft.AspNetCore.Http;

namespace HyperToken.Relay.Rooms;

/// <summary>Offers <see cref="RoomExtensions.EraseRoomAsync(HyperTokenPeer, string, bool)"/> at the admin endpoint.</summary>
internal sealed class EraseRoomCommand(HyperTokenPeer peer) : IAdminCommand
{
    public const string CommandName = "erase-room", Room = "room", ExactRoom = "exactRoom";

    public string Name => CommandName;

    public string Does => "erases a room at all relays";

    public async Task<object> RunAsync(IQueryCollection parameters, CancellationToken stop)
    {
        var isExact = parameters.ContainsKey(ExactRoom);
        if (parameters[isExact ? ExactRoom : Room] is not [var room] || string.IsNullOrWhiteSpace(room)
            || (isExact ? RoomCode.OfExact(room) : RoomCode.Of(room)) is not { } code)
            throw new InspectionException($"name the room as pages do: /admin/{Name}?{Room}=GAME-2345, or ?{ExactRoom}=a long name");

        try
        {
            await peer.EraseRoomAsync(room, isExact).ConfigureAwait(false);
            return new { erased = code };
        }
        catch (InvalidOperationException unconfirmed) when (unconfirmed.GetType() == typeof(InvalidOperationException))
        {
            throw new InspectionException(unconfirmed.Message);
        }
    }
}
