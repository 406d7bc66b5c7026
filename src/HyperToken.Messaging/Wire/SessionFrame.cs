using Google.Protobuf;
using HyperToken.Overlay.Wire;

namespace HyperToken.Messaging.Wire;

/// <summary>A packet between the topic components of two peers.</summary>
internal sealed record SessionFrame(SessionPacket Packet) : ProtocolFrame
{
    public override FrameKind Kind => MessagingWire.Session;

    public override IMessage Content => Packet;
}
