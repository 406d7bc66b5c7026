using System.Collections.Concurrent;
using HyperToken.Messaging.Topics;

namespace HyperToken.TopicHosts;

/// <summary>
/// The topics that have ever had a plain subscriber on this node. This node's own objects for other topics skip local delivery.
/// Once a pattern or too many topics have been added, the set includes every topic. Any thread may use it.
/// </summary>
internal sealed class SubscribedTopics
{
    private const int MaxTopics = 1024;

    private readonly ConcurrentDictionary<string, bool> _topics = new();
    private volatile bool _mayBeAny;

    public void Add(Registration registration)
    {
        if (registration.Kind == RegistrationKind.Pattern || _mayBeAny || _topics.Count >= MaxTopics)
            _mayBeAny = true;
        else
            _topics.TryAdd(registration.Name, true);
    }

    public bool MayInclude(string topic) => _mayBeAny || _topics.ContainsKey(topic);
}
