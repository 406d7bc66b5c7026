using System.Buffers.Binary;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace HyperToken.Clustering.Links;

/// <summary>Serializes the messages of links over Akka.Remote. A message that carries a number starts with that number.</summary>
internal sealed class RemoteLinkSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>The serializer's id. Never change it: nodes of different versions run side by side during a rolling update.</summary>
    public override int Identifier => 7411;

    /// <summary>The serialized length of a <see cref="SegmentAck"/> that acknowledges several segments.</summary>
    private const int BatchedAckBytes = sizeof(long) + sizeof(int);

    /// <summary>Registers the serializer with an actor system, so that the application need not configure it.</summary>
    public static void Register(ActorSystem system) =>
        system.Settings.InjectTopLevelFallback(
            ConfigurationFactory.FromResource<RemoteLinkSerializer>("HyperToken.Clustering.reference.conf"));

    public override string Manifest(object o) => o switch
    {
        OpenLink => "O",
        LinkAccepted => "A",
        DirectPort => "D",
        Segment => "S",
        SegmentAck => "T",
        LinkHeartbeat => "B",
        EndOfStream => "E",
        AbortLink => "C",
        _ => throw new SerializationException($"{o.GetType()} is not a link message."),
    };

    public override byte[] ToBinary(object obj) => obj switch
    {
        OpenLink open => Write(open.AcceptsBatchedAcks, open.LinksDirectly, open.AcceptsWideSegments),
        LinkAccepted accepted => Write(accepted.AcceptsBatchedAcks, accepted.LinksDirectly, accepted.AcceptsWideSegments),
        DirectPort port => Write(port.Number),
        Segment segment => segment.Encoded,
        SegmentAck { Segments: 1 } ack => Write(ack.Bytes),
        SegmentAck ack => Write(ack.Bytes, BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(ack.Segments))),
        LinkHeartbeat heartbeat => Write(heartbeat.Sent),
        EndOfStream end => Write(end.Sent),
        _ => [],
    };

    /// <remarks>
    /// The flags of <see cref="OpenLink"/> and <see cref="LinkAccepted"/> take one byte each. A missing flag is false, and the later flags
    /// count only if the first is set.
    /// </remarks>
    public override object FromBinary(byte[] bytes, string manifest) => manifest switch
    {
        "O" =>
            new OpenLink(
                AcceptsBatchedAcks: bytes is [1, ..], LinksDirectly: bytes is [1, 1, ..], AcceptsWideSegments: bytes is [1, _, 1, ..]),
        "A" => new LinkAccepted(
            AcceptsBatchedAcks: bytes is [1, ..], LinksDirectly: bytes is [1, 1, ..], AcceptsWideSegments: bytes is [1, _, 1, ..]),
        "D" => new DirectPort((ushort)Read(bytes)),
        "S" => new Segment(RequireNumber(bytes)),
        "T" =>
            new SegmentAck(
                (int)Read(bytes), bytes.Length < BatchedAckBytes ? 1 : BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(sizeof(long)))),
        "B" => new LinkHeartbeat(Read(bytes)),
        "E" => new EndOfStream(Read(bytes)),
        "C" => AbortLink.Instance,
        _ => throw new SerializationException($"'{manifest}' is not a link message."),
    };

    /// <summary>One byte for each flag, up to the last that is set.</summary>
    private static byte[] Write(params bool[] flags) => [.. flags[..(Array.LastIndexOf(flags, true) + 1)].Select(Convert.ToByte)];

    private static byte[] Write(long number, ReadOnlySpan<byte> rest = default)
    {
        var bytes = new byte[sizeof(long) + rest.Length];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        rest.CopyTo(bytes.AsSpan(sizeof(long)));
        return bytes;
    }

    private static long Read(byte[] bytes) => BinaryPrimitives.ReadInt64BigEndian(RequireNumber(bytes));

    private static byte[] RequireNumber(byte[] bytes) => bytes.Length >= sizeof(long)
        ? bytes
        : throw new SerializationException("A message of a link is too short.");
}
