using System.Globalization;
using System.Text.RegularExpressions;
using HyperToken.Simulation.UserInput;

namespace HyperToken.Simulation.Options.Files;

/// <summary>Parses the numbers of one table. Only the table's other numbers show whether <c>1.200</c> means 1.2 or 1200.</summary>
internal sealed partial class CellNumberParser
{
    private readonly HashSet<char> _decimalMarks = [];
    private readonly Dictionary<char, (string Number, int Line)> _firstAmbiguous = [];
    private readonly List<string> _warnings = [];

    /// <summary>Scans all numbers of a table to detect its decimal mark.</summary>
    /// <exception cref="SimulationOptionsException">The cells are comma-separated, and a comma in a number is ambiguous.</exception>
    public CellNumberParser(CsvFile file, char separator, IEnumerable<CsvRow> rows, int[] columns)
    {
        foreach (var row in rows)
        {
            Rows++;
            foreach (var column in columns)
                DetectDecimalMark(WithoutUnit(row[column]), row.Line);
        }

        foreach (var (mark, (number, line)) in _firstAmbiguous.Where(each => !_decimalMarks.Contains(each.Key)))
        {
            var found = $"has '{number}' in line {line}";
            var whole = Without(mark, number);

            // Only exactly three digits after the mark are ambiguous, so suggest 1.2 for 1.200, and 1.2340 for 1.234.
            var remedy = $"write {whole} or {(number.EndsWith('0') ? number.TrimEnd('0').TrimEnd(mark) : $"{number}0")}";
            if (IsThousandsSeparator(mark))
                _warnings.Add(file.Warning($"{found}, which is read as {whole}, as other numbers have another decimal mark; {remedy}"));
            else if (separator != ',')
                _warnings.Add(file.Warning(FormattableString.Invariant($"{found}, which is read as {Parse(number)}; {remedy}")));
            else if (mark == ',')
                throw file.Error($"{found}, which may be a decimal comma or a thousands separator; write it without a comma");
        }
    }

    /// <summary>The number of rows scanned.</summary>
    public int Rows { get; }

    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Parses a time before the table's decimal mark is known. An ambiguous mark counts as a decimal mark.</summary>
    public static double? GuessTime(string cell, TimeSpan unit) => Parse(WithoutUnit(cell)) * FactorOf(cell, unit);

    /// <summary>Parses a cell. Returns null if it is not a number.</summary>
    public double? Read(string cell) =>
        Parse(AmbiguousNumber().IsMatch(cell) && cell[^4] is var mark && IsThousandsSeparator(mark) ? Without(mark, cell) : cell);

    /// <summary>
    /// Returns a time in <paramref name="unit"/>, which is also the default for a cell without a unit. Returns null if the cell is not a
    /// time.
    /// </summary>
    public double? ReadTime(string cell, TimeSpan unit) => Read(WithoutUnit(cell)) * FactorOf(cell, unit);

    private static int UnitLength(string cell)
    {
        var length = 0;
        while (length < cell.Length && char.IsAsciiLetter(cell[^(length + 1)]))
            length++;

        return length;
    }

    private static string WithoutUnit(string cell) => cell[..^UnitLength(cell)].TrimEnd();

    private static double? FactorOf(string cell, TimeSpan unit) =>
        UnitLength(cell) is > 0 and var length ? Units.ParseDuration($"1{cell[^length..]}") / unit : 1;

    private static double? Parse(string text)
    {
        if (double.TryParse(text.Replace(',', '.'), NumberStyles.Float, CultureInfo.InvariantCulture, out var number))
            return double.IsFinite(number) ? number : null;

        return Grouped().Match(text) is { Success: true } grouped ? Parse(Without(grouped.Groups["mark"].Value[0], text)) : null;
    }

    private static string Without(char mark, string number) => number.Replace($"{mark}", "", StringComparison.Ordinal);

    private static char OtherThan(char mark) => mark == '.' ? ',' : '.';

    private bool IsThousandsSeparator(char mark) => !_decimalMarks.Contains(mark) && _decimalMarks.Contains(OtherThan(mark));

    /// <summary>
    /// Records the decimal mark that a number implies. A repeated mark separates thousands, which implies the other mark.
    /// </summary>
    private void DetectDecimalMark(string number, int line)
    {
        var last = number.AsSpan().LastIndexOfAny('.', ',');
        if (last < 0 || _decimalMarks.Contains(number[last]))
            return;

        var mark = number[last];
        if (AmbiguousNumber().IsMatch(number))
            _firstAmbiguous.TryAdd(mark, (number, line));
        else if (Parse(number) is not null)
            _decimalMarks.Add(number.AsSpan().Count(mark) == 1 ? mark : OtherThan(mark));
    }

    [GeneratedRegex("^[1-9][0-9]{0,2}[.,][0-9]{3}$")]
    private static partial Regex AmbiguousNumber();

    /// <summary>Matches a number with thousands separators, such as <c>1,234.5</c> or <c>1 234 567</c>.</summary>
    [GeneratedRegex(@"^[1-9][0-9]{0,2}(?<mark>[.,'\u2019\p{Zs}])[0-9]{3}(\k<mark>[0-9]{3})*((?!\k<mark>)[.,][0-9]+)?$")]
    private static partial Regex Grouped();
}
