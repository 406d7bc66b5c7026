using HyperToken.Relay.Validation;

namespace HyperToken.Relay.Clients;

/// <summary>Counts what happened to the clients of a relay since it started. Any thread may read the counts.</summary>
internal sealed class ClientCounters
{
    private readonly long[] _closed = new long[Enum.GetValues<CloseReason>().Length];
    private readonly long[] _refused = new long[Enum.GetValues<RefusalReason>().Length];
    private readonly long[] _validated = new long[Enum.GetValues<ValidationOutcome>().Length];
    private long _rateLimited;

    /// <summary>Clients that have connected. Only the actor writes this count and the next three.</summary>
    public long Connected { get; set; }

    /// <summary>Messages passed to clients' send queues, including those dropped there.</summary>
    public long Sent { get; set; }

    /// <summary>Broadcasts dropped because clients were too slow for them.</summary>
    public long Dropped { get; set; }

    /// <summary>Messages that the relay's peer did not publish, or that did not arrive at the peer they were for.</summary>
    public long ForwardFailures { get; set; }

    /// <summary>Messages dropped because a client had sent too many.</summary>
    public long RateLimited => Interlocked.Read(ref _rateLimited);

    /// <summary>How many connections have ended for this reason.</summary>
    public long ClosedCount(CloseReason reason) => Interlocked.Read(ref _closed[(int)reason]);

    /// <summary>How many clients were refused for this reason.</summary>
    public long RefusedCount(RefusalReason reason) => Interlocked.Read(ref _refused[(int)reason]);

    /// <summary>How many broadcasts and writes had this outcome.</summary>
    public long ValidatedCount(ValidationOutcome outcome) => Interlocked.Read(ref _validated[(int)outcome]);

    public void Count(CloseReason reason) => Interlocked.Increment(ref _closed[(int)reason]);

    public void Count(RefusalReason reason) => Interlocked.Increment(ref _refused[(int)reason]);

    public void Count(ValidationOutcome outcome) => Interlocked.Increment(ref _validated[(int)outcome]);

    public void CountRateLimited() => Interlocked.Increment(ref _rateLimited);
}
