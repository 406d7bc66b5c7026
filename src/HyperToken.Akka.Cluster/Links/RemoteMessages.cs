using System.Buffers;
using System.Buffers.Binary;
using Akka.Event;

namespace HyperToken.Clustering.Links;

/// <summary>
/// A message between the two ends of a link over Akka.Remote, serialized by <see cref="RemoteLinkSerializer"/>. Some routinely arrive after
/// the receiver has stopped, so they are not logged as dead letters.
/// </summary>
internal interface IRemoteLinkMessage : IDeadLetterSuppression;

/// <summary>Requests a link to the receiving node's peer.</summary>
/// <param name="AcceptsBatchedAcks">Whether the sender understands a <see cref="SegmentAck"/> for several segments.</param>
/// <param name="LinksDirectly">Whether the sender can migrate the link to a <see cref="DirectPort"/>.</param>
/// <param name="AcceptsWideSegments">Whether the sender accepts <see cref="SegmentLimits.Wide"/>.</param>
internal sealed record OpenLink(bool AcceptsBatchedAcks, bool LinksDirectly = false, bool AcceptsWideSegments = false) : IRemoteLinkMessage;

/// <summary>Accepts a link. The sender of this message is the link's other end.</summary>
/// <param name="AcceptsBatchedAcks">Whether the sender understands a <see cref="SegmentAck"/> for several segments.</param>
/// <param name="LinksDirectly">Whether the sender will announce a <see cref="DirectPort"/> when the link is up.</param>
/// <param name="AcceptsWideSegments">Whether the sender accepts <see cref="SegmentLimits.Wide"/>.</param>
internal sealed record LinkAccepted(bool AcceptsBatchedAcks, bool LinksDirectly = false, bool AcceptsWideSegments = false)
    : IRemoteLinkMessage;

/// <summary>
/// Announces the sender's port for <see cref="DirectLinks"/>. The receiver may now connect there with the peer key that it proved on this
/// link.
/// </summary>
internal sealed record DirectPort(int Number) : IRemoteLinkMessage;

/// <summary>A piece of the byte stream.</summary>
/// <param name="Encoded">
/// The sequence number (8 bytes, big-endian), then the data. The serializer uses this array without copying it.
/// </param>
internal sealed record Segment(byte[] Encoded) : IRemoteLinkMessage
{
    private const int NumberBytes = sizeof(long);

    /// <summary>The sequence number, starting at 1. A gap shows that Akka.Remote has lost a message.</summary>
    public long Number => BinaryPrimitives.ReadInt64BigEndian(Encoded);

    public ReadOnlyMemory<byte> Bytes => Encoded.AsMemory(NumberBytes);

    public static Segment Of(long number, in ReadOnlySequence<byte> bytes)
    {
        var encoded = GC.AllocateUninitializedArray<byte>(NumberBytes + (int)bytes.Length);
        BinaryPrimitives.WriteInt64BigEndian(encoded, number);
        bytes.CopyTo(encoded.AsSpan(NumberBytes));
        return new Segment(encoded);
    }
}

/// <summary>Acknowledges bytes and segments as read, which frees them in the other side's send window.</summary>
internal sealed record SegmentAck(int Bytes, int Segments) : IRemoteLinkMessage;

/// <param name="Sent">How many segments the sender has sent, so that the loss of the last one is noticed, too.</param>
internal sealed record LinkHeartbeat(long Sent) : IRemoteLinkMessage;

/// <summary>The sender's stream has ended gracefully.</summary>
/// <param name="Sent">The total number of segments sent.</param>
internal sealed record EndOfStream(long Sent) : IRemoteLinkMessage;

/// <summary>Aborts the link. No further messages follow.</summary>
internal sealed record AbortLink : IRemoteLinkMessage
{
    public static readonly AbortLink Instance = new();
}
