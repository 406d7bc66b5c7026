using System.Buffers.Binary;
using System.Text;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace HyperToken.Caching;

/// <summary>
/// The bytes of one message on the topic: a kind, and for <see cref="Invalidations"/> any number of records. A record is a channel's name
/// in UTF-8 and a <see cref="BackplaneMessage"/> in its own byte form, each after its length in four little-endian bytes.
/// </summary>
internal static class Batch
{
    /// <summary>All caches share a topic, so a node needs one subscription however many it has, and any name will do for a cache.</summary>
    public const string Topic = "hypertoken.fusioncache";

    public const byte Invalidations = 1;

    /// <summary>The publisher has had to discard invalidations.</summary>
    public const byte Loss = 2;

    public static byte[] RecordOf(string channel, BackplaneMessage message)
    {
        var (name, body) = (Encoding.UTF8.GetByteCount(channel), BackplaneMessage.ToByteArray(message));
        var record = new byte[sizeof(int) + name + sizeof(int) + body.Length];
        BinaryPrimitives.WriteInt32LittleEndian(record, name);
        Encoding.UTF8.GetBytes(channel, record.AsSpan(sizeof(int)));
        BinaryPrimitives.WriteInt32LittleEndian(record.AsSpan(sizeof(int) + name), body.Length);
        body.CopyTo(record, record.Length - body.Length);
        return record;
    }

    /// <summary>Returns the records, or null for a <see cref="Loss"/>. It throws if the bytes are no batch.</summary>
    public static List<(string Channel, BackplaneMessage Message)>? Read(ReadOnlySpan<byte> batch)
    {
        if (batch is [Loss])
            return null;
        if (batch is not [Invalidations, .. var rest])
            throw new FormatException("The message is of an unknown kind.");

        List<(string, BackplaneMessage)> records = [];
        while (!rest.IsEmpty)
            records.Add((Encoding.UTF8.GetString(Take(ref rest)), BackplaneMessage.FromByteArray(Take(ref rest).ToArray())));

        return records;
    }

    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> rest)
    {
        var field = rest.Slice(sizeof(int), BinaryPrimitives.ReadInt32LittleEndian(rest));
        rest = rest[(sizeof(int) + field.Length)..];
        return field;
    }
}
