using System.Collections.Concurrent;
using HyperToken.Messaging.Status;
using HyperToken.Messaging.Topics;

namespace HyperToken.TopicHosts;

/// <summary>
/// Passes the names of the topics that the application publishes to on to <see cref="UnreadTopicWatch"/>. A name that is waiting costs a
/// publisher one lookup. Any thread may use it.
/// </summary>
internal sealed class PublishedTopics : IPublishedTopics
{
    private readonly ConcurrentDictionary<string, bool> _names = new();

    /// <summary>The dictionary's own count takes all its locks.</summary>
    private int _count;

    public bool IsEmpty => Volatile.Read(ref _count) <= 0;

    public IEnumerable<string> Names => _names.Select(each => each.Key);

    /// <summary>Returns false if the topic is waiting already, or does not fit.</summary>
    public bool TryAdd(string topic)
    {
        if (topic.Length > UnreadTopics.MaxNameLength || Volatile.Read(ref _count) >= IPublishedTopics.MaxTopics)
            return false;
        if (_names.ContainsKey(topic) || !_names.TryAdd(topic, true))
            return false;

        Interlocked.Increment(ref _count);
        return true;
    }

    /// <summary>Only one thread may call it.</summary>
    public string[] TakeAll()
    {
        string[] names = [.. Names];
        foreach (var name in names)
            _names.TryRemove(name, out _);

        Interlocked.Add(ref _count, -names.Length);
        return names;
    }
}
