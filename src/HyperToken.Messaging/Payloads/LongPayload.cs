namespace HyperToken.Messaging.Payloads;

/// <summary>A group's member reads a long payload from its own log, instead of getting it from the dispatcher.</summary>
internal static class LongPayload
{
    /// <summary>A shorter payload costs less on the wire than the member's detour through its log.</summary>
    public const int MinBytes = 1 << 10;
}
