namespace HyperToken.Relay.Admin;

/// <summary>Thrown when an admin endpoint cannot be opened. The message says why, and what to do about it.</summary>
public sealed class AdminSettingsException : Exception
{
    /// <summary>Describes the failure.</summary>
    public AdminSettingsException(string message, Exception? cause = null)
        : base(message, cause)
    {
    }
}
