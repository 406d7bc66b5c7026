using System.Buffers.Binary;
using System.Text;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace HyperToken.Caching;

/// <summary>
/// The format of one message on the topic: a kind byte and, for <see cref="InvalidationsKind"/>, any number of records. A record is a UTF-8
/// channel name and a serialized <see cref="BackplaneMessage"/>, each prefixed with its length (4 bytes, little-endian).
/// </summary>
internal static class Batch
{
    /// <summary>
    /// The topic of all caches. With one topic, a node needs only one subscription, and cache names need not be valid topic names.
    /// </summary>
    public const string Topic = "hypertoken.fusioncache";

    public const byte InvalidationsKind = 1;

    /// <summary>The kind byte of a notice that the publisher has discarded invalidations.</summary>
    public const byte LossKind = 2;

    public static byte[] RecordOf(string channel, BackplaneMessage message)
    {
        var channelLength = Encoding.UTF8.GetByteCount(channel);
        var body = BackplaneMessage.ToByteArray(message);
        var record = new byte[sizeof(int) + channelLength + sizeof(int) + body.Length];
        BinaryPrimitives.WriteInt32LittleEndian(record, channelLength);
        Encoding.UTF8.GetBytes(channel, record.AsSpan(sizeof(int)));
        BinaryPrimitives.WriteInt32LittleEndian(record.AsSpan(sizeof(int) + channelLength), body.Length);
        body.CopyTo(record, record.Length - body.Length);
        return record;
    }

    /// <summary>Returns the records, or null if the kind is <see cref="LossKind"/>. Throws if the batch is malformed.</summary>
    public static List<(string Channel, BackplaneMessage Message)>? Read(ReadOnlySpan<byte> batch)
    {
        if (batch is [LossKind])
            return null;
        if (batch is not [InvalidationsKind, .. var rest])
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
