namespace HyperToken.Seeds;

/// <summary>
/// Thrown when a source cannot name any bootstrap peer, or the file of saved contacts cannot be used. The message says which source or
/// file, and why.
/// </summary>
public sealed class SeedException : Exception
{
    /// <summary>Creates the exception.</summary>
    /// <param name="message">The source and the reason.</param>
    /// <param name="inner">The exception that caused it.</param>
    public SeedException(string message, Exception? inner = null) : base(message, inner)
    {
    }
}
