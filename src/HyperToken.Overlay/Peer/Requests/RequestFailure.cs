namespace HyperToken;

/// <summary>Why a request has no answer.</summary>
public enum RequestFailure
{
    /// <summary>The other peer's handler has failed or has refused the request, or the request or its answer could not be read.</summary>
    Failed = 0,

    /// <summary>No route to the other peer was found, so it has not got the request.</summary>
    NoRoute = 1,

    /// <summary>The other peer has no handler for this type of request.</summary>
    NoHandler = 2,

    /// <summary>No answer came in time. The handler may have run.</summary>
    TimedOut = 3,

    /// <summary>One of the two peers has too many requests in flight. The handler has not run, so it is safe to ask again.</summary>
    Busy = 4,

    /// <summary>The request exceeds the other peer's <c>hypertoken.broadcast.max-payload</c>.</summary>
    TooLong = 5,

    /// <summary>The other peer's validator has not accepted the request, or that peer has banned this one.</summary>
    Rejected = 6,

    /// <summary>The request was not sent, because the other peer has not told the key with which to encrypt it.</summary>
    NoKey = 7,
}
