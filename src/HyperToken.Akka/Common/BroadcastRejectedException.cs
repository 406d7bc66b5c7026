namespace HyperToken;

/// <summary>Thrown when a peer's own validator has not accepted a broadcast. The message was not published.</summary>
public sealed class BroadcastRejectedException : Exception
{
    internal BroadcastRejectedException(string message, string? reason, Exception? cause)
        : base(message, cause) => Reason = reason;

    /// <summary>
    /// Why the validator has rejected or dropped the message. Null if it has ignored the message, thrown or timed out, so that a later
    /// attempt may succeed.
    /// </summary>
    public string? Reason { get; }
}
