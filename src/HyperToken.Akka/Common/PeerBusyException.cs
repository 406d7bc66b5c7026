namespace HyperToken;

/// <summary>
/// Thrown when a peer refuses to publish a message because its neighbours cannot keep up with the earlier ones, or because a durable topic
/// is full or lacks replicas. The application may publish the message again later.
/// </summary>
public sealed class PeerBusyException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="message">The limit that was reached.</param>
    public PeerBusyException(string message)
        : base(message)
    {
    }
}
