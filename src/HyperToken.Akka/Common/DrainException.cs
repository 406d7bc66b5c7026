namespace HyperToken;

/// <summary>A drain has ended before other nodes had everything, so the node's disk is still needed. The message says why.</summary>
public sealed class DrainException : Exception
{
    internal DrainException(string message)
        : base(message)
    {
    }
}
