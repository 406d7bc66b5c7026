namespace HyperToken;

/// <summary>Thrown when a peer cannot be reached over the network, or cannot prove its id.</summary>
public sealed class DialException : Exception
{
    /// <summary>Describes the failure.</summary>
    /// <param name="message">The address and the reason.</param>
    /// <param name="inner">The exception that caused it.</param>
    public DialException(string message, Exception? inner = null) : base(message, inner)
    {
    }

    /// <summary>Whether the peer has dialled itself.</summary>
    public bool IsSelf { get; internal init; }

    /// <summary>Whether a member of the cluster answered that runs no peer: it starts, stops, or has no HyperToken.</summary>
    internal bool IsVacant { get; init; }

    /// <summary>Whether another peer answered that runs with this peer's key.</summary>
    public bool IsTwin { get; internal init; }

    /// <summary>Whether the other side answered, but encryption has failed or is missing. That stays so until an operator mends it.</summary>
    internal bool NeedsOperator { get; init; }
}
