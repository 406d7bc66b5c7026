using HyperToken.Rooms.Wire;

namespace HyperToken.Rooms.Relaying;

/// <summary>
/// Assigns sequence numbers to the posts of this relay's room members. These form the relay's <i>stream</i>, and a member that reconnects
/// resumes from its position there.
/// </summary>
internal sealed class RelaySequencer(Func<ulong> secrets)
{
    private ulong _position;

    public ulong Id { get; } = secrets();

    public Place Next() => new() { Stream = Id, Position = ++_position };
}
