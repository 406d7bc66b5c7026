using HyperToken.Messaging.Wire;

namespace HyperToken.Messaging.Status;

/// <summary>Writes and reads the durable topics in a <see cref="NodeStatus"/>.</summary>
internal static class DurableTopicStatus
{
    public const int MaxTopics = 128, MaxNames = 10;

    /// <summary>The most topics that a node lists without being their replica. All such nodes would say much the same.</summary>
    public const int MaxForeignTopics = 8;

    private const int MaxNameLength = 128, MaxCauseLength = 400;

    public static IEnumerable<StatusDurableTopic> Write(IReadOnlyList<DurableTopicReport> reports)
    {
        var foreign = reports.Where(each => !each.IsReplica)
            .OrderByDescending(each => (each.FullBecause.Length > 0, !each.IsActive, each.ConflictsWith.Count > 0));
        return reports.Where(each => each.IsReplica).Concat(foreign.Take(MaxForeignTopics)).Take(MaxTopics).Select(Write);
    }

    public static DurableTopicReport[] Read(IEnumerable<StatusDurableTopic> topics) => [.. topics.Take(MaxTopics).Select(Read)];

    private static StatusDurableTopic Write(DurableTopicReport report) => new()
    {
        Name = report.Name,
        IsActive = report.IsActive,
        NotDeclaredBy = { Truncate(report.NotDeclaredBy) },
        ConflictsWith = { Truncate(report.ConflictsWith) },
        Replicas = { Truncate(report.Replicas) },
        IsReplica = report.IsReplica,
        IsAlone = report.IsAlone,
        Bytes = (ulong)report.Bytes,
        KeepBytes = (ulong)report.KeepBytes,
        Unconfirmed = (ulong)report.Unconfirmed,
        OldestUnconfirmedMillis = (ulong)report.OldestUnconfirmed.TotalMilliseconds,
        MissingCopies = (ulong)report.MissingCopies,
        FullBecause = Truncate(report.FullBecause, MaxCauseLength),
        RefusesBecause = Truncate(report.RefusesBecause, MaxCauseLength),
    };

    private static DurableTopicReport Read(StatusDurableTopic wire) => new(Truncate(wire.Name, MaxNameLength))
    {
        IsActive = wire.IsActive,
        NotDeclaredBy = Truncate(wire.NotDeclaredBy),
        ConflictsWith = Truncate(wire.ConflictsWith),
        Replicas = Truncate(wire.Replicas),
        IsReplica = wire.IsReplica,
        IsAlone = wire.IsAlone,
        Bytes = long.CreateSaturating(wire.Bytes),
        KeepBytes = long.CreateSaturating(wire.KeepBytes),
        Unconfirmed = long.CreateSaturating(wire.Unconfirmed),
        OldestUnconfirmed = NodeStatus.ClampToTimeSpan(wire.OldestUnconfirmedMillis),
        MissingCopies = long.CreateSaturating(wire.MissingCopies),
        FullBecause = Truncate(wire.FullBecause, MaxCauseLength),
        RefusesBecause = Truncate(wire.RefusesBecause, MaxCauseLength),
    };

    private static string[] Truncate(IEnumerable<string> names) => [.. names.Take(MaxNames).Select(name => Truncate(name, MaxNameLength))];

    private static string Truncate(string text, int length) => text[..Math.Min(text.Length, length)];
}
