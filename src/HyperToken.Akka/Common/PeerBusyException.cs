namespace HyperToken;

/// <summary>
/// Thrown when a peer refuses to publish a message because its neighbours cannot keep up with the earlier ones, or because a durable topic
/// is full or lacks replicas. Also thrown for a lookup that could not wait its turn. The application may repeat the call later.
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
