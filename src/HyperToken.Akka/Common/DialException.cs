namespace HyperToken;

/// <summary>Thrown when a peer cannot be reached over the network, or cannot prove its id.</summary>
public sealed class DialException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="message">The address and the reason.</param>
    /// <param name="inner">The underlying exception.</param>
    public DialException(string message, Exception? inner = null) : base(message, inner)
    {
    }

    /// <summary>Whether the peer has dialled itself.</summary>
    public bool IsSelf { get; internal init; }

    /// <summary>Whether the dialled cluster member runs no peer, because it is starting, is stopping or does not use HyperToken.</summary>
    internal bool IsMemberWithoutPeer { get; init; }

    /// <summary>Whether the other side is a different peer that uses this peer's key.</summary>
    public bool IsTwin { get; internal init; }

    /// <summary>Whether the other side responded, but encryption failed or is missing. Only an operator can fix that.</summary>
    internal bool NeedsOperator { get; init; }
}
