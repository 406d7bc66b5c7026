using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Status;

namespace HyperToken.Messaging.Topics;

/// <summary>A topic that is published to, and that no node is known to read.</summary>
/// <param name="Topic">Its name.</param>
/// <param name="Publishers">The names of the nodes that publish to it.</param>
/// <param name="Similar">The topic or pattern that was probably meant, or null.</param>
/// <param name="IsCertain">False if it may have a subscriber that no answer shows.</param>
internal sealed record TopicWithoutSubscriber(string Topic, IReadOnlyList<string> Publishers, string? Similar, bool IsCertain)
{
    private const int MaxTopics = 64;

    /// <summary>
    /// Merges the answers of nodes. An uncertain topic is left out unless it resembles another, because in a large network that would be
    /// nearly every topic.
    /// </summary>
    /// <param name="nodes">The nodes that have answered.</param>
    /// <param name="isWhole">Whether the request has reached the whole network, and no node is missing.</param>
    /// <param name="haveAllAnswered">Whether every peer that it has reached is among the nodes.</param>
    public static TopicWithoutSubscriber[] Merge(IReadOnlyList<NodeStatus> nodes, bool isWhole, bool haveAllAnswered)
    {
        var subscribed = nodes.SelectMany(node => node.Topics, (_, topic) => topic.Key).ToHashSet();
        var patterns = subscribed.Where(TopicOrPattern.HasWildcard).ToArray();
        var declared = nodes.SelectMany(node => node.DurableTopics, (_, topic) => topic.Name).Distinct().ToArray();
        var areAllListed = haveAllAnswered && nodes.All(ListsAllTopics);
        var topics =
            from node in nodes
            from unread in node.Unread?.Topics ?? []
            group (Node: node, unread.Similar) by unread.Name into reports
            let topic = reports.Key
            where !subscribed.Contains(topic) && !patterns.Any(pattern => TopicPattern.Matches(pattern, topic))
            select new TopicWithoutSubscriber(
                topic,
                [.. reports.Select(each => each.Node.Name).Order(StringComparer.Ordinal)],
                reports.Select(each => each.Similar).FirstOrDefault(similar => similar is not null),
                isWhole && (areAllListed || reports.Any(each => each.Node.Unread!.KnowsAllSubscribers)));
        return
        [
            .. topics.OrderByDescending(each => each.Similar is not null).ThenByDescending(each => each.IsCertain)
                .ThenBy(each => each.Topic, StringComparer.Ordinal)
                .Take(MaxTopics)
                .Select(each => each with { Similar = each.Similar ?? FindSimilar(each.Topic) })
                .Where(each => each.IsCertain || each.Similar is not null),
        ];

        string? FindSimilar(string topic) =>
            declared.Any(name => TopicPattern.Matches(name, topic)) ? null : SimilarTopics.Find(topic, declared.Concat(subscribed));
    }

    /// <summary>A name of the greatest length may be cut.</summary>
    private static bool ListsAllTopics(NodeStatus node) =>
        node.Topics.Count >= node.TopicCount && node.Topics.All(topic => topic.Key.Length < NodeStatus.MaxNameLength);
}
