using System.Collections.Concurrent;
using HyperToken.Messaging.Status;

namespace HyperToken.TopicHosts;

/// <summary>Counts the messages that this node has published to each topic, for its status. Any thread may use it.</summary>
internal sealed class PublishCounts
{
    private readonly ConcurrentDictionary<string, Counter> _byTopic = new();

    /// <summary>The topics that do not fit into a status. A status lists them under an empty name.</summary>
    private readonly Counter _others = new();

    /// <summary>The number of entries, because the dictionary's own count would take all its locks.</summary>
    private int _topics;

    public void Add(string topic) => Interlocked.Increment(ref CounterOf(topic).Messages);

    public KeyValuePair<string, long>[] List() =>
    [
        .. _byTopic.Append(KeyValuePair.Create("", _others))
            .Select(topic => KeyValuePair.Create(topic.Key, Interlocked.Read(ref topic.Value.Messages)))
            .Where(topic => topic.Value > 0),
    ];

    private Counter CounterOf(string topic)
    {
        if (_byTopic.TryGetValue(topic, out var known))
            return known;
        if (Volatile.Read(ref _topics) >= NodeStatus.MaxPublishedTopics - 1 || topic.Length > NodeStatus.MaxNameLength)
            return _others;
        if (_byTopic.TryAdd(topic, new Counter()))
            Interlocked.Increment(ref _topics);

        return _byTopic[topic];
    }

    private sealed class Counter
    {
        public long Messages;
    }
}
