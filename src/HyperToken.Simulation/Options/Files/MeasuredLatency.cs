namespace HyperToken.Simulation.Options.Files;

/// <summary>Latencies from a table of round trips in ms between places (regions or hosts).</summary>
internal sealed record MeasuredLatency : LatencyOptions
{
    public const string Prefix = "file:";

    private const string Allowed = "a CSV file with names in the first row and column, and round trips of 0 to 120000 ms between them";

    private readonly CsvFile _file;

    private MeasuredLatency(CsvFile file)
    {
        var reader = new MatrixReader(file);
        _file = file;
        Micros = reader.ReadMicros();
        Warnings = [.. reader.Warnings];
    }

    public string Path => _file.Path;

    /// <summary>The one-way latencies from each row's place to each column's place.</summary>
    public int[,] Micros { get; }

    public IReadOnlyList<string> Warnings { get; }

    /// <exception cref="SimulationOptionsException">The file cannot be read, or is not a valid table.</exception>
    public static MeasuredLatency Read(string path) => new CsvFile(path, "latency", Allowed).Load(file => new MeasuredLatency(file));

    public bool Equals(MeasuredLatency? other) => _file == other?._file;

    public override int GetHashCode() => Path.GetHashCode(StringComparison.Ordinal);
}
