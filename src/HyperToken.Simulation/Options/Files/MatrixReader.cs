using System.Globalization;

namespace HyperToken.Simulation.Options.Files;

/// <summary>Converts a CSV matrix of round trips between places (regions or hosts) to one-way latencies, row by row.</summary>
internal sealed class MatrixReader
{
    private const int ShortestMicros = 1_000;
    private const int Blank = -1;

    private readonly CsvFile _file;
    private readonly CsvTable _table;
    private readonly string[]? _names;
    private readonly bool _isHeaderAmbiguous;
    private readonly CellNumberParser _parser;

    /// <exception cref="SimulationOptionsException">The file is not a valid table.</exception>
    public MatrixReader(CsvFile file)
    {
        _file = file;
        _table = new CsvTable(file, MatrixLayout.IsFirstRow);
        (_names, _isHeaderAmbiguous) = MatrixLayout.Of(_table.FirstRow, _table.Rows().ElementAtOrDefault(1).Cells ?? []);
        _parser = new CellNumberParser(
            file, _table.Separator, Rows, [.. Enumerable.Range(HeaderSize, _names?.Length ?? _table.FirstRow.Length)]);
    }

    public IEnumerable<string> Warnings => _table.Warnings.Concat(_parser.Warnings).Concat(HeaderWarnings().Select(_file.Warning));

    /// <summary>The number of rows and columns that hold names.</summary>
    private int HeaderSize => _names is null ? 0 : 1;

    private int Places => _names?.Length ?? _parser.Rows;

    private IEnumerable<CsvRow> Rows => _table.Rows().Skip(HeaderSize);

    /// <exception cref="SimulationOptionsException">The file is not a valid table.</exception>
    public int[,] ReadMicros()
    {
        CheckSize();
        var micros = new int[Places, Places];
        foreach (var (from, row) in _names is null ? Rows.Index() : RowsByName(_names))
        {
            for (var to = 0; to < Places; to++)
                micros[from, to] = MicrosIn(row[HeaderSize + to], row.Line);
        }

        // Published tables leave out the diagonal, and some leave out one half.
        for (var from = 0; from < Places; from++)
        {
            for (var to = 0; to < Places; to++)
            {
                if (micros[from, to] == Blank)
                    micros[from, to] = from == to ? ShortestMicros : micros[to, from];
                if (micros[from, to] == Blank)
                    throw _file.Error($"has no round trip between {NameOf(from)} and {NameOf(to)}");
            }
        }

        return micros;
    }

    private void CheckSize()
    {
        if (_names is null && Rows.Max(row => row.Width) is var width && (width > Places || _table.FirstRow.Length < Places))
            throw _file.Error($"has no names, {width} columns and {Places} rows");
        if (Places == 0 || _parser.Rows < Places)
            throw _file.Error($"names {Places} places in its first row, and has {_parser.Rows} rows below it");

        // Each pair of places needs a digit and a separator. A small file must not cause the allocation of a huge matrix.
        if ((long)Places * (Places - 1) > _file.Bytes)
            throw _file.Error($"has {Places} places, and too few round trips for them");
    }

    private IEnumerable<(int Place, CsvRow Row)> RowsByName(string[] names)
    {
        var places = names.Index().ToLookup(each => each.Item, each => each.Index, StringComparer.OrdinalIgnoreCase);
        var isRead = new bool[names.Length];
        foreach (var (index, row) in Rows.Index())
        {
            var place = places[row[0]].ToArray() switch
            {
                [] => throw UnknownNameError(row, names),
                [var only] => only,
                var several when several.Contains(index) => index,
                _ => throw _file.Error($"names '{row[0]}' twice, so its rows need the order of its columns; see line {row.Line}"),
            };
            if (isRead[place])
                throw _file.Error($"has a second row for '{row[0]}' in line {row.Line}");

            isRead[place] = true;
            yield return (place, row);
        }
    }

    private SimulationOptionsException UnknownNameError(CsvRow row, string[] names)
    {
        // Composed and decomposed accents look the same, and the program runs without the Unicode tables that would normalize them.
        var hasAccents = (row[0] + string.Concat(names)).Select(char.GetUnicodeCategory).Contains(UnicodeCategory.NonSpacingMark);
        var hint = hasAccents ? "; some accents are separate characters, so copy the name from there" : "";
        return _file.Error($"begins line {row.Line} with '{row[0]}', which is not a name in its first row{hint}");
    }

    /// <summary>Converts a round trip in ms to a one-way latency in µs.</summary>
    private int MicrosIn(string cell, int line) => MatrixLayout.IsBlank(cell) ? Blank
        : _parser.ReadTime(cell, MatrixLayout.Unit) is >= 0 and <= MatrixLayout.LongestMs and var roundTrip
            ? Math.Max(ShortestMicros, (int)(roundTrip * 500))
            : throw _file.Error($"has '{cell}' in line {line}");

    private string NameOf(int place) => _names?[place] ?? $"place {place + 1}";

    private IEnumerable<string> HeaderWarnings()
    {
        if (_names is null)
            yield return $"has no names, and is read as {Places} places; if its first row holds names, begin it with the word from";
        if (_isHeaderAmbiguous)
        {
            yield return $"has only numbers in its first row and column, which are read as the names of {Places} places; "
                + "if they are names, begin the row with the word from, and otherwise add names";
        }
    }
}
