namespace HyperToken.Messaging.Handlers;

/// <summary>
/// An attempt beside which a subscriber handles nothing else. It is recorded before it begins, where the record survives the process. So a
/// crash in a single run counts against its message, and against no bystander.
/// </summary>
internal sealed class SingleRun(Job job, Instant since)
{
    private static readonly TimeSpan MaxIdleWait = TimeSpan.FromSeconds(30);

    public Job Job => job;

    /// <summary>From then on the job runs beside others, because one long job must not keep all other slots empty.</summary>
    public Instant GivesUpAt => Step == SingleRunStep.AwaitsIdleSubscriber ? since + MaxIdleWait : Instant.Never;

    public SingleRunStep Step { get; set; }
}

internal enum SingleRunStep
{
    AwaitsIdleSubscriber,
    AwaitsRecord,
    Recorded,
    Running,
}

/// <summary>Whether a message needs a <see cref="SingleRun"/>.</summary>
internal enum Suspicion
{
    None,

    /// <summary>The message may have been in flight at a crash. This suspicion expires.</summary>
    WasInFlight,

    /// <summary>Its last single run has crashed, or its dispatcher asks for one.</summary>
    Strong,
}
