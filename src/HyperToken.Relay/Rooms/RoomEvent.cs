using System.Text.Json;
using Akka.Actor;

namespace HyperToken.Relay.Rooms;

/// <summary>Another client in a room.</summary>
/// <param name="Id">Its id, which pages see too.</param>
/// <param name="User">Its user id, if its relay authorizes clients and it is not anonymous.</param>
/// <param name="Me">Its self-declared profile, which is not validated.</param>
public sealed record RoomPeer(string Id, string? User, JsonElement Me);

/// <summary>Something that has happened in a room.</summary>
/// <param name="Room">The room.</param>
public closed record RoomEvent(ServerRoom Room) : INoSerializationVerificationNeeded
{
    /// <summary>A client has broadcast a message, or sent one to this member.</summary>
    /// <param name="Room">The room.</param>
    /// <param name="From">The sender's id.</param>
    /// <param name="User">The sender's user, or null.</param>
    /// <param name="Type">The kind of message.</param>
    /// <param name="Payload">The content, which is not validated.</param>
    /// <param name="IsBroadcast">
    /// Whether the message was for the whole room. A member that may not publish can still send direct messages.
    /// </param>
    public sealed record Message(ServerRoom Room, string From, string? User, string Type, JsonElement Payload, bool IsBroadcast)
        : RoomEvent(Room);

    /// <summary>A client has joined the room. This event is also raised for clients that were there before this member.</summary>
    /// <param name="Room">The room.</param>
    /// <param name="Peer">The client.</param>
    public sealed record Joined(ServerRoom Room, RoomPeer Peer) : RoomEvent(Room);

    /// <summary>A client has changed its profile (<c>me</c>).</summary>
    /// <param name="Room">The room.</param>
    /// <param name="Peer">The client as it is now.</param>
    public sealed record Changed(ServerRoom Room, RoomPeer Peer) : RoomEvent(Room);

    /// <summary>A client has left the room.</summary>
    /// <param name="Room">The room.</param>
    /// <param name="Peer">The client.</param>
    public sealed record Left(ServerRoom Room, RoomPeer Peer) : RoomEvent(Room);

    /// <summary>A key of the state has changed, by this member or another.</summary>
    /// <param name="Room">The room.</param>
    /// <param name="Key">The key.</param>
    /// <param name="Value">Its value, or null if it was deleted.</param>
    /// <param name="From">The writer's id, or null if the value comes from a snapshot or undoes a refused write.</param>
    /// <param name="User">The writer's user, or null.</param>
    public sealed record StateChanged(ServerRoom Room, string Key, JsonElement? Value, string? From, string? User) : RoomEvent(Room);

    /// <summary>
    /// Broadcasts are lost for good, for example because the handler fell further behind than the relay's history reaches.
    /// </summary>
    /// <param name="Room">The room.</param>
    /// <param name="From">The sender's id.</param>
    /// <param name="Count">The minimum number of lost broadcasts.</param>
    public sealed record Missed(ServerRoom Room, string From, long Count) : RoomEvent(Room);

    /// <summary>The relay has refused a message or a write. A refused write is undone.</summary>
    /// <param name="Room">The room.</param>
    /// <param name="Reason">The reason in one line.</param>
    public sealed record Failed(ServerRoom Room, string Reason) : RoomEvent(Room);
}
