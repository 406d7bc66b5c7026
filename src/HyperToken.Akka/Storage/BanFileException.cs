namespace HyperToken.Storage;

/// <summary>Thrown when the file of bans (<c>hypertoken.bans-file</c>) cannot be used. The message says why, and how to fix that.</summary>
public sealed class BanFileException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="message">The file, the reason, and how to fix it.</param>
    /// <param name="inner">The underlying exception.</param>
    public BanFileException(string message, Exception? inner = null) : base(message, inner)
    {
    }
}
