namespace HyperToken.Overlay.Wire;

/// <summary>The types of the messages that peers send for themselves, and hide from applications.</summary>
internal static class InternalMessageTypes
{
    public const string Topic = "hypertoken:topic";
    public const string Status = "hypertoken:status";
    public const string Conflict = "hypertoken:conflict";
    public const string Relay = "hypertoken:relay";
}
