using HyperToken.Messaging.Topics;
using HyperToken.Overlay.Identity;

namespace HyperToken.Topics;

/// <summary>Actors of one node that subscribe to a topic in the same way.</summary>
/// <param name="Node">
/// The node's name: <c>hypertoken.log.node-name</c>, its address in the cluster, or the beginning of its peer's id.
/// </param>
/// <param name="Peer">The node's peer.</param>
/// <param name="Count">The number of actors.</param>
public sealed record TopicSubscribers(string Node, PeerId Peer, int Count)
{
    /// <summary>Their pattern, if they subscribe through one.</summary>
    public string? Pattern { get; init; }

    /// <summary>Their group, if they are members of one.</summary>
    public string? Group { get; init; }

    /// <summary>The subscription's name, if it has one.</summary>
    public string? Name { get; init; }

    internal static TopicSubscribers Of(ListenerInfo listener) => new(listener.Node, listener.Peer, listener.Count)
    {
        Pattern = listener.Registration is { Kind: RegistrationKind.Pattern } pattern ? pattern.Name : null,
        Group = listener.Registration is { Kind: RegistrationKind.Member or RegistrationKind.Queue } group ? group.Label : null,
        Name = listener.Registration is { Kind: RegistrationKind.Named } named ? named.Label : null,
    };
}
