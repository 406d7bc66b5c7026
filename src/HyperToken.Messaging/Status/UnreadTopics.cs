using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Status;

/// <summary>The topics that a node has published to lately, and for which it knows no subscriber.</summary>
/// <param name="Topics">Some of them, those with a similar topic first.</param>
/// <param name="KnowsAllSubscribers">Whether all other nodes have told it their subscribers.</param>
internal sealed record UnreadTopics(IReadOnlyList<UnreadTopic> Topics, bool KnowsAllSubscribers)
{
    public const int MaxTopics = 32;

    /// <summary>Longer names are left out, because a name that is cut would match no subscriber.</summary>
    public const int MaxNameLength = 128;

    public static readonly UnreadTopics None = new([], KnowsAllSubscribers: false);

    public static UnreadTopics? Read(StatusUnread? wire)
    {
        if (wire is null)
            return null;

        var topics = wire.Topics.Take(MaxTopics).Where(each => each.Name.Length <= MaxNameLength).DistinctBy(each => each.Name)
            .Select(each => new UnreadTopic(each.Name, each.Similar.Length > 0 ? Truncate(each.Similar) : null));
        return new UnreadTopics([.. topics], wire.KnowsAllSubscribers);
    }

    public StatusUnread ToWire() => new()
    {
        Topics = { Topics.Select(each => new StatusUnreadTopic { Name = each.Name, Similar = Truncate(each.Similar ?? "") }) },
        KnowsAllSubscribers = KnowsAllSubscribers,
    };

    private static string Truncate(string name) => name[..Math.Min(name.Length, MaxNameLength)];
}

/// <param name="Name">The topic.</param>
/// <param name="Similar">A topic or pattern that is read or declared, and was probably meant; or null.</param>
internal sealed record UnreadTopic(string Name, string? Similar);
