using System.Globalization;

namespace HyperToken.Benchmarks;

/// <summary>The numbers in the Markdown tables of RESULTS.md. Rows and columns are found by name, so a table may leave some out.</summary>
internal sealed class RecordedFigures
{
    private readonly Dictionary<(string Table, string Row, string Column), double> _figures = [];

    public RecordedFigures(IEnumerable<string> lines)
    {
        string[]? headings = null;
        foreach (var line in lines)
        {
            if (!line.StartsWith('|'))
                headings = null;
            else if (headings is null)
                headings = CellsOf(line);
            else
                Add(headings, CellsOf(line));
        }
    }

    /// <summary>Returns the first such figure, or null.</summary>
    /// <param name="table">The heading of the first column.</param>
    /// <param name="row">The first cell of the row.</param>
    /// <param name="column">The heading of the column.</param>
    public double? Find(string table, string row, string column) =>
        _figures.TryGetValue((table, row, column), out var figure) ? figure : null;

    private static string[] CellsOf(string line) => [.. line.Trim().Trim('|').Split('|').Select(cell => cell.Trim(' ', '*'))];

    private void Add(string[] headings, string[] cells)
    {
        foreach (var (column, cell) in headings.Zip(cells))
        {
            if (double.TryParse(cell, NumberStyles.Number, CultureInfo.InvariantCulture, out var figure))
                _figures.TryAdd((headings[0], cells[0], column), figure);
        }
    }
}
