using HyperToken.Messaging.Payloads;

namespace HyperToken.Messaging.Topics;

/// <summary>An object of this node that goes only to the nodes with subscribers.</summary>
/// <param name="Route">Chooses its receivers.</param>
/// <param name="Name">The topic, or the name of the actors.</param>
/// <param name="Payload">The object for other nodes.</param>
/// <param name="Object">The object for this node's subscribers, or null if they have it already.</param>
/// <param name="IsBroadcastAnyway">Whether the caller needs a broadcast even if no log listens.</param>
internal readonly record struct RoutedObject(
    TopicRoute Route, string Name, ReadOnlyMemory<byte> Payload, OwnObject? Object, bool IsBroadcastAnyway)
{
    /// <summary>Restricts the object to its local or its remote receivers. Null means all receivers.</summary>
    public RouteScope? Scope { get; init; }
}

/// <summary>
/// Selects either the local or the remote receivers. An object that cannot be sent yet is routed twice: first locally, then remotely.
/// </summary>
internal sealed record RouteScope(bool IsThisNode)
{
    /// <summary>
    /// The registrations for which one receiver already has the object, so that no second receiver gets it. The local and the remote scope
    /// share this set.
    /// </summary>
    public HashSet<Registration> Served { get; } = [];

    /// <summary>Why the object can never leave this node; null if it can.</summary>
    public string? LocalOnlyReason { get; init; }
}
