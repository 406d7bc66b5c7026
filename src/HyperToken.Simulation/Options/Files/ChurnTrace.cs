namespace HyperToken.Simulation.Options.Files;

/// <summary>The absences of peers as a file lists them, in seconds from the start of the churn.</summary>
internal sealed record ChurnTrace
{
    public const string Allowed =
        "a CSV file with the columns peer (a number from 0), leaves and returns (seconds; empty for never); or none";

    private const double LongestSeconds = 1e9;
    private static readonly TimeSpan Unit = TimeSpan.FromSeconds(1);
    private static readonly string[] Columns = ["peer", "leaves", "returns"];

    private readonly CsvFile _file;

    /// <summary>All absences, sorted by peer and then by time.</summary>
    private readonly List<Absence> _absences;

    private ChurnTrace(CsvFile file)
    {
        _file = file;
        var table = new CsvTable(file, (cells, _) => !ColumnIndexesIn(cells).Contains(-1));
        var columnIndexes = ColumnIndexesIn(table.FirstRow);
        if (Array.IndexOf(columnIndexes, -1) is >= 0 and var missing)
            throw file.Error($"has no column {Columns[missing]} in its first row");

        var rows = table.Rows().Skip(1);
        var parser = new CellNumberParser(file, table.Separator, rows, columnIndexes);
        _absences = new List<Absence>(parser.Rows);
        _absences.AddRange(
            rows.Select(row => AbsenceIn(row.Line, row[columnIndexes[0]], row[columnIndexes[1]], row[columnIndexes[2]], parser)));
        _absences.Sort(Absence.Order);
        foreach (var (earlier, later) in _absences.Zip(_absences.Skip(1)))
        {
            if (later.Peer == earlier.Peer && later.Leaves < earlier.Returns)
                throw file.Error($"has peer {later.Peer} leave in line {later.Line} while it is away");
        }

        FirstLeave = _absences.Min(each => (TimeSpan?)each.Leaves);
        Warnings = [.. table.Warnings, .. parser.Warnings];
    }

    public string Path => _file.Path;

    public int? HighestPeer => _absences is [.., var last] ? last.Peer : null;

    public TimeSpan? FirstLeave { get; }

    public IReadOnlyList<string> Warnings { get; }

    /// <exception cref="SimulationOptionsException">The file cannot be read, or is not a valid table.</exception>
    public static ChurnTrace Read(string path) => new CsvFile(path, "churnTrace", Allowed).Load(file => new ChurnTrace(file));

    /// <summary>Returns a peer's absences in order.</summary>
    public IEnumerable<Absence> AbsencesOf(int peer)
    {
        // The key sorts before all absences of the peer and matches none, so the search always returns a complement.
        var first = ~_absences.BinarySearch(new Absence(Line: 0, peer, TimeSpan.MinValue, TimeSpan.MinValue), Absence.Order);
        return _absences.Skip(first).TakeWhile(each => each.Peer == peer);
    }

    public bool Equals(ChurnTrace? other) => _file == other?._file;

    public override int GetHashCode() => Path.GetHashCode(StringComparison.Ordinal);

    private static int[] ColumnIndexesIn(string[] cells) =>
        [.. Columns.Select(name => Array.FindIndex(cells, cell => cell.Equals(name, StringComparison.OrdinalIgnoreCase)))];

    private Absence AbsenceIn(int line, string peer, string leaves, string returns, CellNumberParser parser) =>
        parser.Read(peer) is >= 0 and < SimulationOptions.MaxPeers and var index && double.IsInteger(index)
        && parser.ReadTime(leaves, Unit) is >= 0 and var from
        && (returns.Length == 0 ? LongestSeconds : parser.ReadTime(returns, Unit)) is <= LongestSeconds and var until && from <= until
            ? new Absence(line, (int)index, TimeSpan.FromSeconds(from), TimeSpan.FromSeconds(until))
            : throw _file.Error($"has peer '{peer}' leave at '{leaves}' and return at '{returns}' in line {line}");

    internal readonly record struct Absence(int Line, int Peer, TimeSpan Leaves, TimeSpan Returns)
    {
        public static Comparer<Absence> Order { get; } = Comparer<Absence>.Create(
            (a, b) => (a.Peer, a.Leaves, a.Returns, a.Line).CompareTo((b.Peer, b.Leaves, b.Returns, b.Line)));
    }
}
