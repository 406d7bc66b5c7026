using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Topics;

namespace HyperToken.Topics;

/// <summary>Actors of one node that subscribe to a topic in the same way.</summary>
/// <param name="Node">The node's name: <c>hypertoken.log.node-name</c>, its address in the cluster, or the beginning of its peer's id.</param>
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
}

/// <summary>A <see cref="Listener"/> as it was at one moment.</summary>
internal sealed record ListenerInfo(PeerId Peer, string Node, Registration Registration, int Count)
{
    /// <summary>Leaves out what only the protocol needs, and counts the members of a group on one node together.</summary>
    public static IEnumerable<ListenerInfo> Summarize(IEnumerable<ListenerInfo> listeners) => listeners
        .Where(each => each.Registration.Kind is not (RegistrationKind.Dispatcher or RegistrationKind.File or RegistrationKind.OlderPeer))
        .GroupBy(each => each with { Registration = each.Registration with { Member = 0 }, Count = 0 }, (same, all) => same with { Count = all.Sum(each => each.Count) })
        .OrderBy(each => each.Registration.Name, StringComparer.Ordinal).ThenBy(each => each.Node, StringComparer.Ordinal);

    public TopicSubscribers ToSubscribers() => new(Node, Peer, Count)
    {
        Pattern = Registration.Kind == RegistrationKind.Pattern ? Registration.Name : null,
        Group = Registration.Kind is RegistrationKind.Member or RegistrationKind.Queue ? Registration.Label : null,
        Name = Registration.Kind == RegistrationKind.Named ? Registration.Label : null,
    };
}
