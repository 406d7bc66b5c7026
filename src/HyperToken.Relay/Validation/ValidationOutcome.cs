namespace HyperToken.Relay.Validation;

/// <summary>How the validation of one broadcast or write has ended. All outcomes but the first refuse it.</summary>
internal enum ValidationOutcome
{
    Accepted = 0,

    /// <summary>The validator has rejected or dropped it, or it is a broadcast that cannot be validated.</summary>
    Rejected,

    Ignored,

    /// <summary>The validator has thrown.</summary>
    Failed,

    /// <summary>The validator was too slow, or the connection has ended first.</summary>
    TimedOut,

    /// <summary>The validator was not called, because too many overdue calls for the same client still run.</summary>
    Skipped,
}
