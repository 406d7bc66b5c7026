namespace HyperToken.Node.Tests.Simulate;

/// <summary>Latency matrices and churn traces that are ambiguous or large.</summary>
public sealed class SavedTableTests
{
    private const string Matrix = "--latency=file:";
    private const string Trace = "--churn-trace=";
    private static readonly string[] Simulate = ["simulate", "--peers", "12", "--broadcasts", "6", "--rate", "1", "--json"];

    [Theory]
    [InlineData(Matrix, "from\tA\tB\nA\t\t1,200\nB\t1,200\t", "'1,200' in line 2, which is read as 1.2; write 1200 or 1,2")]
    [InlineData(Matrix, "from;A;B\nA;;1.200\nB;1.200;", "'1.200' in line 2, which is read as 1.2; write 1200 or 1.2")]
    [InlineData(Matrix, "from;A;B\nA;;80,5\nB;1.234;", "'1.234' in line 3, which is read as 1234")]
    [InlineData(Matrix, "0,80,200\n80,0,120\n200,120,0", "has no names, and is read as 3 places")]
    [InlineData(Matrix, ",80,200\n80,,120\n200,120,", "only numbers in its first row and column, which are read as the names of 2 places")]
    [InlineData(Matrix, "Pings in seconds\n\n,A,B\nA,,2\nB,2,", "text above line 3, which is skipped")]
    [InlineData(Trace, "peer;leaves;returns\n1;1;1.200", "'1.200' in line 2, which is read as 1.2")]
    [InlineData(Trace, "peer,leaves,returns\n1,1200,1500", ": no absence falls into the run. The first begins at 1200 s")]
    [InlineData(Trace, "peer,leaves,returns\n1,12,15", "perhaps no absence falls into the run")]
    [InlineData(Trace, "peer,leaves,returns", "lists no absence")]
    public async Task An_ambiguous_table_should_cause_one_warning_and_still_be_used(string option, string table, string said)
    {
        using var file = new TemporaryFile(table);
        var (exitCode, _, error) = await Verb.RunAsync([.. Simulate, "--seeds", "2", option + file.Path]);

        Assert.Equal(ExitCode.Success, exitCode);
        Assert.Contains(said, Assert.Single(error.Split('\n'), line => line.Contains(file.Path, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(Matrix, "from,A,B\nA,,1.200\nB,1.200,")]
    [InlineData(Matrix, "from\tA\tB\nA\t0.045\t1.200\nB\t1.200\t")]
    [InlineData(Matrix, "sep=,\n# Pings\n,0,1\n0,,80\n1,80,")]
    [InlineData(Trace, "peer,leaves,returns\n1,1200,1500\n2,5,6")]
    [InlineData(Trace, "peer,leaves,returns\n1,20,25", "--claims=1", "--claim-time=30")]
    [Trait("Category", "Slow")]
    public async Task A_clear_table_should_get_no_warning(string option, string table, params string[] more)
    {
        using var file = new TemporaryFile(table);
        var (exitCode, _, error) = await Verb.RunAsync([.. Simulate, option + file.Path, .. more]);

        Assert.Equal(ExitCode.Success, exitCode);
        Assert.DoesNotContain(file.Path, error);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    [InlineData(Matrix)]
    [InlineData(Trace)]
    public async Task A_large_table_should_serve_a_sweep_under_a_heap_of_256_MiB(string option)
    {
        using var file = new TemporaryFile("");
        await File.WriteAllLinesAsync(file.Path, option == Matrix ? MatrixOf(places: 2_500) : TraceOf(rows: 1_000_000));
        var smallHeap = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "0x10000000" };

        using var node = NodeProcess.StartWith(smallHeap, [.. Simulate, "--size", "1,2,3,4,5,6,7,8,9,10,11,12", option + file.Path]);

        Assert.True(await node.ExitAsync() == ExitCode.Success, node.Error);
    }

    private static IEnumerable<string> MatrixOf(int places)
    {
        var roundTrips = string.Join(',', Enumerable.Repeat("123.5", places));
        var names = Enumerable.Range(0, places).Select(place => $"host{place}").ToArray();
        return names.Select(name => $"{name},{roundTrips}").Prepend($"from,{string.Join(',', names)}");
    }

    private static IEnumerable<string> TraceOf(int rows) =>
        Enumerable.Range(0, rows).Select(row => $"{row % 10},{2 * row}.5,{(2 * row) + 3}.25").Prepend("peer,leaves,returns");
}
