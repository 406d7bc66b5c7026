using HyperToken.Messaging.Log;
using HyperToken.Messaging.Payloads;

namespace HyperToken.Messaging.Topics;

/// <summary>The topics that are read or declared, as far as this node knows. An instance serves one turn, and caches its lists.</summary>
internal sealed class KnownTopics(Registry registry, IReadOnlyList<DurableDeclaration> declarations)
{
    /// <summary>Bounds the comparisons for one topic. The durable topics come first.</summary>
    private const int MaxCompared = 1024;

    /// <summary>The topics and patterns of groups and named subscriptions. One that is offline fetches its messages later.</summary>
    private HashSet<string> LogTopics => field ??=
    [
        .. registry.All.Select(each => each.Registration)
            .Where(each => each.Kind is RegistrationKind.Named or RegistrationKind.Member)
            .Select(each => each.Name),
        .. registry.OfflineLogTopics.Select(each => each.Key).Where(topic => topic != Registry.AllTopics),
    ];

    private string[] LogPatterns => field ??= [.. LogTopics.Select(TopicOrPattern.PatternOf).OfType<string>()];

    private string[] Declared => field ??=
    [
        .. declarations.Select(each => each.Name)
            .Union(registry.DurableRoles.Select(each => TopicOrPattern.ToDisplayName(each.Registration.Name))),
    ];

    private IEnumerable<string> Subscribed => registry.All.Select(each => each.Registration)
        .Where(each => each.Kind is RegistrationKind.Topic or RegistrationKind.Pattern)
        .Select(each => each.Name)
        .Concat(LogTopics.Select(TopicOrPattern.ToDisplayName));

    private string[] Compared => field ??= [.. Declared.Union(Subscribed).Take(MaxCompared)];

    public bool IsRead(string topic) => registry.SubscribersOf(topic).Any()
        || LogTopics.Contains(topic)
        || LogPatterns.Any(pattern => TopicPattern.Matches(pattern, topic));

    /// <summary>Returns the topic or pattern that was probably meant, or null. A topic that is declared is meant as it is.</summary>
    public string? FindSimilar(string topic) =>
        Declared.Any(name => TopicPattern.Matches(name, topic)) ? null : SimilarTopics.Find(topic, Compared);
}
