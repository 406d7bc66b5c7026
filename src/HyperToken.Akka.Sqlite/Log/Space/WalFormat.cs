using static System.Buffers.Binary.BinaryPrimitives;

namespace HyperToken.Sqlite;

/// <summary>Reads a -wal file: a header, then frames of one page each. See https://sqlite.org/fileformat2.html#walformat.</summary>
internal static class WalFormat
{
    public const int HeaderBytes = 32;
    public const int FrameHeaderBytes = 24;

    /// <summary>The file's magic number. Its lowest bit is set if the checksums read the content as big-endian.</summary>
    private const uint Magic = 0x377F0682;

    public static int ReadPageBytes(Stream wal) => (int)ReadNumber(wal, position: 8);

    /// <summary>Returns the number of the page in the frame at a position. Pages count from 1.</summary>
    public static uint ReadPageNumber(Stream wal, long frame) => ReadNumber(wal, frame);

    /// <summary>Returns the end of the last commit that SQLite's recovery would accept, or 0.</summary>
    public static long FindCommittedLength(Stream wal)
    {
        var header = new byte[HeaderBytes];
        wal.Position = 0;
        if (wal.ReadAtLeast(header, HeaderBytes, throwOnEndOfStream: false) < HeaderBytes || (ReadUInt32BigEndian(header) & ~1) != Magic)
            return 0;

        var (first, second, committed) = (0u, 0u, 0L);
        Add(header.AsSpan(..24));
        if (!IsSum(header.AsSpan(24)))
            return 0;

        var frame = new byte[FrameHeaderBytes + ReadUInt32BigEndian(header.AsSpan(8))];
        while (wal.ReadAtLeast(frame, frame.Length, throwOnEndOfStream: false) == frame.Length)
        {
            Add(frame.AsSpan(..8));
            Add(frame.AsSpan(FrameHeaderBytes));
            var hasSalt = frame.AsSpan(8..16).SequenceEqual(header.AsSpan(16..24));
            if (!hasSalt || !IsSum(frame.AsSpan(16)))
                break;

            // Only the last frame of a commit names the size of the file.
            if (ReadUInt32BigEndian(frame.AsSpan(4)) != 0)
                committed = wal.Position;
        }

        return committed;

        void Add(ReadOnlySpan<byte> bytes)
        {
            for (; !bytes.IsEmpty; bytes = bytes[8..])
            {
                first += Word(bytes) + second;
                second += Word(bytes[4..]) + first;
            }
        }

        uint Word(ReadOnlySpan<byte> bytes) => (header[3] & 1) == 1 ? ReadUInt32BigEndian(bytes) : ReadUInt32LittleEndian(bytes);

        bool IsSum(ReadOnlySpan<byte> stored) => (ReadUInt32BigEndian(stored), ReadUInt32BigEndian(stored[4..])) == (first, second);
    }

    private static uint ReadNumber(Stream wal, long position)
    {
        Span<byte> bytes = stackalloc byte[sizeof(uint)];
        wal.Position = position;
        wal.ReadExactly(bytes);
        return ReadUInt32BigEndian(bytes);
    }
}
