using HyperToken.Overlay.Wire.Messages;

namespace HyperToken.Overlay.Relaying;

/// <summary>Numbers the posts and writes of this relay's members. Relays see by it what they have missed, and members say it.</summary>
internal sealed class OwnStream(Func<ulong> secrets)
{
    private readonly ulong _id = secrets();
    private ulong _position;

    /// <summary>The last place that was given out.</summary>
    public Place End => new() { Stream = _id, Position = _position };

    public Place Next() => new() { Stream = _id, Position = ++_position };
}
