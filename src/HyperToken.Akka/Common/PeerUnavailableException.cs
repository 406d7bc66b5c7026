namespace HyperToken;

/// <summary>
/// Thrown when a peer stops or crashes before it answers. After a crash the peer restarts at once and can be called again.
/// Topics also throw it on a node that its cluster has expelled.
/// </summary>
public sealed class PeerUnavailableException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="message">What happened to the peer.</param>
    /// <param name="cause">The exception that made it crash.</param>
    public PeerUnavailableException(string message, Exception? cause = null)
        : base(message, cause)
    {
    }
}
