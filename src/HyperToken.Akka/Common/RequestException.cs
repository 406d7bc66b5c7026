namespace HyperToken;

/// <summary>
/// A request has no answer. A handler throws it to refuse a request: its message then reaches the asker. The messages of all other
/// exceptions stay in the log of the handler's peer.
/// </summary>
public sealed class RequestException : Exception
{
    /// <summary>Creates a handler's refusal.</summary>
    /// <param name="message">The reason, for the asker to read. It is cut after 1,024 characters.</param>
    public RequestException(string message) : base(message)
    {
    }

    internal RequestException(RequestFailure failure, string message, Exception? cause = null) : base(message, cause)
    {
        Failure = failure;
        IsForAsker = false;
    }

    /// <summary>Why there is no answer.</summary>
    public RequestFailure Failure { get; }

    /// <summary>False for the failure of a request that a handler has made itself, which is none of its asker's business.</summary>
    internal bool IsForAsker { get; } = true;
}
