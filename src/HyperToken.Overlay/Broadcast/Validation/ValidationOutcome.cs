namespace HyperToken.Overlay.Broadcast.Validation;

/// <summary>How one attempt to validate a message has ended.</summary>
internal enum ValidationOutcome
{
    Accepted,
    Rejected,
    Dropped,
    Ignored,

    /// <summary>The validator has thrown.</summary>
    Failed,
    TimedOut,

    /// <summary>The validator was not asked, because too many messages were waiting for it.</summary>
    Overflow,

    /// <summary>The validator was not asked, because the author is muted for this type of message.</summary>
    Muted,
    Banned,
}

/// <summary>The action that a peer takes on a message, given its <see cref="ValidationOutcome"/>.</summary>
internal enum Fate
{
    /// <summary>It is delivered and forwarded.</summary>
    Pass,

    /// <summary>It is dropped for good, and others need not get it from this peer's sender either.</summary>
    Junk,

    /// <summary>It is dropped for good, but only at this peer.</summary>
    Unwanted,

    /// <summary>It stays, and the validator is asked again.</summary>
    Retry,

    /// <summary>It is forgotten, so that repair brings it again.</summary>
    Refetch,
}
