namespace HyperToken.Storage;

/// <summary>Thrown when the claim file (<c>hypertoken.claims.file</c>) cannot be used. The message says why, and how to fix that.</summary>
public sealed class ClaimFileException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="message">The file, the reason, and how to fix it.</param>
    /// <param name="inner">The underlying exception.</param>
    public ClaimFileException(string message, Exception? inner = null) : base(message, inner)
    {
    }
}
