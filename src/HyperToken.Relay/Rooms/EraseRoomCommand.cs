using System.Text.Json.Serialization;
using HyperToken.Inspection;
using HyperToken.Listeners.Admin;
using HyperToken.Rooms.Relaying;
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

        var erasure = await RoomExtensions.EraseAsync(peer, code).ConfigureAwait(false);
        if (erasure.Obstacle is { } obstacle)
            throw new InspectionException(obstacle);

        return new ErasureView(code, erasure.WasFound) { Note = NoteOn(erasure, isExact), Warning = erasure.Warning };
    }

    private static string? NoteOn(Erasure erasure, bool isExact)
    {
        var hint = isExact
            ? $"Check the name, and leave out --exact if pages give it as {Room}."
            : $"Check the name, and add --exact if pages give it as {ExactRoom}.";
        return erasure.WasFound switch
        {
            true => null,
            false => $"No relay had this room. {hint}",
            null => $"It is unknown whether any relay had this room, because some are silent. {hint}",
        };
    }
}

/// <summary>Shows an <see cref="Erasure"/>.</summary>
/// <param name="Erased">The room's code.</param>
/// <param name="Found">Whether any relay had the room, or null if that is unknown.</param>
internal sealed record ErasureView(string Erased, bool? Found)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Note { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Warning { get; init; }
}
