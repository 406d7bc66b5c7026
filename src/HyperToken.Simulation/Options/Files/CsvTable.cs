using Microsoft.VisualBasic.FileIO;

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

    private static string[]? CellsOf(string line, char separator)
    {
        // TextFieldParser is slow, and only needed for quotes around a separator or another quote.
        var cells = line.Split(separator, StringSplitOptions.TrimEntries);
        for (var column = 0; column < cells.Length; column++)
        {
            if (cells[column] is ['"', .. var inner, '"'] && !inner.Contains('"', StringComparison.Ordinal))
                cells[column] = inner.Trim();
            else if (cells[column].Contains('"', StringComparison.Ordinal))
                return Parse(line, separator);
        }

        return cells;
    }

    private static string[]? Parse(string line, char separator)
    {
        try
        {
            using var parser = new TextFieldParser(new StringReader(line)) { Delimiters = [$"{separator}"] };
            return parser.ReadFields();
        }
        catch (MalformedLineException)
        {
            return null;
        }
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
