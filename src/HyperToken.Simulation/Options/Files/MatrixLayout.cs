namespace HyperToken.Simulation.Options.Files;

/// <summary>
/// Detects whether a latency matrix has row and column names. Names can be numbers, so a header can look like a row of round trips.
/// </summary>
internal static class MatrixLayout
{
    public const double LongestMs = 120_000;

    private static readonly HashSet<string> Blanks =
        new(["", "-", "--", "\u2013", "\u2014", "x", "n/a", "#n/a", "na", "nan", "null", "none"], StringComparer.OrdinalIgnoreCase);

    public static TimeSpan Unit { get; } = TimeSpan.FromMilliseconds(1);

    /// <summary>Whether a cell is a placeholder for a missing value.</summary>
    public static bool IsBlank(string cell) => Blanks.Contains(cell);

    /// <summary>Whether a line is not a title: it lists the next row's name as a column, or it holds only round trips.</summary>
    public static bool IsFirstRow(string[] cells, string[] next) =>
        IndexOfRowName(next, NamesIn(cells)) >= 0 || HasOnlyRoundTrips(cells);

    /// <summary>Returns the names in the first row, or null if that row holds round trips, and whether the decision is uncertain.</summary>
    public static (string[]? Names, bool IsInDoubt) Of(string[] first, string[] second)
    {
        var names = NamesIn(first);
        if (!HasOnlyRoundTrips(first))
            return (names, false);
        if (IndexOfRowName(second, names) is not (>= 0 and var column))
            return (null, false);

        // A name can look like a placeholder: NA also means North America.
        if (IsBlank(names[column]))
            return (names, false);

        // Without names, the top left cell is part of the diagonal, and looks like the other diagonal cells.
        var corner = RoundTripIn(first[0]);
        var diagonal = RoundTripIn(second.ElementAtOrDefault(column + 1) ?? "");
        var isLikeDiagonal = (corner is null, corner is 0) == (diagonal is null, diagonal is 0);
        if (!isLikeDiagonal || AreConsecutive(names, from: 0) || AreConsecutive(names, from: 1))
            return (names, IsInDoubt: corner is not null);

        // Distinct whole numbers may be ids that serve as names, unless the top left cell holds a number or a word such as N/A.
        var mayBeIds = corner is null && !first[0].Any(char.IsLetter)
            && names.All(name => name.All(char.IsAsciiDigit)) && names.Distinct().Count() == names.Length;
        return mayBeIds ? (names, true) : (null, false);
    }

    /// <summary>Returns the column names up to the first empty one. Later columns hold notes.</summary>
    private static string[] NamesIn(string[] first) => [.. first.Skip(1).TakeWhile(name => name.Length > 0)];

    private static int IndexOfRowName(string[] row, string[] names) =>
        row is [var name, ..] ? Array.FindIndex(names, each => each.Equals(name, StringComparison.OrdinalIgnoreCase)) : -1;

    private static double? RoundTripIn(string cell) =>
        CellNumberParser.GuessTime(cell, Unit) is >= 0 and <= LongestMs and var ms ? ms : null;

    private static bool HasOnlyRoundTrips(string[] cells) =>
        cells.All(cell => IsBlank(cell) || RoundTripIn(cell) is not null) && !cells.All(IsBlank);

    private static bool AreConsecutive(string[] names, int from) => names.Index().All(each => each.Item == $"{from + each.Index}");
}
