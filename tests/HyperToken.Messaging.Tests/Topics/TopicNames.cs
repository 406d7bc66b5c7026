using HyperToken.Messaging.Topics;

namespace HyperToken.Messaging.Tests.Topics;

/// <summary>The topics that a test says were published to.</summary>
internal sealed class TopicNames : IPublishedTopics
{
    private readonly List<string> _names = [];

    public bool IsEmpty => _names.Count == 0;

    public IEnumerable<string> Names => _names;

    public void Add(string[] topics) => _names.AddRange(topics);

    public string[] TakeAll()
    {
        string[] names = [.. _names];
        _names.Clear();
        return names;
    }
}
