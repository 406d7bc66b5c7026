using System.Text;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Options.Files;
using HyperToken.Simulation.Options.Settings;

namespace HyperToken.Simulation.Tests.Options;

public sealed class CsvFileTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    [Theory]
    [InlineData("from,a,b\na,81,81\nb,81,81")]
    [InlineData("\uFEFFsep=;\r\n# measured\r\n;a;b;\r\nA;81,0;81\r\n;;\r\nb;;81\r\n")]
    [InlineData("\"from\"\t\"a, north\"\tb\n\"a, north\"\t81\t-\nb\t81.0\t81")]
    public void A_frame_should_take_half_the_round_trip_of_a_table_in_any_spelling(string table)
    {
        var result = new GossipSimulator(With("latency", table, "file:") with { Peers = 10, Topology = Topology.Naive }).Run();

        Assert.InRange(result.LatencyMs!.P50, 0.95 * 40.5, 1.05 * 40.5);
    }

    [Theory]
    [InlineData("from,a,b,c\nc,1200,120,\na,,80,1200\nB,80,,120")]
    [InlineData("from,a,b,c\na,N/A,80,1200\nb,80,n/a,120\nc,NaN,120,\u2014")]
    [InlineData("from,a,b,c\na,,80 ms,1.2 s\nb,80ms,,120\nc,1200 MS,0.12s,")]
    [InlineData("0,80,1200\n80,0,120\n1200,120,0")]
    [InlineData("0;80,0;1200;\n;0;120;\n;;0;")]
    [InlineData(",80.0,1200.0\n80.0,,120.0\n1200.0,120.0,")]
    [InlineData("N/A,80,1200\n80,N/A,120\n1200,120,N/A")]
    [InlineData("a,b,c\n0,80,1200\n80,0,120\n1200,120,0")]
    [InlineData(",0,1,2\n0,0,80,1200\n1,80,0,120\n2,1200,120,0")]
    [InlineData("0,1,2,3\n1,0,80,1200\n2,80,0,120\n3,1200,120,0")]
    [InlineData("0,NA,x,7\nNA,0,80,1200\nx,80,0,120\n7,1200,120,0")]
    [InlineData(",64,17,99\n64,0,80,1200\n17,80,0,120\n99,1200,120,0")]
    [InlineData(",a,a,c,,note\na,,80,1200,,far\na,80,,120\nc,1200,120,")]
    [InlineData("Pings; May, 2026\n\nby,\"Ann\nfrom,a,b,c\na,,80,1200\nb,80,,120\nc,1200,120,")]
    [InlineData("sep=|\rfrom|a|b|c\ra||80|1200\rb|80||120\rc|1200|120|")]
    [InlineData("from,\"a;\"\"1\"\"\",b,c\n\"a;\"\"1\"\"\",,80,1200\nb,80,,120\nc,1200,120,")]
    [InlineData("from;a;b;c\na;;80,0;1.200\nb;80;;120\nc;1.200;120;")]
    [InlineData("from,a,b,c\na,,80.0,\"1,200\"\nb,80,,120\nc,\"1,200.0\",120,")]
    [InlineData("from;a;b;c\na;;80;1\u00A0200\nb;80;;120\nc;1'200.0;120;")]
    [InlineData("from\ta\tb\tc\na\t0.000\t80.000\t1200.000\nb\t80.000\t0.000\t120.000\nc\t1200.000\t120.000\t0.000")]
    public void A_matrix_should_give_the_same_latencies_in_any_spelling(string table) => Assert.Equal(
        new[,] { { 1_000, 40_000, 600_000 }, { 40_000, 1_000, 60_000 }, { 600_000, 60_000, 1_000 } },
        ((MeasuredLatency)With("latency", table, "file:").Latency).Micros);

    [Theory]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    public void A_matrix_should_be_read_in_other_encodings(string name)
    {
        File.WriteAllText(_path, ";Köln;b\r\nb;90;\r\nKöln;;80", Encoding.GetEncoding(name));

        Assert.Equal(new[,] { { 1_000, 40_000 }, { 45_000, 1_000 } }, MeasuredLatency.Read(_path).Micros);
    }

    [Theory]
    [InlineData("latin1", ";Köln;b\nb;90;\nKöln;;80", "is not UTF-8")]
    [InlineData("utf-16", ";a;b\nb;90;\na;;80", "contains zero bytes")]
    public void A_matrix_in_an_encoding_without_a_mark_should_be_refused(string name, string table, string problem)
    {
        File.WriteAllBytes(_path, Encoding.GetEncoding(name).GetBytes(table));

        Assert.Contains(problem, Assert.Throws<SimulationOptionsException>(() => MeasuredLatency.Read(_path)).Message);
    }

    [Fact]
    public void The_runs_of_a_sweep_should_share_a_matrix_until_its_file_changes()
    {
        var first = With("latency", ",a,b\na,,80\nb,80,", "file:").Latency;

        Assert.Same(first, MeasuredLatency.Read(_path));
        Assert.NotEqual(first, With("latency", ",a,b\na,,90\nb,90,", "file:").Latency);
    }

    [Fact]
    public void A_very_long_first_row_should_be_refused_before_memory_is_taken_for_it()
    {
        var table = $"from,{string.Join(',', Enumerable.Range(0, 100_000).Select(place => $"p{place}"))}\np0,1";

        Assert.Contains("100000 places", Assert.Throws<SimulationOptionsException>(() => With("latency", table, "file:")).Message);
    }

    [Theory]
    [InlineData("peer,leaves,returns\n1,1,2\n1,2,3", 3.0)]
    [InlineData("peer,leaves,returns\n1,2,3\n1,2,2\n1,1,2", 3.0)]
    [InlineData("peer,leaves,returns\n1,1,2\n1,2,", null)]
    [InlineData("Outages, May\n\npeer;leaves;returns\n1;500 ms;2,5 s", 2.5)]
    public void A_peer_should_be_up_from_its_last_return(string table, double? seconds)
    {
        var options = With("churnTrace", table) with { Peers = 10, Broadcasts = 5, Rate = 1 };
        var run = new Simulation.Runs.SimulationRun(options, progress: null, CancellationToken.None);

        run.Run();

        var peer = run.World.Peers[1];
        Assert.Equal(seconds, peer.IsUp ? (peer.UpSince - run.FirstBroadcastAt).TotalSeconds : null);
    }

    [Fact]
    public void A_table_with_a_row_for_each_peer_should_give_each_its_own()
    {
        var result = new GossipSimulator(With("latency", ",a,b\na,2,300\nb,300,2", "file:") with { Peers = 2 }).Run();

        Assert.InRange(result.LatencyMs!.P50, 0.95 * 150, 1.05 * 150);
    }

    [Fact]
    public void Peers_should_come_and_go_as_a_trace_says()
    {
        var options = With("churnTrace", "Returns;Peer;Leaves\n;1;0,1\n;2;0,2\n0,5;3;0,3") with { Peers = 10, Broadcasts = 5, Rate = 1 };
        var run = new Simulation.Runs.SimulationRun(options, progress: null, CancellationToken.None);

        run.Run();

        Assert.Equal([1, 2], run.World.Peers.Where(peer => !peer.IsUp).Select(peer => peer.Index));
        Assert.Equal(run.FirstBroadcastAt + TimeSpan.FromSeconds(0.5), run.World.Peers[3].UpSince);
    }

    [Theory]
    [InlineData("latency", ",a,b\na,1,2", "has 1 rows below it")]
    [InlineData("latency", ",a,b\na,1,2\nb,2,1\nTotal,3,3", "begins line 4 with 'Total'")]
    [InlineData("latency", ",a,b\nb,1,2\nb,2,1", "second row for 'b' in line 3")]
    [InlineData("latency", ",a,a,b\nb,1,2,3\na,2,1,3\na,2,1,3", "'a' twice")]
    [InlineData("latency", ",K\u00F6ln,b\nKo\u0308ln,,80\nb,80,", "accents are separate characters")]
    [InlineData("latency", "0,80,200\n80,0,120", "no names, 3 columns and 2 rows")]
    [InlineData("latency", "from a b\na 0 80\nb 80 0", "no commas, semicolons or tabs in line 1")]
    [InlineData("latency", ",a,b\na,,80 kB\nb,80,", "'80 kB' in line 2")]
    [InlineData("latency", ";a;b\na;;1.20.0\nb;80;", "'1.20.0' in line 2")]
    [InlineData("latency", ",a,b\na,,\"80\nb,80,", "quotation mark in line 2")]
    [InlineData("churnTrace", "peer,leaves,returns\n1 s,2,3", "in line 2")]
    [InlineData("latency", ",a,b\na,1,2,5\nb,2,1", "decimal commas")]
    [InlineData("latency", ",a,b\na,1,-2\nb,2,1", "'-2' in line 2")]
    [InlineData("latency", ",a,b\na,1,\nb,,1", "between a and b")]
    [InlineData("latency", "", "is empty")]
    [InlineData("latency", ",a,b\na,1,\"1,200\"\nb,2,1", "thousands")]
    [InlineData("churnTrace", "peer,leaves,returns\n1,0,5,2", "decimal commas")]
    [InlineData("churnTrace", "peer,leaves\n1,2", "no column returns")]
    [InlineData("churnTrace", "peer,leaves,returns\n1,5,2", "in line 2")]
    [InlineData("churnTrace", "peer,leaves,returns\n1,1,5\n1,2,7", "line 3 while it is away")]
    public void A_wrong_table_should_be_refused_with_its_place(string setting, string table, string problem) =>
        Assert.Contains(
            problem, Assert.Throws<SimulationOptionsException>(() => With(setting, table, setting == "latency" ? "file:" : "")).Message);

    public void Dispose() => File.Delete(_path);

    private SimulationOptions With(string setting, string table, string prefix = "")
    {
        File.WriteAllText(_path, table);
        return SimulationSettings.Find(setting)!.Set(new SimulationOptions(), prefix + _path);
    }
}
