using System.Text;
using Microsoft.AspNetCore.SignalR;

namespace HyperToken.SignalR;

/// <summary>The purpose of an <see cref="Envelope"/>. The numeric values are part of the wire format.</summary>
internal enum EnvelopeKind : byte
{
    /// <summary>A message for the connections that a <see cref="Target"/> names, such as those of a group.</summary>
    Send = 1,

    /// <summary>A request to invoke a client method that returns a result.</summary>
    Invoke = 2,

    /// <summary>A request to add the target connection to a group.</summary>
    JoinGroup = 3,

    /// <summary>A request to remove the target connection from a group.</summary>
    LeaveGroup = 4,

    /// <summary>The response to a request. It carries the client's result, if any.</summary>
    Response = 5,

    /// <summary>The caller has cancelled its request.</summary>
    Cancel = 6,

    /// <summary>Has no effect. Sending it reveals whether any node still has the target.</summary>
    Probe = 7,
}

/// <summary>
/// One message between the nodes of a hub. <see cref="BinaryWriter"/> writes the fields in order; each list and each serialized message is
/// prefixed with its 7-bit encoded length. Readers ignore trailing bytes, so fields can be added.
/// </summary>
internal sealed record Envelope(EnvelopeKind Kind, string Target)
{
    /// <summary>Identifies a request. For <see cref="EnvelopeKind.Invoke"/> it is the invocation id that the client sees.</summary>
    public string CallId { get; init; } = "";

    /// <summary>The <see cref="Target"/> for the response. It names the requesting node.</summary>
    public string ReplyTo { get; init; } = "";

    /// <summary>The group to join or leave, as a target name such as <c>group/admins</c>.</summary>
    public string Group { get; init; } = "";

    /// <summary>The ids of the connections that must not get the message.</summary>
    public IReadOnlyList<string> Excluded { get; init; } = [];

    /// <summary>The hub message in each hub protocol, ready to be written to a client.</summary>
    public IReadOnlyList<SerializedMessage> Serialized { get; init; } = [];

    /// <summary>Parses an envelope. Throws if it is malformed.</summary>
    public static Envelope Read(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes), Encoding.UTF8);
        return new Envelope((EnvelopeKind)reader.ReadByte(), reader.ReadString())
        {
            CallId = reader.ReadString(),
            ReplyTo = reader.ReadString(),
            Group = reader.ReadString(),
            Excluded = ReadList(reader.ReadString),
            Serialized = ReadList(() => new SerializedMessage(reader.ReadString(), ReadSlice(reader.Read7BitEncodedInt()))),
        };

        List<T> ReadList<T>(Func<T> read)
        {
            List<T> items = [];
            for (var count = reader.Read7BitEncodedInt(); count > 0; count--)
                items.Add(read());

            return items;
        }

        ReadOnlyMemory<byte> ReadSlice(int length)
        {
            var slice = bytes.AsMemory((int)reader.BaseStream.Position, length);
            reader.BaseStream.Position += length;
            return slice;
        }
    }

    public byte[] ToBytes()
    {
        using var stream = new MemoryStream(capacity: 128 + Serialized.Sum(each => each.Serialized.Length));
        using var writer = new BinaryWriter(stream, Encoding.UTF8);
        writer.Write((byte)Kind);
        foreach (var text in (ReadOnlySpan<string>)[Target, CallId, ReplyTo, Group])
            writer.Write(text);

        writer.Write7BitEncodedInt(Excluded.Count);
        foreach (var connectionId in Excluded)
            writer.Write(connectionId);

        writer.Write7BitEncodedInt(Serialized.Count);
        foreach (var message in Serialized)
        {
            writer.Write(message.ProtocolName);
            writer.Write7BitEncodedInt(message.Serialized.Length);
            writer.Write(message.Serialized.Span);
        }

        return stream.ToArray();
    }
}
