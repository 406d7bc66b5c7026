namespace HyperToken.Simulation.Options.Files;

/// <summary>Latencies from a table of round trips in ms, with the names of the places in its first row and its first column.</summary>
internal sealed record MeasuredLatency : LatencyOptions
{
    public const string Prefix = "file:";

    private const string Allowed = "a CSV file with names in the first row and column, and round trips of 0 to 120000 ms between them";
    private const double LongestMs = 120_000;
    private const int ShortestMicros = 1_000;

    private readonly CsvFile _file;

    private MeasuredLatency(CsvFile file)
    {
        _file = file;
        var rows = file.Rows();
        string[] names = [.. rows[0].Cells.Skip(1).TakeWhile(name => name.Length > 0)];
        if (names.Length == 0 || rows.Length - 1 != names.Length)
            throw file.Wrong($"names {names.Length} places in its first row, and has {rows.Length - 1} rows below it");

        var roundTrips = rows.Skip(1).Select((row, place) => RoundTripsIn(row, names[place], names.Length)).ToArray();
        Micros = new int[names.Length, names.Length];
        for (var from = 0; from < names.Length; from++)
        {
            for (var to = 0; to < names.Length; to++)
            {
                // Published tables leave out the diagonal, and some leave out one half.
                var roundTrip = roundTrips[from][to] ?? roundTrips[to][from] ?? (from == to ? 0 : throw file.Wrong($"has no round trip between {names[from]} and {names[to]}"));
                Micros[from, to] = Math.Max(ShortestMicros, (int)(roundTrip * 500));
            }
        }
    }

    public string Path => _file.Path;

    /// <summary>The one-way latencies from each row's place to each column's place.</summary>
    public int[,] Micros { get; }

    /// <exception cref="SimulationOptionsException">The file cannot be read, or is no such table.</exception>
    public static MeasuredLatency Read(string path) => new(CsvFile.Read(path, "latency", Allowed));

    public bool Equals(MeasuredLatency? other) => _file == other?._file;

    public override int GetHashCode() => Path.GetHashCode(StringComparison.Ordinal);

    private double?[] RoundTripsIn((int Line, string[] Cells) row, string name, int places)
    {
        if (!row.Cells[0].Equals(name, StringComparison.OrdinalIgnoreCase))
            throw _file.Wrong($"begins line {row.Line} with '{row.Cells[0]}', where the order of the first row has '{name}'");

        return [.. Enumerable.Range(1, places).Select(column => row.Cells.ElementAtOrDefault(column) switch
        {
            null or "" or "-" => (double?)null,
            var cell => CsvFile.NumberIn(cell) is >= 0 and <= LongestMs and var ms ? ms : throw _file.Wrong($"has '{cell}' in line {row.Line}"),
        })];
    }
}
