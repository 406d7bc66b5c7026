using HyperToken.Messaging.Status;

namespace HyperToken.Messaging.Log;

/// <summary>Measures the backlog and the missing copies of durable topics, for operators.</summary>
internal sealed class DurableFigures(LogContext context, DurableMembers members, DurableStorage storage)
{
    /// <summary>Adds the figures of this node's copy to a report.</summary>
    public DurableTopicReport Complete(DurableTopic topic, DurableTopicReport report)
    {
        var unconfirmed = 0L;
        var missing = 0L;
        var oldest = context.Now;
        var vacancies = Math.Max(0, Math.Min(topic.Declaration.Replicas, members.Count) - 1 - topic.OtherReplicas.Length);
        foreach (var stream in topic.IsReplica ? topic.Streams : [])
        {
            if (stream.Unclaimed.IsEmpty && stream.Confirmed.Contains(1, Math.Max(stream.Last, stream.Held.Last)))
                continue;

            var backlog = members.AvailableOf(stream).Except(stream.Confirmed).Except(stream.Released).Union(stream.Unclaimed);
            var due = backlog.Between(1, stream.LastAtTicks.Three);
            unconfirmed += backlog.Count;
            missing += (vacancies * due.Count)
                + topic.OtherReplicas.Select(member => member.HeldOf(stream)).Append(stream.Held).Sum(held => due.Except(held).Count);
            if (backlog.IsEmpty)
                continue;
            if (stream.OldestUnconfirmed.Number != backlog.First && storage.Read(stream, backlog.First, bytes: 1) is [var entry])
                stream.OldestUnconfirmed = new TimestampedSequence(backlog.First, entry.At);
            oldest = Instant.Min(oldest, stream.OldestUnconfirmed.Number == backlog.First ? stream.OldestUnconfirmed.At : stream.LastAt);
        }

        return report with
        {
            Bytes = topic.Bytes,
            Unconfirmed = unconfirmed,
            OldestUnconfirmed = context.Now - oldest,
            MissingCopies = missing,
            FullBecause = topic.FullBecause,
        };
    }
}
