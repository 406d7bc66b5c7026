using static System.Buffers.Binary.BinaryPrimitives;

namespace HyperToken.Sqlite.Log;

/// <summary>
/// Overwrites the unused middle of a table's pages. When SQLite moves rows to another page, it leaves their bytes there, even with
/// <c>secure_delete</c>. It never reads that part. See https://sqlite.org/fileformat2.html#b_tree_pages.
/// </summary>
/// <param name="file">The database. It must have the latest version of each page, and nobody may write to it meanwhile.</param>
/// <param name="pageBytes">The size of a page.</param>
/// <param name="pageCount">The number of pages in the file.</param>
internal sealed class PageGaps(MainFile file, int pageBytes, long pageCount)
{
    private const byte InteriorPage = 5;
    private const byte LeafPage = 13;
    private const int InteriorHeaderBytes = 12;
    private const int LeafHeaderBytes = 8;

    private const int CellCountOffset = 3;
    private const int ContentStartOffset = 5;
    private const int RightChildOffset = 8;

    private readonly byte[] _page = new byte[pageBytes];
    private readonly Stack<long> _unvisited = [];

    /// <exception cref="InvalidDataException">The table is damaged.</exception>
    public void Erase(long rootPage)
    {
        _unvisited.Push(rootPage);
        for (var visited = 0L; _unvisited.TryPop(out var number); visited++)
        {
            // Page 1 belongs to the schema, and more visits than pages mean a cycle.
            if (number < 2 || number > pageCount || visited > pageCount)
                throw Damage(number);

            Visit(number);
        }

        file.Flush();
    }

    private static InvalidDataException Damage(long page) => new($"its page {page} is damaged.");

    private void Visit(long number)
    {
        var position = (number - 1) * pageBytes;
        file.Read(_page, position);
        var headerBytes = _page[0] switch
        {
            InteriorPage => InteriorHeaderBytes,
            LeafPage => LeafHeaderBytes,
            _ => throw Damage(number),
        };
        var gapStart = headerBytes + (ReadShort(CellCountOffset) * sizeof(ushort));
        var gapEnd = ReadShort(ContentStartOffset) is > 0 and var start ? start : ushort.MaxValue + 1;
        if (gapStart > gapEnd || gapEnd > pageBytes)
            throw Damage(number);

        for (var pointer = headerBytes; pointer < gapStart; pointer += sizeof(ushort))
        {
            // A damaged header could place rows in the gap.
            var cell = ReadShort(pointer);
            if (cell < gapEnd || cell > pageBytes - sizeof(uint))
                throw Damage(number);
            if (_page[0] == InteriorPage)
                _unvisited.Push(ReadUInt32BigEndian(_page.AsSpan(cell)));
        }

        if (_page[0] == InteriorPage)
            _unvisited.Push(ReadUInt32BigEndian(_page.AsSpan(RightChildOffset)));
        if (_page.AsSpan(gapStart..gapEnd).ContainsAnyExcept((byte)0))
            file.Write(new byte[gapEnd - gapStart], position + gapStart);
    }

    private int ReadShort(int offset) => ReadUInt16BigEndian(_page.AsSpan(offset));
}
