using System.Buffers.Binary;
using Google.Protobuf;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire.Messages;
using Envelope = HyperToken.Overlay.Broadcast.Envelope;

namespace HyperToken.Overlay.Wire;

/// <summary>
/// Encodes and decodes frames. Byte 0 is the version, byte 1 the <see cref="FrameKind"/>. Numbers are big-endian. The table gives each
/// field's length in bytes, and after a colon the total, which includes bytes 0 and 1.
/// <list type="table">
/// <item><term>Ping, Pong</term><description>request 8: 10 bytes</description></item>
/// <item><term>Broadcast</term><description>the header of <see cref="HopHeaderCodec"/>, then the envelope</description></item>
/// <item><term>Route</term><description>time to live 1, zero 1, message id 16, target 32: 52 bytes, then the envelope</description></item>
/// <item><term>RouteResult</term><description>outcome 1, zero 1, message id 16: 20 bytes</description></item>
/// <item><term>Goodbye</term><description>2 bytes</description></item>
/// <item><term>Ack, Offer, Have, Want, Serve, Done</term><description>see <see cref="TreeFrameCodec"/></description></item>
/// <item>
/// <term>Register, Registered, Detach, Announce, Invite, Candidate, Confirm</term><description>see
/// <see cref="SupernodeFrameCodec"/></description>
/// </item>
/// <item><term>StoreReply, FindRecord</term><description>see <see cref="RecordFrameCodec"/></description></item>
/// <item><term>FindClaims, ClaimDigest</term><description>see <see cref="ClaimFrameCodec"/></description></item>
/// <item>
/// <term>Hello, FindNode, FindNodeReply, Digest, Fetch, Store, FindRecordReply, KeepClaim, KeptClaims, CompareClaims, ClaimRanges</term>
/// <description>a message of overlay.proto</description>
/// </item>
/// </list>
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FrameCodec
{
    /// <summary>The protocol version of this implementation.</summary>
    public const byte Version = 1;

    /// <summary>The default limit for a frame's length in bytes: 1 MiB of payload plus headers.</summary>
    public const int DefaultMaxFrameBytes = (1 << 20) + 4096;

    /// <summary>The maximum number of contacts in one response. A frame with more is malformed.</summary>
    public const int MaxContacts = 255;

    /// <summary>The maximum number of streams in a digest or a fetch. A frame with more is malformed.</summary>
    public const int MaxStreams = RepairFrameCodec.MaxStreams;

    /// <summary>The maximum number of ranges in a digest or a fetch, over all its streams. A frame with more is malformed.</summary>
    public const int MaxRanges = RepairFrameCodec.MaxRanges;

    internal const int PrefixBytes = FrameLayout.PrefixBytes;
    internal const int PingBytes = PrefixBytes + 8;
    internal const int RouteHeaderBytes = PrefixBytes + 2 + MessageId.Size + PeerId.Size;
    internal const int RouteResultBytes = PrefixBytes + 2 + MessageId.Size;

    /// <summary>Encodes a frame. An envelope is referenced, not copied.</summary>
    public static EncodedFrame Encode(Frame frame)
    {
        ArgumentNullException.ThrowIfNull(frame);
        return frame switch
        {
            BroadcastFrame broadcast =>
                new EncodedFrame(HopHeaderCodec.Encode(broadcast.Header), broadcast.Envelope.Bytes, broadcast.Envelope),
            RouteFrame route => new EncodedFrame(EncodeRouteHeader(route), route.Envelope.Bytes),
            PingFrame ping => Head(EncodePingOrPong(FrameKind.Ping, ping.Request)),
            PongFrame pong => Head(EncodePingOrPong(FrameKind.Pong, pong.Request)),
            RouteResultFrame result => Head(EncodeRouteResult(result)),
            FindNodeFrame find => Head(EncodeMessage(FrameKind.FindNode, ContactFrameCodec.ToMessage(find))),
            FindNodeReplyFrame reply => Head(ContactFrameCodec.Encode(reply)),
            HelloFrame hello => Head(EncodeMessage(FrameKind.Hello, ContactFrameCodec.ToMessage(hello))),
            GoodbyeFrame => Head([Version, (byte)FrameKind.Goodbye]),
            AckFrame ack => Head(TreeFrameCodec.Encode(ack)),
            OfferFrame offer => Head(TreeFrameCodec.Encode(offer)),
            DeclineFrame decline => Head(TreeFrameCodec.Encode(decline)),
            HaveFrame have => Head(TreeFrameCodec.Encode(have)),
            WantFrame want => Head(TreeFrameCodec.Encode(want)),
            ServeFrame serve => Head(TreeFrameCodec.Encode(serve)),
            DoneFrame done => Head(TreeFrameCodec.Encode(done)),
            DigestFrame digest => Head(RepairFrameCodec.Encode(digest)),
            FetchFrame fetch => Head(RepairFrameCodec.Encode(fetch)),
            RegisterFrame register => Head(SupernodeFrameCodec.Encode(register)),
            RegisteredFrame registered => Head(EncodeMessage(FrameKind.Registered, SupernodeFrameCodec.ToMessage(registered))),
            DetachFrame => Head([Version, (byte)FrameKind.Detach]),
            AnnounceFrame announce => Head(EncodeMessage(FrameKind.Announce, SupernodeFrameCodec.ToMessage(announce))),
            InviteFrame invite => Head(SupernodeFrameCodec.Encode(invite)),
            CandidateFrame candidate => Head(SupernodeFrameCodec.Encode(candidate)),
            ConfirmFrame confirm => Head(SupernodeFrameCodec.Encode(confirm)),
            StoreFrame store => Head(EncodeMessage(FrameKind.Store, RecordFrameCodec.ToMessage(store))),
            StoreReplyFrame reply => Head(RecordFrameCodec.Encode(reply)),
            FindRecordFrame find => Head(RecordFrameCodec.Encode(find)),
            FindRecordReplyFrame reply => Head(EncodeMessage(FrameKind.FindRecordReply, RecordFrameCodec.ToMessage(reply))),
            KeepClaimFrame keep => Head(EncodeMessage(FrameKind.KeepClaim, ClaimFrameCodec.ToMessage(keep))),
            FindClaimsFrame find => Head(ClaimFrameCodec.Encode(find)),
            KeptClaimsFrame kept => Head(EncodeMessage(FrameKind.KeptClaims, ClaimFrameCodec.ToMessage(kept))),
            ClaimDigestFrame digest => Head(ClaimFrameCodec.Encode(digest)),
            CompareClaimsFrame compare => Head(EncodeMessage(FrameKind.CompareClaims, ClaimRangeCodec.ToMessage(compare))),
            ClaimRangesFrame ranges => Head(EncodeMessage(FrameKind.ClaimRanges, ClaimRangeCodec.ToMessage(ranges))),
            ChannelFrame scoped => scoped.Encode(),
            VisitFrame visit => Head(EncodeMessage(FrameKind.Visit, visit.ToMessage())),
            VisitReplyFrame reply => Head(EncodeMessage(FrameKind.VisitReply, reply.ToMessage())),
            GreetingFrame greeting => Head(EncodeMessage(FrameKind.Greeting, greeting.ToMessage())),
            GreetingReplyFrame reply => Head(EncodeMessage(FrameKind.GreetingReply, reply.ToMessage())),
            CarryFrame carry => Head(EncodeMessage(FrameKind.Carry, carry.ToMessage())),
            CarryReplyFrame reply => Head(EncodeMessage(FrameKind.CarryReply, reply.ToMessage())),
            MemberListFrame list => Head(EncodeMessage(FrameKind.MemberList, list.ToMessage())),
            ListMembersFrame => Head(EncodeMessage(FrameKind.ListMembers, new ListMembers())),
            ProtocolFrame other => Head(EncodeMessage(other.Kind, other.Content)),
            DialBackFrame request => Head(EncodeMessage(FrameKind.DialBack, request.ToMessage())),
            DialBackResultFrame result => Head(EncodeMessage(FrameKind.DialBackResult, result.ToMessage())),
            LossProbeFrame probe => Head(EncodeMessage(FrameKind.LossProbe, probe.ToMessage())),
        };
    }

    /// <summary>Returns the length that <see cref="Encode"/> would produce.</summary>
    public static int LengthOf(Frame frame)
    {
        ArgumentNullException.ThrowIfNull(frame);
        return frame switch
        {
            BroadcastFrame broadcast => HopHeaderCodec.LengthOf(broadcast.Header) + broadcast.Envelope.Bytes.Length,
            RouteFrame route => RouteHeaderBytes + route.Envelope.Bytes.Length,
            PingFrame or PongFrame => PingBytes,
            RouteResultFrame => RouteResultBytes,
            GoodbyeFrame => PrefixBytes,
            AckFrame => TreeFrameCodec.AckBytes,
            DoneFrame => TreeFrameCodec.DoneBytes,
            OfferFrame or HaveFrame => TreeFrameCodec.OfferBytes,
            WantFrame => TreeFrameCodec.WantBytes,
            DeclineFrame => TreeFrameCodec.DeclineBytes,
            ServeFrame => TreeFrameCodec.ServeBytes,
            DigestFrame digest => RepairFrameCodec.LengthOf(digest),
            FetchFrame fetch => RepairFrameCodec.LengthOf(fetch),
            RegisterFrame => SupernodeFrameCodec.RegisterBytes,
            CandidateFrame => SupernodeFrameCodec.CandidateBytes,
            InviteFrame or ConfirmFrame => SupernodeFrameCodec.InviteOrConfirmBytes,
            DetachFrame => PrefixBytes,
            StoreReplyFrame => RecordFrameCodec.StoreReplyBytes,
            FindRecordFrame => RecordFrameCodec.FindRecordBytes,
            FindClaimsFrame => ClaimFrameCodec.FindClaimsBytes,
            ClaimDigestFrame digest => ClaimFrameCodec.LengthOf(digest),
            ChannelFrame scoped => ChannelFrame.HeaderBytes + LengthOf(scoped.Content),
            _ => Encode(frame).Length,
        };
    }

    /// <summary>
    /// Decodes a frame. It never throws on invalid input. After <see cref="FrameError.UnknownKind"/>, the protocols on top of the overlay
    /// may try.
    /// </summary>
    /// <param name="encoded">The bytes. A frame from a socket has all of them in <see cref="EncodedFrame.Head"/>.</param>
    /// <param name="maxFrameBytes">The maximum length. Longer frames are rejected.</param>
    /// <param name="frame">The frame, if the result is <see cref="FrameError.None"/>.</param>
    public static FrameError TryDecode(in EncodedFrame encoded, int maxFrameBytes, out Frame? frame)
    {
        frame = null;
        var head = encoded.Head.Span;
        if (encoded.Length > maxFrameBytes)
            return FrameError.Oversized;
        if (head.Length < PrefixBytes)
            return FrameError.Truncated;
        if (head[0] != Version)
            return FrameError.UnknownVersion;

        frame = encoded.Decoded;
        if (frame is not null)
            return FrameError.None;

        switch ((FrameKind)head[1])
        {
            case FrameKind.Broadcast:
                return DecodeBroadcast(encoded, out frame);
            case FrameKind.Route:
                return DecodeRoute(encoded, out frame);
            case FrameKind.Ping:
            case FrameKind.Pong:
                return DecodePingOrPong((FrameKind)head[1], encoded, out frame);
            case FrameKind.RouteResult:
                return DecodeRouteResult(encoded, out frame);
            case FrameKind.Goodbye:
                return DecodeGoodbye(encoded, out frame);
            case FrameKind.FindNode:
                return DecodeMessage(encoded, FindNode.Parser, ContactFrameCodec.FromMessage, out frame);
            case FrameKind.FindNodeReply:
                return DecodeMessage(encoded, FindNodeReply.Parser, ContactFrameCodec.FromMessage, out frame);
            case FrameKind.Hello:
                return DecodeMessage(encoded, Hello.Parser, ContactFrameCodec.FromMessage, out frame);
            case FrameKind.Ack:
            case FrameKind.Offer:
            case FrameKind.Have:
            case FrameKind.Done:
                return TreeFrameCodec.DecodeWithHeight((FrameKind)head[1], encoded, out frame);
            case FrameKind.Want:
                return TreeFrameCodec.DecodeWant(encoded, out frame);
            case FrameKind.Decline:
                return TreeFrameCodec.DecodeDecline(encoded, out frame);
            case FrameKind.Serve:
                return TreeFrameCodec.DecodeServe(encoded, out frame);
            case FrameKind.Digest:
                return DecodeMessage(encoded, Digest.Parser, RepairFrameCodec.FromMessage, out frame);
            case FrameKind.Fetch:
                return DecodeMessage(encoded, Fetch.Parser, RepairFrameCodec.FromMessage, out frame);
            case FrameKind.Register:
                return SupernodeFrameCodec.DecodeRegister(encoded, out frame);
            case FrameKind.Registered:
                return DecodeMessage(encoded, Registered.Parser, SupernodeFrameCodec.FromMessage, out frame);
            case FrameKind.Detach:
                return SupernodeFrameCodec.DecodeDetach(encoded, out frame);
            case FrameKind.Announce:
                return DecodeMessage(encoded, Announce.Parser, SupernodeFrameCodec.FromMessage, out frame);
            case FrameKind.Invite:
            case FrameKind.Confirm:
                return SupernodeFrameCodec.DecodeInviteOrConfirm((FrameKind)head[1], encoded, out frame);
            case FrameKind.Candidate:
                return SupernodeFrameCodec.DecodeCandidate(encoded, out frame);
            case FrameKind.Store:
                return DecodeMessage(encoded, Store.Parser, RecordFrameCodec.FromMessage, out frame);
            case FrameKind.StoreReply:
                return RecordFrameCodec.DecodeStoreReply(encoded, out frame);
            case FrameKind.FindRecord:
                return RecordFrameCodec.DecodeFindRecord(encoded, out frame);
            case FrameKind.FindRecordReply:
                return DecodeMessage(encoded, FindRecordReply.Parser, RecordFrameCodec.FromMessage, out frame);
            case FrameKind.KeepClaim:
                return DecodeMessage(encoded, KeepClaim.Parser, ClaimFrameCodec.FromMessage, out frame);
            case FrameKind.FindClaims:
                return ClaimFrameCodec.DecodeFindClaims(encoded, out frame);
            case FrameKind.KeptClaims:
                return DecodeMessage(encoded, KeptClaims.Parser, ClaimFrameCodec.FromMessage, out frame);
            case FrameKind.ClaimDigest:
                return ClaimFrameCodec.DecodeDigest(encoded, out frame);
            case FrameKind.CompareClaims:
                return DecodeMessage(encoded, CompareClaims.Parser, ClaimRangeCodec.FromMessage, out frame);
            case FrameKind.ClaimRanges:
                return DecodeMessage(encoded, ClaimRanges.Parser, ClaimRangeCodec.FromMessage, out frame);
            case FrameKind.DialBack:
                return DecodeMessage(encoded, DialBack.Parser, DialBackFrame.FromMessage, out frame);
            case FrameKind.DialBackResult:
                return DecodeMessage(encoded, DialBackResult.Parser, DialBackResultFrame.FromMessage, out frame);
            case FrameKind.LossProbe:
                return DecodeMessage(encoded, LossProbe.Parser, LossProbeFrame.FromMessage, out frame);
            case FrameKind.Channel:
                return ChannelFrame.Decode(encoded, out frame);
            case FrameKind.Visit:
                return DecodeMessage(encoded, Visit.Parser, VisitFrame.FromMessage, out frame);
            case FrameKind.VisitReply:
                return DecodeMessage(encoded, VisitReply.Parser, VisitReplyFrame.FromMessage, out frame);
            case FrameKind.Greeting:
                return DecodeMessage(encoded, Greeting.Parser, GreetingFrame.FromMessage, out frame);
            case FrameKind.GreetingReply:
                return DecodeMessage(encoded, GreetingReply.Parser, GreetingReplyFrame.FromMessage, out frame);
            case FrameKind.Carry:
                return DecodeMessage(encoded, Carry.Parser, CarryFrame.FromMessage, out frame);
            case FrameKind.CarryReply:
                return DecodeMessage(encoded, CarryReply.Parser, CarryReplyFrame.FromMessage, out frame);
            case FrameKind.MemberList:
                return DecodeMessage(encoded, MemberList.Parser, MemberListFrame.FromMessage, out frame);
            case FrameKind.ListMembers:
                return DecodeMessage(encoded, ListMembers.Parser, static _ => ListMembersFrame.Instance, out frame);
            default:
                return FrameError.UnknownKind;
        }
    }

    private static FrameError DecodeBroadcast(in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        var error = HopHeaderCodec.Decode(encoded.Head.Span, out var header);
        if (error != FrameError.None)
            return error;

        var headerBytes = HopHeaderCodec.LengthOf(header);
        if (encoded.Length == headerBytes)
            return FrameError.Truncated;
        if (IsEnvelopeSplit(encoded, headerBytes))
            return FrameError.Malformed;

        frame = new BroadcastFrame(header, EnvelopeOf(encoded, headerBytes));
        return FrameError.None;
    }

    private static byte[] EncodeRouteHeader(RouteFrame route)
    {
        var bytes = FrameLayout.CreateFrame(FrameKind.Route, RouteHeaderBytes);
        bytes[2] = route.TimeToLive;
        route.Id.Write(bytes.AsSpan(4));
        route.Target.Write(bytes.AsSpan(4 + MessageId.Size));
        return bytes;
    }

    private static FrameError DecodeRoute(in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        var head = encoded.Head.Span;
        if (head.Length < RouteHeaderBytes || encoded.Length == RouteHeaderBytes)
            return FrameError.Truncated;
        if (head[3] != 0 || IsEnvelopeSplit(encoded, RouteHeaderBytes))
            return FrameError.Malformed;

        var target = new PeerId(head.Slice(4 + MessageId.Size, PeerId.Size));
        frame = new RouteFrame(MessageId.Read(head[4..]), target, head[2], EnvelopeOf(encoded, RouteHeaderBytes));
        return FrameError.None;
    }

    private static byte[] EncodeRouteResult(RouteResultFrame result)
    {
        var bytes = FrameLayout.CreateFrame(FrameKind.RouteResult, RouteResultBytes);
        bytes[2] = (byte)result.Outcome;
        result.Id.Write(bytes.AsSpan(4));
        return bytes;
    }

    private static FrameError DecodeRouteResult(in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        var error = FrameLayout.CheckLength(encoded, RouteResultBytes);
        if (error != FrameError.None)
            return error;

        var head = encoded.Head.Span;
        if (!Enum.IsDefined((RouteOutcome)head[2]) || head[3] != 0)
            return FrameError.Malformed;

        frame = new RouteResultFrame(MessageId.Read(head[4..]), (RouteOutcome)head[2]);
        return FrameError.None;
    }

    private static byte[] EncodePingOrPong(FrameKind kind, ulong request)
    {
        var bytes = FrameLayout.CreateFrame(kind, PingBytes);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(PrefixBytes), request);
        return bytes;
    }

    private static FrameError DecodePingOrPong(FrameKind kind, in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        var error = FrameLayout.CheckLength(encoded, PingBytes);
        if (error != FrameError.None)
            return error;

        var request = BinaryPrimitives.ReadUInt64BigEndian(encoded.Head.Span[PrefixBytes..]);
        frame = kind == FrameKind.Ping ? new PingFrame(request) : new PongFrame(request);
        return FrameError.None;
    }

    private static byte[] EncodeMessage(FrameKind kind, IMessage message)
    {
        var bytes = FrameLayout.CreateFrame(kind, PrefixBytes + message.CalculateSize());
        message.WriteTo(bytes.AsSpan(PrefixBytes));
        return bytes;
    }

    internal static FrameError DecodeMessage<TMessage>(
        in EncodedFrame encoded, MessageParser<TMessage> parser, Func<TMessage, Frame?> convert, out Frame? frame)
        where TMessage : IMessage<TMessage>
    {
        frame = null;
        if (!encoded.Tail.IsEmpty)
            return FrameError.Oversized;

        try
        {
            frame = convert(parser.ParseFrom(encoded.Head.Span[PrefixBytes..]));
        }
        catch (InvalidProtocolBufferException)
        {
            return FrameError.Malformed;
        }

        return frame is null ? FrameError.Malformed : FrameError.None;
    }

    private static FrameError DecodeGoodbye(in EncodedFrame encoded, out Frame? frame)
    {
        var error = FrameLayout.CheckLength(encoded, PrefixBytes);
        frame = error == FrameError.None ? GoodbyeFrame.Instance : null;
        return error;
    }

    /// <summary>Returns a frame's envelope. It follows the header, or is in the tail if sender and receiver share memory.</summary>
    private static Envelope EnvelopeOf(in EncodedFrame encoded, int headerBytes) =>
        encoded.Envelope ?? Envelope.FromWire(encoded.Head.Length > headerBytes ? encoded.Head[headerBytes..] : encoded.Tail);

    private static bool IsEnvelopeSplit(in EncodedFrame encoded, int headerBytes) =>
        encoded.Head.Length > headerBytes && !encoded.Tail.IsEmpty;

    private static EncodedFrame Head(byte[] bytes) => new(bytes, default);
}
