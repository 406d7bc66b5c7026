using System.Globalization;
using HyperToken.UserInput;
using Microsoft.VisualBasic.FileIO;

namespace HyperToken.Simulation.Options.Files;

/// <summary>A table as a spreadsheet saves it: with commas, or with semicolons or tabs and perhaps decimal commas. Lines that begin with # are comments.</summary>
/// <param name="Path">The file.</param>
/// <param name="Text">Its content.</param>
/// <param name="Setting">The setting that names it, for errors.</param>
/// <param name="Allowed">What the file should look like, for errors.</param>
internal sealed record CsvFile(string Path, string Text, string Setting, string Allowed)
{
    private const long MaxBytes = 256 << 20;

    /// <exception cref="SimulationOptionsException">The file cannot be read.</exception>
    public static CsvFile Read(string path, string setting, string allowed)
    {
        var file = new CsvFile(path, "", setting, allowed);
        try
        {
            // A file that is read for every run of a sweep cannot be a pipe, and those have no length.
            return new FileInfo(path).Length is > 0 and <= MaxBytes ? file with { Text = SavedText.Read(path) } : throw file.Wrong("is empty, or longer than 256 MiB");
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw file.Wrong($"cannot be read: {unreadable.Message.TrimEnd('.')}");
        }
    }

    /// <summary>Returns the rows with content, each with the number of its line.</summary>
    public (int Line, string[] Cells)[] Rows()
    {
        if (Text.Contains('\0', StringComparison.Ordinal))
            throw Wrong(SavedText.ProblemOf("\0")!.TrimEnd('.'));

        var lines = Text.Split('\n').Select((text, index) => (Text: text, Number: index + 1))
            .Where(line => line.Text.TrimStart(' ', '"') is not ['#', ..] && !line.Text.StartsWith("sep=", StringComparison.Ordinal) && line.Text.AsSpan().ContainsAnyExcept(" \t,;\""))
            .ToArray();
        var separator = lines is [var first, ..] ? "\t;".FirstOrDefault(first.Text.Contains, ',') : throw Wrong("has no rows");
        var rows = lines.Select(line => (line.Number, Cells: CellsOf(line.Text, separator) ?? throw Wrong($"has a wrong quotation mark in line {line.Number}"))).ToArray();
        foreach (var (number, cells) in rows)
        {
            if (cells.Skip(rows[0].Cells.Length).Any(cell => cell.Length > 0))
                throw Wrong($"has more cells in line {number} than in its first row; with decimal commas, part the cells by semicolons");
            if (separator == ',' && cells.FirstOrDefault(cell => cell is [.., ',', _, _, _] && NumberIn(cell) is not null) is { } unclear)
                throw Wrong($"has '{unclear}' in line {number}, which may be a decimal comma or part the thousands; write it without a comma");
        }

        return rows;
    }

    /// <summary>Returns null if the cell is no number.</summary>
    public static double? NumberIn(string cell) =>
        double.TryParse(cell.Replace(',', '.'), NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number) ? number : null;

    public SimulationOptionsException Wrong(string problem) => new(Setting, $"names {Path}, which {problem}", Allowed);

    private static string[]? CellsOf(string line, char separator)
    {
        // The parser is slow, and large matrices have no quotes.
        if (!line.Contains('"', StringComparison.Ordinal))
            return line.Split(separator, StringSplitOptions.TrimEntries);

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
}
