using System.Text.Json;

namespace HyperToken.Relay.Rooms;

/// <summary>A page's <c>request</c> to server code, for one of the <see cref="RoomOptions.Answers"/>.</summary>
/// <param name="Room">The room.</param>
/// <param name="From">The page's id.</param>
/// <param name="User">The page's user, or null.</param>
/// <param name="Payload">The content, which is not validated. A member that may not publish can still ask.</param>
public sealed record PageRequest(ServerRoom Room, string From, string? User, JsonElement Payload);
