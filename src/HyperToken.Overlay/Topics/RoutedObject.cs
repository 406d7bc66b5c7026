using HyperToken.Overlay.Wiring;

namespace HyperToken.Overlay.Topics;

/// <summary>An object of this node that goes only to the nodes that listen.</summary>
/// <param name="Route">Chooses its receivers.</param>
/// <param name="Name">The topic, or the name of the actors.</param>
/// <param name="Payload">The object for other nodes.</param>
/// <param name="Object">The object for this node's subscribers, or none if they have it already.</param>
/// <param name="IsBroadcastAnyway">Whether the caller needs a broadcast even if no log listens.</param>
internal readonly record struct RoutedObject(
    TopicRoute Route, string Name, ReadOnlyMemory<byte> Payload, HostRef Object, bool IsBroadcastAnyway)
{
    /// <summary>Limits it to some of its receivers; null if it is for all.</summary>
    public RoutePart? Part { get; init; }
}

/// <summary>
/// The receivers on this node, or those on the others. An object that cannot leave yet goes to both, one after the other.
/// </summary>
internal sealed record RoutePart(bool IsThisNode)
{
    /// <summary>The names and queues of which one receiver has the object, so that no second one gets it. Both parts share it.</summary>
    public HashSet<Registration> Served { get; } = [];

    /// <summary>Why the object can never leave this node; null if it can.</summary>
    public string? Obstacle { get; init; }
}
