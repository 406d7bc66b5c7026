namespace HyperToken.Simulation.Options.Files;

/// <summary>The absences of peers as a file lists them, in seconds from the start of the churn.</summary>
internal sealed record ChurnTrace
{
    public const string Allowed = "a CSV file with the columns peer (a number from 0), leaves and returns (seconds; empty for never); or none";

    private const double LongestSeconds = 1e9;
    private static readonly string[] Columns = ["peer", "leaves", "returns"];

    private readonly CsvFile _file;

    private ChurnTrace(CsvFile file)
    {
        _file = file;
        var rows = file.Rows();
        int[] places = [.. Columns.Select(name => Array.FindIndex(rows[0].Cells, cell => cell.Equals(name, StringComparison.OrdinalIgnoreCase)))];
        if (Array.IndexOf(places, -1) is >= 0 and var missing)
            throw file.Wrong($"has no column {Columns[missing]} in its first row");

        Absences = rows.Skip(1).Select(row => AbsenceIn(row.Line, [.. places.Select(place => row.Cells.ElementAtOrDefault(place) ?? "")])).OrderBy(each => each.Leaves).ToLookup(each => each.Peer);
        if (Absences.SelectMany(ofPeer => ofPeer.Zip(ofPeer.Skip(1))).FirstOrDefault(pair => pair.Second.Leaves <= pair.First.Returns).Second is { } early)
            throw file.Wrong($"has peer {early.Peer} leave in line {early.Line} while it is away");
    }

    public string Path => _file.Path;

    /// <summary>The absences of each peer, in order.</summary>
    public ILookup<int, Absence> Absences { get; }

    /// <exception cref="SimulationOptionsException">The file cannot be read, or is no such table.</exception>
    public static ChurnTrace Read(string path) => new(CsvFile.Read(path, "churnTrace", Allowed));

    public bool Equals(ChurnTrace? other) => _file == other?._file;

    public override int GetHashCode() => Path.GetHashCode(StringComparison.Ordinal);

    private Absence AbsenceIn(int line, string[] cells) =>
        (CsvFile.NumberIn(cells[0]), CsvFile.NumberIn(cells[1]), cells[2].Length == 0 ? LongestSeconds : CsvFile.NumberIn(cells[2])) is
            ( >= 0 and < SimulationOptions.MaxPeers and var peer, >= 0 and var leaves, <= LongestSeconds and var returns) && double.IsInteger(peer) && leaves <= returns
            ? new Absence(line, (int)peer, TimeSpan.FromSeconds(leaves), TimeSpan.FromSeconds(returns))
            : throw _file.Wrong($"has peer '{cells[0]}' leave at '{cells[1]}' and return at '{cells[2]}' in line {line}");

    internal sealed record Absence(int Line, int Peer, TimeSpan Leaves, TimeSpan Returns);
}
