using HyperToken.Overlay.Broadcast;

namespace HyperToken.Simulation.Validation;

/// <summary>The message that every validator rejects.</summary>
internal static class Junk
{
    public const string MessageType = "junk";

    public static ReadOnlyMemory<byte> Payload { get; } = new byte[100];

    public static MessageVerdict Verdict { get; } = MessageVerdict.Reject("junk");

    public static bool Is(EnvelopeBody message) => message.Type == MessageType;
}
