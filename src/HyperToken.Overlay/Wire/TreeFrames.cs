using System.Buffers.Binary;
using HyperToken.Overlay.Broadcast;
using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Wire;

/// <summary>
/// Tree plan: acknowledges one payload, even a duplicate, or one <see cref="ServeFrame"/>. A peer that waits for a
/// <see cref="DoneFrame"/> checks on its delegate with an <see cref="OfferFrame"/>. In response to that, this frame means "not done yet".
/// </summary>
/// <param name="Id">The message's id.</param>
/// <param name="Height">The subtree's height (<see cref="HopHeader.Height"/>) in the acknowledged frame, 0 to 256.</param>
/// <param name="Load">
/// The number of payloads that the sender has forwarded lately. Busy peers are given less to forward; see <c>ForwardLoad</c>.
/// </param>
/// <param name="Reached">
/// Acknowledged broadcast: the number of peers reached in the sender's subtree, itself included. Null while it is unknown.
/// </param>
internal sealed record AckFrame(MessageId Id, ushort Height, ushort Load, uint? Reached) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Ack;

    /// <summary>Whether the link may delay the frame briefly to batch it with other frames. This is not on the wire.</summary>
    internal bool MayWait { get; init; }
}

/// <summary>Tree plan: asks whether the receiver has a message and, if not, whether it would forward it.</summary>
/// <param name="Id">The message's id.</param>
/// <param name="Height">The receiver would serve (forward the message to) its buckets below this height, 0 to 256.</param>
internal sealed record OfferFrame(MessageId Id, ushort Height) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Offer;
}

/// <summary>Tree plan: answers an <see cref="OfferFrame"/>. The sender already has the message.</summary>
/// <param name="Id">The message's id.</param>
/// <param name="Served">The sender has served or is serving its buckets below this height, 0 to 256.</param>
internal sealed record HaveFrame(MessageId Id, ushort Served) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Have;
}

/// <summary>Tree plan: answers an <see cref="OfferFrame"/>. The sender needs the message.</summary>
/// <param name="Id">The message's id.</param>
internal sealed record WantFrame(MessageId Id) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Want;
}

/// <summary>
/// Tree plan: answers a payload, an offer or a request to serve. The sender does not forward the message, and wants no further copy.
/// </summary>
/// <param name="Id">The message's id.</param>
/// <param name="IsJunk">Whether the sender has rejected the message. Otherwise it cannot judge it, or has banned its origin.</param>
internal sealed record DeclineFrame(MessageId Id, bool IsJunk) : Frame
{
    public override FrameKind Kind => FrameKind.Decline;

    /// <summary>Whether the frame is no answer, but only says that the message is too long for the sender or a peer behind it.</summary>
    public bool IsTooLong { get; init; }
}

/// <summary>Tree plan: asks a peer that has a message to serve a subtree. The response is an <see cref="AckFrame"/>.</summary>
/// <param name="Id">The message's id.</param>
/// <param name="Point">Any id within the subtree.</param>
/// <param name="Length">The number of leading bits that all ids of the subtree share with <paramref name="Point"/>, 0 to 256.</param>
internal sealed record ServeFrame(MessageId Id, PeerId Point, ushort Length) : Frame
{
    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Serve;
}

/// <summary>Acknowledged broadcast: the sender has served the subtree that the receiver gave it.</summary>
/// <param name="Id">The message's id.</param>
/// <param name="Height">The height that the sender was given, 0 to 256.</param>
/// <param name="Reached">The number of peers that have the message, the sender included. The highest bit marks it as too low.</param>
internal sealed record DoneFrame(MessageId Id, ushort Height, uint Reached) : Frame
{
    /// <summary>The highest bit of <see cref="Reached"/>, which no count needs.</summary>
    internal const uint PartialFlag = 1u << 31;

    /// <inheritdoc />
    public override FrameKind Kind => FrameKind.Done;

    /// <summary>Whether the count is known to leave out live peers.</summary>
    internal bool IsPartial => (Reached & PartialFlag) != 0;

    internal uint Count => Reached & ~PartialFlag;
}

/// <summary>
/// Encodes and decodes the frames of the tree plan. All of them have a fixed layout.
/// The table gives each field's length in bytes, and then the total with the frame prefix.
/// <list type="table">
/// <item><term>Ack</term><description>height 2, message id 16, reached 4, load 2: 26 bytes</description></item>
/// <item><term>Done</term><description>height 2, message id 16, reached 4: 24 bytes</description></item>
/// <item><term>Offer, Have</term><description>height 2, message id 16: 20 bytes</description></item>
/// <item><term>Want</term><description>message id 16: 18 bytes</description></item>
/// <item><term>Decline</term><description>message id 16, flags 1: 19 bytes</description></item>
/// <item><term>Serve</term><description>message id 16, point 32, length 2: 52 bytes</description></item>
/// </list>
/// </summary>
internal static class TreeFrameCodec
{
    private const int HeightAt = FrameLayout.PrefixBytes;
    private const int IdAt = HeightAt + FrameLayout.HeightBytes;
    private const int ReachedAt = IdAt + MessageId.Size;
    private const int LoadAt = ReachedAt + FrameLayout.PeerCountBytes;
    private const int LoadBytes = 2;
    private const int LeadingIdAt = FrameLayout.PrefixBytes;
    private const int PointAt = LeadingIdAt + MessageId.Size;
    private const int LengthAt = PointAt + PeerId.Size;
    private const int FlagsAt = LeadingIdAt + MessageId.Size;
    private const byte JunkFlag = 1;
    private const byte TooLongFlag = 2;

