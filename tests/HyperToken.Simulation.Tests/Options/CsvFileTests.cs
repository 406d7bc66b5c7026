using HyperToken.Simulation.Options;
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
        Assert.Equal(run.FirstBroadcast + TimeSpan.FromSeconds(0.5), run.World.Peers[3].UpSince);
    }

    [Theory]
    [InlineData("latency", ",a,b\na,1,2", "has 1 rows below it")]
    [InlineData("latency", ",a,b\nb,1,2\na,2,1", "begins line 2 with 'b'")]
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
        Assert.Contains(problem, Assert.Throws<SimulationOptionsException>(() => With(setting, table, setting == "latency" ? "file:" : "")).Message);

    public void Dispose() => File.Delete(_path);

    private SimulationOptions With(string setting, string table, string prefix = "")
    {
        File.WriteAllText(_path, table);
        return SimulationSettings.Find(setting)!.Set(new SimulationOptions(), prefix + _path);
    }
}
