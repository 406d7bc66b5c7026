using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Assigns sequence numbers to the broadcasts and state writes of this relay's room members. Together these form the relay's <i>stream</i>.
/// Legacy relays detect gaps by the numbers, and members resume from them.
/// </summary>
internal sealed class RelaySequencer(Func<ulong> secrets)
{
    private ulong _position;

    public ulong Id { get; } = secrets();

    /// <summary>Whether the relay has ever had a member or state. Until then, other relays have nothing to copy from it.</summary>
    public bool IsInUse { get; set; }

    /// <summary>The last position assigned, or null if the stream is not in use.</summary>
    public Place? End => IsInUse ? new() { Stream = Id, Position = _position } : null;

    public Place Next() => new() { Stream = Id, Position = ++_position };
}
