using System.Globalization;

namespace HyperToken.Benchmarks.Publishing;

/// <summary>The table of one metric: a row for each case, and columns for the systems and for their ratios to their baselines.</summary>
/// <param name="title">The heading of the first column, by which the table is found in RESULTS.md.</param>
/// <param name="moreIsBetter">Whether the higher figure wins.</param>
/// <param name="isMain">Whether <see cref="MainRatios"/> watches it.</param>
internal sealed class Table(string title, bool moreIsBetter = false, bool isMain = true)
{
    private const string Dash = "–";

    private readonly OrderedDictionary<string, Dictionary<Contender, List<double>>> _rows = [];

    public string Title => title;

    public bool IsMain => isMain;

    public bool IsEmpty => _rows.Count == 0;

    public static string Line(string[] cells) => $"| {string.Join(" | ", cells)} |";

    /// <summary>
    /// Formats a cell. Small ratios get a third decimal, so that rounding does not look like a change when they are read back.
    /// </summary>
    public static string Cell(double? figure) =>
        figure?.ToString(figure switch { >= 100 => "#,0", >= 10 => "0.0", >= 0.1 => "0.00", _ => "0.000" }, CultureInfo.InvariantCulture)
        ?? Dash;

    /// <summary>Adds the figure of the next round, if there is one.</summary>
    public void Add(string row, Contender system, double? figure)
    {
        if (figure is not { } value)
            return;

        _rows.TryAdd(row, []);
        _rows[row].TryAdd(system, []);
        _rows[row][system].Add(value);
    }

    public IEnumerable<Ratio> RatiosOf(Pairing pairing) => _rows.Keys.Select(row => RatioOf(row, pairing)).OfType<Ratio>();

    public IEnumerable<string> Markdown(IReadOnlyList<Contender> systems)
    {
        var compared = Pairing.Among(systems).ToList();
        string[] columns =
        [
            .. systems.Select(system => system.Title),
            .. compared.SelectMany(pairing => (string[])[pairing.Title, "worst round"]),
        ];
        yield return Line([title, .. columns]);
        yield return $"|---|{string.Concat(columns.Select(_ => "--:|"))}";
        foreach (var (row, rounds) in _rows)
        {
            var medians = systems.Select(system => rounds.TryGetValue(system, out var figures) ? Ratio.MedianOf(figures) : (double?)null);
            var ratios = compared.Select(pairing => RatioOf(row, pairing)).SelectMany(ratio => (double?[])[ratio?.Median, ratio?.Worst]);
            yield return Line([row, .. medians.Concat(ratios).Select(Cell)]);
        }
    }

    public Ratio? RatioOf(string row, Contender system, Contender baseline) =>
        _rows.TryGetValue(row, out var rounds) && rounds.TryGetValue(system, out var ours) && rounds.TryGetValue(baseline, out var theirs)
            ? new Ratio(row, moreIsBetter, [.. theirs.Zip(ours)])
            : null;

    private Ratio? RatioOf(string row, Pairing pairing) => RatioOf(row, pairing.System, pairing.Baseline);
}
