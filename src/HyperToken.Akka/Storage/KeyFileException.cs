namespace HyperToken;

/// <summary>Thrown when a key file cannot be used. The message says why, and how to fix that.</summary>
public sealed class KeyFileException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="message">The file, the reason, and how to fix it.</param>
    /// <param name="inner">The underlying exception.</param>
    public KeyFileException(string message, Exception? inner = null) : base(message, inner)
    {
    }
}
