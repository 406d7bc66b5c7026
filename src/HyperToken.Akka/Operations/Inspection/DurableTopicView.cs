using HyperToken.Messaging.Status;

namespace HyperToken.Operations;

/// <summary>Shows a durable topic, merged from several nodes' reports. <see cref="DurableTopicReport"/> explains the fields.</summary>
/// <remarks>Each figure is the worst that a replica reports, or null if no replica has answered.</remarks>
internal sealed record DurableTopicView(string Topic)
{
    private const int MaxTopics = 256, MaxNamesInNote = 5;

    /// <summary>One of <c>durable</c>, <c>alone</c>, <c>full</c>, <c>broadcast</c> and <c>starting</c>.</summary>
    public string State { get; init; } = "";

    public IReadOnlyList<string> Replicas { get; init; } = [];

    public long? Bytes { get; init; }

    public long? KeepBytes { get; init; }

    public long? Unconfirmed { get; init; }

    public double? OldestUnconfirmedMs { get; init; }

    public long? MissingCopies { get; init; }

    public IReadOnlyList<string> NotDeclaredBy { get; init; } = [];

    public IReadOnlyList<string> ConflictsWith { get; init; } = [];

    /// <summary>The nodes whose copy is full.</summary>
    public IReadOnlyList<string> FullOn { get; init; } = [];

    public string? FullBecause { get; init; }

    /// <summary>The nodes that refuse all messages, because too few members are there.</summary>
    public IReadOnlyList<string> RefusedOn { get; init; } = [];

    public string? RefusedBecause { get; init; }

    /// <summary>Merges the reports of nodes, of which the first is the one that was asked. Returns null if there are no topics.</summary>
    public static DurableTopicView[]? Merge(IEnumerable<(string Name, IReadOnlyList<DurableTopicReport> Reports)> nodes)
    {
        var topics = nodes.SelectMany(node => node.Reports, (node, report) => (Node: node.Name, Report: report))
            .GroupBy(each => each.Report.Name).Take(MaxTopics).OrderBy(topic => topic.Key, StringComparer.Ordinal)
            .Select(topic => Of([.. topic.OrderByDescending(each => each.Report.IsReplica)])).ToArray();
        return topics.Length == 0 ? null : topics;
    }

    /// <summary>Returns a sentence for each thing that an operator should know, with its remedy.</summary>
    public IEnumerable<string> Notes()
    {
        if (FullBecause is not null)
        {
            yield return $"It is full on {Join(FullOn)}, because {FullBecause}. Publishers may be refused. "
                + "Work off the backlog, delete subscriptions that are no longer used, or raise its keep-bytes.";
        }

        if (NotDeclaredBy.Count > 0)
        {
            yield return $"It is missing from hypertoken.topics.durable on {Join(NotDeclaredBy)}. " + (State == "broadcast"
                ? "Until all members have it, it is broadcast, and is not durable."
                : "It stops being durable when no member has it any more.");
        }

        if (ConflictsWith.Count > 0)
        {
            yield return $"It has other options or an overlapping pattern on {Join(ConflictsWith)}. "
                + "Give all members the same hypertoken.topics.durable.";
        }

        if (RefusedBecause is not null)
            yield return $"It refuses all messages on {Join(RefusedOn)}, because {RefusedBecause}. Start further members, or restore them.";
        else if (State == "alone")
            yield return "The cluster has only one member, which accepts messages with a single copy.";
    }

    private static DurableTopicView Of((string Node, DurableTopicReport Report)[] nodes)
    {
        var all = Array.ConvertAll(nodes, each => each.Report);
        var replicas = Array.FindAll(all, each => each.IsReplica);
        var full = Array.FindAll(nodes, each => each.Report.FullBecause.Length > 0);
        var refusing = Array.FindAll(nodes, each => each.Report.RefusesBecause.Length > 0);
        var fullest = replicas.MaxBy(each => (double)each.Bytes / each.KeepBytes);
        string[] lacking = [.. all.SelectMany(each => each.NotDeclaredBy).Distinct().Order(StringComparer.Ordinal)];
        return new DurableTopicView(all[0].Name)
        {
            State = !all.Any(each => each.IsActive) ? (lacking.Length > 0 ? "broadcast" : "starting")
                : full.Length > 0 ? "full"
                : all[0].IsAlone ? "alone"
                : "durable",
            Replicas = all[0].Replicas,
            Bytes = fullest?.Bytes,
            KeepBytes = fullest?.KeepBytes,
            Unconfirmed = replicas.Max(long? (each) => each.Unconfirmed),
            OldestUnconfirmedMs = replicas.Max(double? (each) => Math.Round(each.OldestUnconfirmed.TotalMilliseconds)),
            MissingCopies = replicas.Max(long? (each) => each.MissingCopies),
            NotDeclaredBy = lacking,

            // Each side of a conflict names the other, so the shortest list names the minority.
            ConflictsWith = all.Select(each => each.ConflictsWith).Where(names => names.Count > 0).MinBy(names => names.Count) ?? [],
            FullOn = [.. full.Select(each => each.Node).Order(StringComparer.Ordinal)],
            FullBecause = full.FirstOrDefault().Report?.FullBecause,
            RefusedOn = [.. refusing.Select(each => each.Node).Order(StringComparer.Ordinal)],
            RefusedBecause = refusing.FirstOrDefault().Report?.RefusesBecause,
        };
    }

    private static string Join(IReadOnlyList<string> names) =>
        string.Join(", ", names.Take(MaxNamesInNote)) + (names.Count > MaxNamesInNote ? " and others" : "");
}
