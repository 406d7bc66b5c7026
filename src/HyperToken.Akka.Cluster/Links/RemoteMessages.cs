using System.Buffers;
using System.Buffers.Binary;
using Akka.Event;

namespace HyperToken.Clustering.Links;

/// <summary>
/// A message between the two ends of a link over Akka.Remote. <see cref="RemoteLinkSerializer"/> writes it. Some arrive after the other end has stopped,
/// which need not be logged.
/// </summary>
internal interface IRemoteLinkMessage : IDeadLetterSuppression;

/// <summary>The sender wants a link to the peer of this node.</summary>
/// <param name="KnowsSums">Whether it understands a <see cref="Consumed"/> for several segments.</param>
/// <param name="LinksDirectly">Whether it would move the link to a <see cref="DirectPort"/>.</param>
/// <param name="TakesMore">Whether it takes <see cref="SegmentLimits.Wide"/>.</param>
internal sealed record Open(bool KnowsSums, bool LinksDirectly = false, bool TakesMore = false) : IRemoteLinkMessage;

/// <summary>The sender is the other end of the link from now on.</summary>
/// <param name="KnowsSums">Whether it understands a <see cref="Consumed"/> for several segments.</param>
/// <param name="LinksDirectly">Whether it will name a <see cref="DirectPort"/> when the link is up.</param>
/// <param name="TakesMore">Whether it takes <see cref="SegmentLimits.Wide"/>.</param>
internal sealed record Opened(bool KnowsSums, bool LinksDirectly = false, bool TakesMore = false) : IRemoteLinkMessage;

/// <summary>The sender admits the key that the receiver has proven on this link at a port of its own.</summary>
internal sealed record DirectPort(int Number) : IRemoteLinkMessage;

/// <summary>A piece of the byte stream.</summary>
/// <param name="Encoded">Its number (8 bytes, big-endian), then the piece. The serializer passes it on, so that nothing is copied again.</param>
internal sealed record Segment(byte[] Encoded) : IRemoteLinkMessage
{
    private const int NumberBytes = sizeof(long);

    /// <summary>Its place in the stream, from 1. A number that is missing shows that Akka.Remote has lost a message.</summary>
    public long Number => BinaryPrimitives.ReadInt64BigEndian(Encoded);

    /// <summary>The piece.</summary>
    public ReadOnlyMemory<byte> Bytes => Encoded.AsMemory(NumberBytes);

    public static Segment Of(long number, in ReadOnlySequence<byte> bytes)
    {
        var encoded = GC.AllocateUninitializedArray<byte>(NumberBytes + (int)bytes.Length);
        BinaryPrimitives.WriteInt64BigEndian(encoded, number);
        bytes.CopyTo(encoded.AsSpan(NumberBytes));
        return new Segment(encoded);
    }
}

/// <summary>The receiver has read so many bytes in so many segments, so as many more may come.</summary>
internal sealed record Consumed(int Bytes, int Segments) : IRemoteLinkMessage;

/// <summary>A sign of life.</summary>
/// <param name="Sent">How many segments the sender has sent, so that the loss of the last one is noticed, too.</param>
internal sealed record Beat(long Sent) : IRemoteLinkMessage;

/// <summary>The sender's stream has ended in order.</summary>
/// <param name="Sent">How many segments it had.</param>
internal sealed record Ended(long Sent) : IRemoteLinkMessage;

/// <summary>The link is broken, and nothing more will come.</summary>
internal sealed record Cut : IRemoteLinkMessage
{
    public static readonly Cut Instance = new();
}
