using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Wire;

/// <summary>The kinds of frames, and the ability, that the log and the topics add to the overlay's wire.</summary>
internal static class MessagingWire
{
    public const FrameKind Log = (FrameKind)36, Session = (FrameKind)37;

    /// <summary>The peer takes the messages of outside peers for durable topics. Only a cluster member does.</summary>
    public const LinkAbilities DurableProxy = (LinkAbilities)16384;

    /// <summary>Decodes a frame for which <see cref="FrameCodec.TryDecode"/> has returned <see cref="FrameError.UnknownKind"/>.</summary>
    public static FrameError TryDecode(in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        return (FrameKind)encoded.Head.Span[1] switch
        {
            Log => FrameCodec.DecodeMessage(encoded, LogMessage.Parser, LogFrame.FromMessage, out frame),
            Session => FrameCodec.DecodeMessage(encoded, SessionPacket.Parser, static packet => new SessionFrame(packet), out frame),
            _ => FrameError.UnknownKind,
        };
    }
}
