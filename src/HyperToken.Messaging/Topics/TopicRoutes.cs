using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;

namespace HyperToken.Messaging.Topics;

/// <summary>Chooses the way by which an object leaves this node. Any thread may ask.</summary>
internal sealed class TopicRoutes(NodeSetup setup)
{
    private volatile bool _hasTooManyNodes;

    /// <summary>The network is too large to track who subscribes, so all topics are broadcast from now on.</summary>
    public void OnTooManyNodes() => _hasTooManyNodes = true;

    /// <summary>Returns the route of an object that is published to a topic.</summary>
    public PublishRoute Of(string topic) => new(FindDurable(topic), IsSelective(topic) && !_hasTooManyNodes);

    /// <summary>Returns the route of an object that is meant only for the nodes with receivers, whatever the settings say.</summary>
    public PublishRoute Of(TopicRoute receivers, string name, RouteScope? scope) =>
        receivers is TopicRoute.Topic or TopicRoute.TopicIfSubscribed && scope is null
            ? new(FindDurable(name), IsSelective: !_hasTooManyNodes)
            : new(Durable: null, IsSelective: true);

    private DurableDeclaration? FindDurable(string topic) => FindIn(setup.Log.DurableTopics, topic) ?? FindIn(setup.Announced.All, topic);

    private static DurableDeclaration? FindIn(IReadOnlyList<DurableDeclaration> declarations, string topic)
    {
        for (var i = 0; i < declarations.Count; i++)
        {
            if (declarations[i].Covers(topic))
                return declarations[i];
        }

        return null;
    }

    private bool IsSelective(string topic)
    {
        for (var i = 0; i < setup.SelectiveTopics.Count; i++)
        {
            if (TopicPattern.Matches(setup.SelectiveTopics[i], topic))
                return true;
        }

        return false;
    }
}

/// <summary>The way by which one object leaves its node.</summary>
/// <param name="Durable">The declaration that makes its topic durable, or null.</param>
/// <param name="IsSelective">Whether plain subscribers get it through sessions, and not by a broadcast.</param>
internal readonly record struct PublishRoute(DurableDeclaration? Durable, bool IsSelective)
{
    /// <summary>The part whose queue takes the object.</summary>
    public FirstStop FirstStop => Durable is not null ? FirstStop.Log : IsSelective ? FirstStop.Topics : FirstStop.Peer;

    /// <summary>The route after <see cref="DurableOutcome.NotDurableYet"/>.</summary>
    public PublishRoute Fallback => this with { Durable = null };
}

internal enum FirstStop
{
    /// <summary>The peer broadcasts the object.</summary>
    Peer,

    /// <summary>The topics send it to the nodes with subscribers.</summary>
    Topics,

    /// <summary>The log copies it to the replicas of its topic.</summary>
    Log,
}
