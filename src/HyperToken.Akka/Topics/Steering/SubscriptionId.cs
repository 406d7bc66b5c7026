using HyperToken.Messaging.Payloads;

namespace HyperToken.Topics;

/// <summary>Identifies a named subscription or a group for an <see cref="ISubscriptionAdmin"/>.</summary>
public sealed record SubscriptionId
{
    private SubscriptionId(string topic, string name)
    {
        ArgumentNullException.ThrowIfNull(topic);
        ArgumentException.ThrowIfNullOrEmpty(name);
        Topic = topic;
        Name = name;
        IsPattern = TopicOrPattern.HasWildcard(topic);
    }

    /// <summary>The topic or the pattern; empty for a peer's broadcasts.</summary>
    public string Topic { get; }

    /// <summary>The name of the subscription or the group.</summary>
    public string Name { get; }

    /// <summary>Whether it is a group.</summary>
    public bool IsGroup { get; private init; }

    /// <summary>
    /// Whether the topic is a pattern; by default, whether it has a wildcard. Set it to false for a subscription made with
    /// <c>SubscribeNamed</c> or <c>SubscribeGroup</c>, which treat wildcards as ordinary characters.
    /// </summary>
    public bool IsPattern { get; init; }

    /// <summary>The name of the node that a named subscription belongs to. Null means this node, or a group.</summary>
    public string? Node { get; init; }

    /// <summary>Identifies a group.</summary>
    public static SubscriptionId Group(string topic, string group) => new(topic, group) { IsGroup = true };

    /// <summary>Identifies a named subscription of this node. Set <see cref="Node"/> for a subscription of another node.</summary>
    public static SubscriptionId Named(string topic, string name) => new(topic, name);
}
