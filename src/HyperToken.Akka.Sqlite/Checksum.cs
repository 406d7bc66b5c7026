using System.Buffers.Binary;
using System.Numerics;

namespace HyperToken.Sqlite;

/// <summary>The CRC-32C of a row. SQLite notices damage to its own structures, but not to the values in them.</summary>
internal static class Checksum
{
    public static long Of(ReadOnlySpan<byte> bytes, params ReadOnlySpan<ulong> numbers)
    {
        var sum = uint.MaxValue;
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
            sum = BitOperations.Crc32C(sum, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        foreach (var rest in bytes)
            sum = BitOperations.Crc32C(sum, rest);
        foreach (var number in numbers)
            sum = BitOperations.Crc32C(sum, number);

        return ~sum;
    }
}
