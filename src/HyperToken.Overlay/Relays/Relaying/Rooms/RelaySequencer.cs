using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>
/// Assigns sequence numbers to the broadcasts and state writes of this relay's room members. Together these form the relay's <i>stream</i>.
/// Other relays detect gaps by the numbers, and members resume from them.
/// </summary>
internal sealed class RelaySequencer(Func<ulong> secrets)
{
    private readonly ulong _id = secrets();
    private ulong _position;

    /// <summary>Whether the relay has ever had a member or state. Until then, other relays have nothing to copy from it.</summary>
    public bool IsInUse { get; set; }

    /// <summary>The last position assigned, or null if the stream is not in use.</summary>
    public Place? End => IsInUse ? new() { Stream = _id, Position = _position } : null;

    public Place Next() => new() { Stream = _id, Position = ++_position };
}
