using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Wire;

/// <summary>Names the channel that a frame belongs to. Its layout is the prefix, the channel's id, and then the whole frame.</summary>
internal sealed record ChannelFrame(ChannelId Channel, Frame Content) : Frame
{
    public const int HeaderBytes = FrameLayout.PrefixBytes + ChannelId.Size;

    public override FrameKind Kind => FrameKind.Channel;

    internal override BroadcastFrame? Payload => Content as BroadcastFrame;

    public static FrameError Decode(in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        var head = encoded.Head.Span;
        if (head.Length < HeaderBytes + FrameLayout.PrefixBytes)
            return FrameError.Truncated;
        if (head[HeaderBytes + 1] == (byte)FrameKind.Channel)
            return FrameError.Malformed;

        var error = FrameCodec.TryDecode(encoded with { Head = encoded.Head[HeaderBytes..] }, encoded.Length, out var content);
        if (error == FrameError.None)
            frame = new ChannelFrame(ChannelId.Read(head[FrameLayout.PrefixBytes..]), content!);

        // The protocols on top of the overlay have no frames in channels, and must not try.
        return error == FrameError.UnknownKind ? FrameError.Malformed : error;
    }

    public EncodedFrame Encode()
    {
        var content = FrameCodec.Encode(Content);
        var head = FrameLayout.CreateFrame(FrameKind.Channel, HeaderBytes + content.Head.Length);
        Channel.Write(head.AsSpan(FrameLayout.PrefixBytes));
        content.Head.Span.CopyTo(head.AsSpan(HeaderBytes));
        return content with { Head = head };
    }
}