    /// <summary>Stands for an unknown number of peers reached.</summary>
    private const uint ReachedUnknown = uint.MaxValue;

    public const int DoneBytes = ReachedAt + FrameLayout.PeerCountBytes;
    public const int AckBytes = LoadAt + LoadBytes;
    public const int OfferBytes = IdAt + MessageId.Size;
    public const int WantBytes = LeadingIdAt + MessageId.Size;
    public const int DeclineBytes = FlagsAt + 1;
    public const int ServeBytes = LengthAt + FrameLayout.HeightBytes;

    public static byte[] Encode(AckFrame ack)
    {
        var bytes = EncodeReached(FrameKind.Ack, AckBytes, ack.Height, ack.Id, ack.Reached ?? ReachedUnknown);
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(LoadAt), ack.Load);
        return bytes;
    }

    public static byte[] Encode(DoneFrame done) => EncodeReached(FrameKind.Done, DoneBytes, done.Height, done.Id, done.Reached);

    public static byte[] Encode(OfferFrame offer) => EncodeHeight(FrameKind.Offer, OfferBytes, offer.Height, offer.Id);

    public static byte[] Encode(HaveFrame have) => EncodeHeight(FrameKind.Have, OfferBytes, have.Served, have.Id);

    public static byte[] Encode(WantFrame want)
    {
        var bytes = FrameLayout.CreateFrame(FrameKind.Want, WantBytes);
        want.Id.Write(bytes.AsSpan(LeadingIdAt));
        return bytes;
    }

    public static byte[] Encode(DeclineFrame decline)
    {
        var bytes = FrameLayout.CreateFrame(FrameKind.Decline, DeclineBytes);
        decline.Id.Write(bytes.AsSpan(LeadingIdAt));
        bytes[FlagsAt] = (byte)((decline.IsJunk ? JunkFlag : 0) | (decline.IsTooLong ? TooLongFlag : 0));
        return bytes;
    }

    public static byte[] Encode(ServeFrame serve)
    {
        var bytes = FrameLayout.CreateFrame(FrameKind.Serve, ServeBytes);
        serve.Id.Write(bytes.AsSpan(LeadingIdAt));
        serve.Point.Write(bytes.AsSpan(PointAt));
        FrameLayout.WriteHeight(bytes.AsSpan(LengthAt), serve.Length);
        return bytes;
    }

    /// <summary>Decodes frames of the kinds Ack, Offer, Have and Done.</summary>
    public static FrameError DecodeWithHeight(FrameKind kind, in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        var hasReached = kind is FrameKind.Ack or FrameKind.Done;
        var error = FrameLayout.CheckLength(encoded, LengthOf(kind));
        if (error != FrameError.None)
            return error;

        var bytes = encoded.Head.Span;
        if (!FrameLayout.TryReadHeight(bytes[HeightAt..], out var height))
            return FrameError.Malformed;

        var id = MessageId.Read(bytes[IdAt..]);
        var reached = hasReached ? BinaryPrimitives.ReadUInt32BigEndian(bytes[ReachedAt..]) : 0;
        frame = kind switch
        {
            FrameKind.Ack => new AckFrame(
                id, height, BinaryPrimitives.ReadUInt16BigEndian(bytes[LoadAt..]), reached == ReachedUnknown ? null : reached),
            FrameKind.Offer => new OfferFrame(id, height),
            FrameKind.Have => new HaveFrame(id, height),
            _ => new DoneFrame(id, height, reached),
        };
        return FrameError.None;
    }

    public static FrameError DecodeWant(in EncodedFrame encoded, out Frame? frame)
    {
        var error = FrameLayout.CheckLength(encoded, WantBytes);
        frame = error == FrameError.None ? new WantFrame(MessageId.Read(encoded.Head.Span[LeadingIdAt..])) : null;
        return error;
    }

    public static FrameError DecodeDecline(in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        var error = FrameLayout.CheckLength(encoded, DeclineBytes);
        if (error != FrameError.None)
            return error;

        var bytes = encoded.Head.Span;
        var flags = bytes[FlagsAt];
        frame = new DeclineFrame(MessageId.Read(bytes[LeadingIdAt..]), (flags & JunkFlag) != 0) { IsTooLong = (flags & TooLongFlag) != 0 };
        return FrameError.None;
    }

    public static FrameError DecodeServe(in EncodedFrame encoded, out Frame? frame)
    {
        frame = null;
        var error = FrameLayout.CheckLength(encoded, ServeBytes);
        if (error != FrameError.None)
            return error;

        var bytes = encoded.Head.Span;
        if (!FrameLayout.TryReadHeight(bytes[LengthAt..], out var length))
            return FrameError.Malformed;

        frame = new ServeFrame(MessageId.Read(bytes[LeadingIdAt..]), new PeerId(bytes.Slice(PointAt, PeerId.Size)), length);
        return FrameError.None;
    }

    private static int LengthOf(FrameKind kind) => kind switch
    {
        FrameKind.Ack => AckBytes,
        FrameKind.Done => DoneBytes,
        _ => OfferBytes,
    };

    private static byte[] EncodeReached(FrameKind kind, int length, ushort height, in MessageId id, uint reached)
    {
        var bytes = EncodeHeight(kind, length, height, id);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(ReachedAt), reached);
        return bytes;
    }

    private static byte[] EncodeHeight(FrameKind kind, int length, ushort height, in MessageId id)
    {
        var bytes = FrameLayout.CreateFrame(kind, length);
        FrameLayout.WriteHeight(bytes.AsSpan(HeightAt), height);
        id.Write(bytes.AsSpan(IdAt));
        return bytes;
    }
}
