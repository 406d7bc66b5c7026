using static System.Buffers.Binary.BinaryPrimitives;

namespace HyperToken.Sqlite.Log;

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

        var sum1 = 0u;
        var sum2 = 0u;
        var committed = 0L;
        AddToChecksum(header.AsSpan(..24));
        if (!MatchesChecksum(header.AsSpan(24)))
            return 0;

        var frame = new byte[FrameHeaderBytes + ReadUInt32BigEndian(header.AsSpan(8))];
        while (wal.ReadAtLeast(frame, frame.Length, throwOnEndOfStream: false) == frame.Length)
        {
            AddToChecksum(frame.AsSpan(..8));
            AddToChecksum(frame.AsSpan(FrameHeaderBytes));
            var saltMatches = frame.AsSpan(8..16).SequenceEqual(header.AsSpan(16..24));
            if (!saltMatches || !MatchesChecksum(frame.AsSpan(16)))
                break;

            // Only the last frame of a commit has a non-zero value here: the page count of the main file.
            if (ReadUInt32BigEndian(frame.AsSpan(4)) != 0)
                committed = wal.Position;
        }

        return committed;

        void AddToChecksum(ReadOnlySpan<byte> bytes)
        {
            for (; !bytes.IsEmpty; bytes = bytes[8..])
            {
                sum1 += Word(bytes) + sum2;
                sum2 += Word(bytes[4..]) + sum1;
            }
        }

        uint Word(ReadOnlySpan<byte> bytes) => (header[3] & 1) == 1 ? ReadUInt32BigEndian(bytes) : ReadUInt32LittleEndian(bytes);

        bool MatchesChecksum(ReadOnlySpan<byte> stored) =>
            (ReadUInt32BigEndian(stored), ReadUInt32BigEndian(stored[4..])) == (sum1, sum2);
    }

    private static uint ReadNumber(Stream wal, long position)
    {
        Span<byte> bytes = stackalloc byte[sizeof(uint)];
        wal.Position = position;
        wal.ReadExactly(bytes);
        return ReadUInt32BigEndian(bytes);
    }
}
