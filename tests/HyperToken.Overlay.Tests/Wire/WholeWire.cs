using HyperToken.Messaging.Wire;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Tests.Wire;

/// <summary>All frames that a live peer reads: the overlay's, and those of messaging.</summary>
internal static class WholeWire
{
    public static readonly FrameKind[] Kinds =
        [.. Enum.GetValues<FrameKind>().Append(MessagingWire.Log).Append(MessagingWire.Session).Order()];

    public static FrameError TryDecode(in EncodedFrame encoded, int maxFrameBytes, out Frame? frame) =>
        FrameCodec.TryDecode(encoded, maxFrameBytes, out frame) is var error and not FrameError.UnknownKind
            ? error
            : MessagingWire.TryDecode(encoded, out frame);
}
