using CsvHelper;

namespace HyperToken.Simulation.Options.Files;

/// <summary>The rows of a table as a spreadsheet saves it: with commas, semicolons or tabs, and perhaps below a title.</summary>
internal sealed class CsvTable
{
    private const int MaxTitleLines = 50;

    /// <summary>
    /// The cell separators, in the order in which they are tried. The comma comes last, because tables with another separator may have
    /// decimal commas.
    /// </summary>
    private const string Separators = "\t;,";

    private readonly CsvFile _file;
    private readonly int _firstLine;
    private readonly bool _hasTitle;

    /// <param name="file">The file.</param>
    /// <param name="isFirstRow">Distinguishes the first row from a title, given its cells and those of the next line.</param>
    /// <exception cref="SimulationOptionsException">The file has no table.</exception>
    public CsvTable(CsvFile file, Func<string[], string[], bool> isFirstRow)
    {
        _file = file;
        var lines = file.Lines().Take(MaxTitleLines + 1).ToArray();
        var separators = Separators + file.NamedSeparator();
        var starts =
            from index in Enumerable.Range(0, Math.Min(lines.Length, MaxTitleLines))
            from separator in separators
            let next = index + 1 < lines.Length ? CellsOf(lines[index + 1].Text, separator) : null
            where CellsOf(lines[index].Text, separator) is [_, _, ..] cells && isFirstRow(cells, next ?? [])
            select ((int Index, char Separator)?)(index, separator);

        // If no row matches, assume that the table starts at the first line, because errors about that line are the most useful.
        (var first, Separator) = starts.FirstOrDefault() ?? (0, SeparatorOfFirst(lines, separators));
        _firstLine = lines[first].Number;
        _hasTitle = first > 0;
        FirstRow = CellsOf(lines[first]);
    }

    public char Separator { get; }

    public string[] FirstRow { get; }

    /// <summary>Warns about a skipped title, because it may name a different unit than the parser assumes.</summary>
    public IEnumerable<string> Warnings => _hasTitle
        ? [_file.Warning($"has text above line {_firstLine}, which is skipped with any unit that it names; begin such lines with #")]
        : [];

    /// <summary>Reads the rows with content from the file, the first one included.</summary>
    public IEnumerable<CsvRow> Rows()
    {
        foreach (var line in _file.Lines().SkipWhile(line => line.Number < _firstLine))
        {
            var row = new CsvRow(line.Number, CellsOf(line));
            if (row.Width > FirstRow.Length)
            {
                throw _file.Error(
                    $"has more cells in line {row.Line} than in line {_firstLine}; with decimal commas, separate the cells by semicolons");
            }

            if (row.Width > 0)
                yield return row;
        }
    }

    /// <summary>Splits one line, so that an open quote in a title cannot swallow the table. Returns null if its quotes are wrong.</summary>
    private static string[]? CellsOf(string line, char separator)
    {
        var isMalformed = false;
        using var reader = CsvReader.FromText(line, new CsvReaderOptions
        {
            Separator = separator,
            HasHeader = false,
            TrimWhitespace = true,

            // A quote inside an unquoted name or note is just a character.
            OnMalformedRecord = record => isMalformed |= record.Reason != CsvMalformedReason.StrayQuote,
        });

        // The reader trims only ASCII, and cells copied from web pages have no-break spaces.
        return reader.Read() && !isMalformed ? [.. reader.Current.ToArray().Select(cell => cell.Trim())] : null;
    }

    private string[] CellsOf((int Number, string Text) line) =>
        CellsOf(line.Text, Separator) ?? throw _file.Error($"has a wrong quotation mark in line {line.Number}");

    private char SeparatorOfFirst((int Number, string Text)[] lines, string separators) => lines switch
    {
        [] => throw _file.Error("has no rows"),
        [var first, ..] when separators.Any(first.Text.Contains) => separators.First(first.Text.Contains),
        [var first, ..] => throw _file.Error($"has no commas, semicolons or tabs in line {first.Number}"),
    };
}

internal readonly record struct CsvRow(int Line, string[] Cells)
{
    /// <summary>The number of cells, without the empty ones at the end.</summary>
    public int Width => Cells.AsSpan().LastIndexOfAnyExcept("") + 1;

    /// <summary>Returns a cell, or an empty string after the end of the row.</summary>
    public string this[int column] => column < Cells.Length ? Cells[column] : "";
}
