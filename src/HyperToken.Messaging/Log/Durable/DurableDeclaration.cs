using HyperToken.Messaging.Payloads;

namespace HyperToken.Messaging.Log;

/// <summary>One entry of <c>hypertoken.topics.durable</c>.</summary>
/// <param name="Name">A topic or a pattern. All topics of a pattern share their replicas and their budget.</param>
internal sealed record DurableDeclaration(string Name)
{
    private readonly int? _minCopies;

    /// <summary>The number of nodes that keep each message.</summary>
    public int Replicas { get; init; } = 3;

    /// <summary>The number of nodes that have a message when its publish call completes.</summary>
    public int Copies { get; init; } = 2;

    /// <summary>
    /// The number of copies that a publish call needs even if the cluster has fewer members. Only the publisher's own declaration counts.
    /// </summary>
    public int MinCopies { get => _minCopies ?? Math.Min(2, Copies); init => _minCopies = value; }

    /// <summary>Whether a message may be accepted although no file has it. Only the publisher's own declaration counts.</summary>
    public bool IsInMemory { get; init; }

    /// <summary>How long confirmed messages stay, or null for the retention of broadcasts.</summary>
    public TimeSpan? KeepFor { get; init; }

    /// <summary>The budget on each replica, or null for as much as broadcasts have.</summary>
    public long? KeepBytes { get; init; }

    /// <summary>The types whose messages need no handler, as <see cref="ObjectTypeName"/> names them.</summary>
    public IReadOnlyList<string> IgnoredTypes { get; init; } = [];

    /// <summary>A single process cannot make a second copy, so it takes one unless the user has asked for more.</summary>
    public DurableDeclaration ForSingleProcess() => this with { MinCopies = _minCopies ?? 1 };

    /// <summary>Whether a subscription to a <see cref="TopicOrPattern"/> is sure to read all of these topics.</summary>
    public bool IsWhollyReadBy(string topicOrPattern) =>
        TopicOrPattern.HasWildcard(Name) ? TopicOrPattern.PatternOf(topicOrPattern) == Name : IsReadBy(topicOrPattern);

    public bool Covers(string topic) => TopicPattern.Matches(Name, topic);

    /// <summary>Whether a subscription to a <see cref="TopicOrPattern"/> reads any of these topics.</summary>
    public bool IsReadBy(string topicOrPattern) => IsReadBy(Name, topicOrPattern);

    /// <inheritdoc cref="IsReadBy(string)"/>
    public static bool IsReadBy(string name, string topicOrPattern) => TopicOrPattern.PatternOf(topicOrPattern) is { } pattern
        ? TopicPattern.Overlap(name, pattern)
        : topicOrPattern.Length > 0 && TopicPattern.Matches(name, topicOrPattern);
}
