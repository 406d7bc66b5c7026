namespace HyperToken.Listeners.Admin;

/// <summary>Thrown to refuse a request. The message says why, and what to do about it.</summary>
internal sealed class AdminException(int status, string message) : Exception(message)
{
    /// <summary>The HTTP status.</summary>
    public int Status { get; } = status;
}
