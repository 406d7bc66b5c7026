using HyperToken.Overlay;

namespace HyperToken.Simulation.Checking;

/// <summary>One process of a node, as an observer outside it sees it.</summary>
/// <param name="name">Names it in findings.</param>
/// <param name="node">Its node, which outlasts it.</param>
/// <param name="startedAt">The time of its start.</param>
/// <param name="file">Its log file, or null.</param>
internal sealed class ProcessHistory(string name, string node, Instant startedAt, FileHistory? file)
{
    public string Node => node;

    public Instant StartedAt => startedAt;

    public FileHistory? File => file;

    /// <summary>The time at which it began to stop in order, or never.</summary>
    public Instant StoppingAt { get; set; } = Instant.Never;

    public Instant EndedAt { get; set; } = Instant.Never;

    /// <summary>Whether its orderly stop ran to the end.</summary>
    public bool HasStoppedInOrder { get; set; }

    /// <summary>The times in which it was paused, cut off, downed or not yet in its cluster.</summary>
    public List<(Instant From, Instant To)> Troubles { get; } = [];

    /// <summary>Whether it still runs, or has left a file that is intact.</summary>
    public bool IsLeftAtEnd => EndedAt == Instant.Never || file is { IsIntact: true };

    public bool IsTroubled(Instant from, Instant to) => Troubles.Exists(trouble => trouble.From <= to && from <= trouble.To);

    /// <summary>Whether it ran from one time to another without any trouble, and was not stopping.</summary>
    public bool IsCalm(Instant from, Instant to) => startedAt <= from && to <= Instant.Min(StoppingAt, EndedAt) && !IsTroubled(from, to);

    public override string ToString() => name;
}

/// <summary>A log file. If an older copy is restored, the file counts as lost, and the copy as another one.</summary>
internal sealed class FileHistory
{
    public Instant LostAt { get; set; } = Instant.Never;

    public bool IsIntact => LostAt == Instant.Never;
}

/// <summary>A published message.</summary>
/// <param name="publisher">The process that published it.</param>
/// <param name="number">Counts the messages of that process.</param>
/// <param name="topic">Its topic, or empty for a broadcast of the peer.</param>
/// <param name="at">The time of the call.</param>
internal class MessageHistory(ProcessHistory publisher, ulong number, string topic, Instant at)
{
    public ProcessHistory Publisher => publisher;

    public ulong Number => number;

    public string Topic => topic;

    public Instant At => at;

    /// <summary>Whether the call has succeeded.</summary>
    public bool IsAccepted { get; set; }

    /// <summary>Its number among its publisher's broadcasts, or 0 if the observer does not know one.</summary>
    public ulong Sequence { get; set; }

    /// <summary>The other processes that are known to have received its broadcast, and when.</summary>
    public List<(ProcessHistory Process, Instant At)> Holders { get; } = [];

    public override string ToString() => FormattableString.Invariant($"message {number} of {publisher} from {at.Micros / 1e6:0.000} s");
}

/// <summary>A gap as a subscriber was told it.</summary>
/// <param name="Publisher">The process whose messages are lost, or null if the gap names none.</param>
/// <param name="Count">Their number, or null if it is unknown.</param>
internal sealed record GapHistory(ProcessHistory? Publisher, long? Count)
{
    /// <summary>The <see cref="MessageHistory.Sequence"/> of the first of them, or 0 if the observer does not know it.</summary>
    public ulong First { get; init; }

    public bool Names(MessageHistory message) =>
        Publisher == message.Publisher && First > 0 && message.Sequence >= First && message.Sequence - First < (ulong)Count!;
}

internal enum SubscriptionKind
{
    /// <summary>It ends with its process.</summary>
    Plain,
    Named,
    Group,
}
