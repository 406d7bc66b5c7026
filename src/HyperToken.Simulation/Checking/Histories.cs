using HyperToken.Overlay;

namespace HyperToken.Simulation.Checking;

/// <summary>The externally observable history of one process of a node.</summary>
/// <param name="name">The name of the process in reports of violations.</param>
/// <param name="node">The name of its node, which stays the same across restarts.</param>
/// <param name="startedAt">The time of its start.</param>
/// <param name="file">Its log file, or null.</param>
internal sealed class ProcessHistory(string name, string node, Instant startedAt, FileHistory? file)
{
    public string Node => node;

    /// <summary>The name under which it saves its cursors.</summary>
    public string CursorNode { get; init; } = "";

    public Instant StartedAt => startedAt;

    public FileHistory? File => file;

    /// <summary>Whether the process has opened its first link.</summary>
    public bool HasHadLink { get; set; }

    /// <summary>The time at which the process began a graceful shutdown, or never.</summary>
    public Instant StoppingAt { get; set; } = Instant.Never;

    public Instant EndedAt { get; set; } = Instant.Never;

    /// <summary>Whether the graceful shutdown completed.</summary>
    public bool HasStoppedGracefully { get; set; }

    /// <summary>Whether it has logged an error about the last copies of durable messages when it ended.</summary>
    public bool HasReportedLoss { get; set; }

    /// <summary>The outages: periods in which the process was paused, cut off, downed or not yet in its cluster.</summary>
    public List<(Instant From, Instant To)> Outages { get; } = [];

    /// <summary>Whether the process is still running, or has left an intact file.</summary>
    public bool IsRunningOrHasFile => EndedAt == Instant.Never || file is { IsIntact: true };

    public bool HasOutage(Instant from, Instant to) => Outages.Exists(outage => outage.From <= to && from <= outage.To);

    /// <summary>Whether the process ran throughout a period without an outage, and was not shutting down.</summary>
    public bool IsHealthy(Instant from, Instant to) => startedAt <= from && to <= Instant.Min(StoppingAt, EndedAt) && !HasOutage(from, to);

    public override string ToString() => name;
}

/// <summary>A log file. If an older copy is restored, the file counts as lost, and the copy as another one.</summary>
internal sealed class FileHistory
{
    public Instant LostAt { get; set; } = Instant.Never;

    /// <summary>The time at which its disk last hung, or had no room.</summary>
    public Instant UnwritableUntil { get; set; }

    public bool IsIntact => LostAt == Instant.Never;

    /// <summary>Its last process, if the operator has deleted the file on purpose.</summary>
    public ProcessHistory? DiscardedAfter { get; private set; }

    public void Discard(ProcessHistory last, Instant at)
    {
        DiscardedAfter = last;
        LostAt = at;
    }
}

/// <summary>A published message.</summary>
/// <param name="publisher">The process that published it.</param>
/// <param name="number">Its number among the messages of that process.</param>
/// <param name="topic">Its topic, or empty for a broadcast that was sent without the topics API.</param>
/// <param name="at">The time of the publish call.</param>
internal class MessageHistory(ProcessHistory publisher, ulong number, string topic, Instant at)
{
    public ProcessHistory Publisher => publisher;

    public ulong Number => number;

    public string Topic => topic;

    public Instant At => at;

    /// <summary>Whether the publish call has succeeded.</summary>
    public bool IsAccepted { get; set; }

    /// <summary>Whether the publish call has said that the message was not published.</summary>
    public bool IsRefused { get; set; }

    /// <summary>Null unless the message is in a durable topic, and the observer sees the nodes' stores.</summary>
    public CopyHistory? Copies { get; set; }

    /// <summary>The sequence number of its broadcast, or 0 if the observer does not know it.</summary>
    public ulong Sequence { get; set; }

    /// <summary>The other processes that are known to have received its broadcast, and when.</summary>
    public List<(ProcessHistory Process, Instant At)> Holders { get; } = [];

    public override string ToString() => FormattableString.Invariant($"message {number} of {publisher} from {at.Micros / 1e6:0.000} s");
}

/// <summary>A gap as it was reported to a subscriber.</summary>
/// <param name="Publisher">The process whose messages are lost, or null if the gap names none.</param>
/// <param name="Count">The number of lost messages, or null if it is unknown.</param>
internal sealed record ReportedGap(ProcessHistory? Publisher, long? Count)
{
    /// <summary>The <see cref="MessageHistory.Sequence"/> of the first lost message, or 0 if the observer does not know it.</summary>
    public ulong FirstSequence { get; init; }

    /// <summary>The messages within the gap's sequence numbers that it does not count, because they have other topics.</summary>
    public long Foreign { get; init; }

    /// <summary>Whether the numbers are those of a durable topic or of broadcasts; null if that is unknown.</summary>
    public bool? IsDurable { get; init; }

    public bool Covers(MessageHistory message) =>
        Publisher == message.Publisher
        && (IsDurable is null || IsDurable == message.Copies is not null)
        && FirstSequence > 0
        && message.Sequence >= FirstSequence
        && message.Sequence - FirstSequence < (ulong)(Count + Foreign)!;
}

internal enum SubscriptionKind
{
    /// <summary>A subscription that ends with its process.</summary>
    Plain,
    Named,
    Group,
}
