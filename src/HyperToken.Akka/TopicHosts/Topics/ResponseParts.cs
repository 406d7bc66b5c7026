using System.Buffers.Binary;
using System.Text;

namespace HyperToken.TopicHosts;

/// <summary>
/// Splits a response into parts that fit into Akka.Remote's frames, and reassembles them. Each part starts with the response's id, its
/// length, and the part's offset. A length of -1 marks a text that says why the response was not sent.
/// </summary>
/// <param name="maxBytes">The maximum length of a response.</param>
internal sealed class ResponseParts(int maxBytes)
{
    /// <summary>Akka.Remote allows no frame size below 32,000 bytes, and a frame also holds the paths of both actors.</summary>
    private const int PartBytes = 24 << 10;

    private const int HeaderBytes = sizeof(long) + (2 * sizeof(int));
    private const int Refused = -1;
    private const int MaxReasonLength = 1000;
    private const int MaxUnfinished = 1024;

    /// <summary>The memory limit for the incomplete responses to one request, as a multiple of the maximum length.</summary>
    private const int MemoryLimitFactor = 16;

    private readonly Dictionary<long, (byte[] Bytes, int Filled)> _unfinished = [];
    private long _reserved;

    public bool HasUnfinished => _unfinished.Count > 0;

    public static IEnumerable<byte[]> Split(byte[] response)
    {
        var id = Random.Shared.NextInt64();
        for (var offset = 0; offset < response.Length; offset += PartBytes)
            yield return PartOf(id, response.Length, offset, response.AsSpan(offset, Math.Min(PartBytes, response.Length - offset)));
    }

    public static byte[] EncodeRefusal(string reason) =>
        PartOf(id: 0, Refused, offset: 0, Encoding.UTF8.GetBytes(reason[..Math.Min(reason.Length, MaxReasonLength)]));

    /// <summary>Returns the response if this is its last part, otherwise null.</summary>
    /// <exception cref="InvalidDataException">The response is lost. The message says why.</exception>
    public byte[]? Add(ReadOnlySpan<byte> part)
    {
        if (part.Length < HeaderBytes)
            throw new InvalidDataException("A part of it is malformed.");

        var id = BinaryPrimitives.ReadInt64LittleEndian(part);
        var length = BinaryPrimitives.ReadInt32LittleEndian(part[8..]);
        var offset = BinaryPrimitives.ReadInt32LittleEndian(part[12..]);
        var content = part[HeaderBytes..];
        if (length == Refused)
            throw new InvalidDataException(Encoding.UTF8.GetString(content[..Math.Min(content.Length, MaxReasonLength)]));
        if (offset == 0)
            Begin(id, length);

        // Ignore the rest of a response that has been reported as lost.
        if (!_unfinished.Remove(id, out var response))
            return null;

        var isNext = offset == response.Filled && content.Length <= response.Bytes.Length - offset;
        if (isNext)
            content.CopyTo(response.Bytes.AsSpan(offset));
        if (isNext && offset + content.Length < response.Bytes.Length)
        {
            _unfinished[id] = (response.Bytes, offset + content.Length);
            return null;
        }

        _reserved -= response.Bytes.Length;
        return isNext ? response.Bytes : throw new InvalidDataException("Akka.Remote has lost a part of it.");
    }

    private static byte[] PartOf(long id, int length, int offset, ReadOnlySpan<byte> content)
    {
        var part = new byte[HeaderBytes + content.Length];
        BinaryPrimitives.WriteInt64LittleEndian(part, id);
        BinaryPrimitives.WriteInt32LittleEndian(part.AsSpan(8), length);
        BinaryPrimitives.WriteInt32LittleEndian(part.AsSpan(12), offset);
        content.CopyTo(part.AsSpan(HeaderBytes));
        return part;
    }

    private void Begin(long id, int length)
    {
        if (length < 0 || length > maxBytes)
            throw new InvalidDataException($"It has {length} bytes, and the asker's hypertoken.broadcast.max-payload allows {maxBytes}.");
        if (_unfinished.Count >= MaxUnfinished || _reserved + length > (long)MemoryLimitFactor * maxBytes)
            throw new InvalidDataException("Too many long answers arrive at the same time.");
        if (_unfinished.TryAdd(id, (new byte[length], 0)))
            _reserved += length;
    }
}
