using HyperToken.Overlay.Identity;

namespace HyperToken.Messaging.Topics;

/// <summary>A snapshot of a <see cref="Listener"/>.</summary>
internal sealed record ListenerInfo(PeerId Peer, string Node, Registration Registration, int Count)
{
    /// <summary>Omits the protocol's internal registrations, and counts the members of a group on one node together.</summary>
    public static ListenerInfo[] Summarize(IEnumerable<Listener> listeners) => Sort(
        listeners
            .Where(each => each.Registration.Kind is not (RegistrationKind.Dispatcher or RegistrationKind.File or RegistrationKind.Durable))
            .GroupBy(
                each => new ListenerInfo(each.Node.Id, each.Node.Name, each.Registration with { MemberNumber = 0 }, Count: 0),
                (same, all) => same with { Count = all.Sum(each => each.ActorCount) }));

    public static ListenerInfo[] Sort(IEnumerable<ListenerInfo> listeners) =>
        [.. listeners.OrderBy(each => each.Registration.Name, StringComparer.Ordinal).ThenBy(each => each.Node, StringComparer.Ordinal)];
}

/// <summary>The listeners of all nodes, as far as this node knows them.</summary>
/// <param name="Listeners">The listeners.</param>
/// <param name="SilentNodes">The nodes that have not answered. Their listeners are missing, or are those that they reported last.</param>
internal sealed record ListenerList(ListenerInfo[] Listeners, IReadOnlyList<string> SilentNodes);
