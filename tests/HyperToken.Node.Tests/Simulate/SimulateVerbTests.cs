using System.Text.Json;
using HyperToken.Overlay.Strategy;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Options.Settings;

namespace HyperToken.Node.Tests.Simulate;

public sealed class SimulateVerbTests
{
    public static TheoryData<string> OptionNames =>
        [.. SimulationSettings.All.Select(setting => setting.OptionName), "--scenario", "--plot", "--csv", "--json", "--search"];

    [Theory]
    [MemberData(nameof(OptionNames))]
    public async Task Help_teaches_every_option(string option)
    {
        var (exitCode, output, error, _) = await RunAsync("--help");

        Assert.Equal(0, exitCode);
        Assert.Contains($"\n  {option} ", output.Replace("\n", " \n").ReplaceLineEndings("\n"));
        Assert.Empty(error);
    }

    [Theory]
    [InlineData("--peers N Number of peers in the network [1 to 10000000; default: 1000]")]
    [InlineData("--loss P Share of the frames that get lost, as in 0.05 or 5% [0 to 0.99; default: 0]")]
    [InlineData("in ms after the first broadcast")]
    [InlineData("default: 10..100]")]
    [InlineData("Fault search:")]
    [InlineData("Scenario files:")]
    [InlineData("seed-batch supernode-crash supernode-fair-shares supernode-full-sizes ")]
    [InlineData("Exit code:")]
    [InlineData("Examples:")]
    public async Task Help_gives_ranges_units_defaults_and_examples(string taught)
    {
        var (_, output, _, _) = await RunAsync("--help");

        Assert.Contains(taught, string.Join(' ', output.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)));
    }

    [Fact]
    public async Task Help_is_given_even_when_the_rest_is_wrong()
    {
        var (exitCode, output, error, runs) = await RunAsync("--peers", "0", "--help");

        Assert.Equal(0, exitCode);
        Assert.Contains("--peers", output);
        Assert.Empty(error);
        Assert.Empty(runs);
    }

    [Fact]
    public async Task The_examples_of_the_help_can_be_run()
    {
        var (_, output, _, _) = await RunAsync("--help");
        using var folder = new TemporaryFolder();
        var examples = output.Split('\n').Where(line => line.StartsWith("    hypertoken simulate ", StringComparison.Ordinal)).ToList();

        Assert.True(examples.Count >= 9);
        foreach (var example in examples)
        {
            var arguments = example.Trim()
                .Replace("--plot plots", $"--plot {folder.Path}")
                .Replace("--report ", $"--report {folder.Path}/")
                .Split(' ')[2..];
            var (exitCode, _, error, _) = await RunAsync(arguments);
            Assert.Equal((0, ""), (exitCode, WithoutWrittenFiles(error)));
        }
    }

    [Fact]
    public async Task Options_say_what_is_run()
    {
        var (exitCode, _, error, runs) = await RunAsync(
            ("--peers 300 --plan epidemic --build warm --broadcasts 5 --rate 2.5 --size 64 --large 100000@2 --max-whole 65536 "
            + "--latency lognormal:40,0.5 --latency-model frame --loss 0.1 --bandwidth 125000 --processing 5000 "
            + "--dial-cost --max-links 128 --crash 0.2 --crash-window 0..500 --holes 0.3 --partition 0.5@1000+60000,oneway "
            + "--churn 600,30,0.6 --slow 0.1@5 --settle 2 --lookups 100 --stale 0.5 --k 16 --alpha 5 --fan-out 8 --ttl 6 --seed 7 "
            + "--threads 1 --duration 30").Split(' '));

        Assert.Equal((0, ""), (exitCode, error));
        Assert.Equal(
            new SimulationOptions
            {
                Peers = 300,
                Plan = BroadcastPlan.Epidemic,
                Build = NetworkBuild.Warm,
                Broadcasts = 5,
                Rate = 2.5,
                Size = 64,
                Large = new LargeBroadcastOptions(100_000, 2),
                MaxWholeBytes = 65_536,
                Latency = new LogNormalLatency(TimeSpan.FromMilliseconds(40), 0.5),
                LatencyScope = LatencyScope.Frame,
                Loss = 0.1,
                Bandwidth = 125_000,
                Processing = 5_000,
                DialCost = true,
                MaxLinks = 128,
                Crash = 0.2,
                CrashWindow = new TimeWindow(TimeSpan.Zero, TimeSpan.FromMilliseconds(500)),
                Holes = 0.3,
                Partition = new PartitionOptions(0.5, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1)) { IsOneWay = true },
                Churn = new ChurnOptions(TimeSpan.FromMinutes(10), TimeSpan.FromSeconds(30)) { Shape = 0.6 },
                SlowPeers = new SlowPeerOptions(0.1, 5),
                Settle = 2,
                Lookups = 100,
                Stale = 0.5,
                K = 16,
                Alpha = 5,
                FanOut = 8,
                TimeToLive = 6,
                Seed = 7,
                Threads = 1,
                Duration = TimeSpan.FromSeconds(30),
            },
            Assert.Single(runs));
    }

    [Fact]
    public async Task Without_options_the_defaults_are_run()
    {
        var (exitCode, output, _, runs) = await RunAsync();

        Assert.Equal(0, exitCode);
        Assert.Equal(new SimulationOptions(), Assert.Single(runs));
        Assert.Matches("1000 +kademlia +60.0 +20.00 +100 +150 +200 +100.00 % +20.00", output);
        Assert.Contains("Beside the original design's estimate:", output);
    }

    [Fact]
    public async Task Sizes_and_topologies_are_run_in_every_combination()
    {
        var (_, _, _, runs) = await RunAsync("--peers", "10,20", "--topology", "naive,kademlia");

        Assert.Equal(
            [(10, Topology.Naive), (10, Topology.Kademlia), (20, Topology.Naive), (20, Topology.Kademlia)],
            runs.Select(run => (run.Peers, run.Topology)));
    }

    [Fact]
    public async Task Json_is_all_there_is_on_stdout()
    {
        var (exitCode, output, error, _) = await RunAsync("--peers", "10,20", "--json");

        Assert.Equal((0, ""), (exitCode, error));
        using var json = JsonDocument.Parse(output);
        Assert.Equal([10, 20], json.RootElement.EnumerateArray().Select(run => run.GetProperty("peers").GetInt32()));
    }

    [Fact]
    public async Task Csv_is_all_there_is_on_stdout()
    {
        var (exitCode, output, error, _) = await RunAsync("--peers", "10,20", "--csv");

        Assert.Equal((0, ""), (exitCode, error));
        var lines = output.TrimEnd('\n').Split('\n');
        Assert.Equal(3, lines.Length);
        Assert.StartsWith("case,topology,plan,build,peers,", lines[0]);
        Assert.StartsWith(",kademlia,tree,protocol,20,", lines[2]);
    }

    [Fact]
    public async Task A_built_in_scenario_is_run_by_name_and_options_override_it()
    {
        var (exitCode, output, error, runs) = await RunAsync("--scenario", "seed-batch", "--seed", "5", "--loss", "0");

        Assert.Equal((0, "", 7), (exitCode, error, runs.Count));
        Assert.All(runs, run => Assert.Equal((5UL, 0.0, 50), (run.Seed, run.Loss, run.Broadcasts)));
        Assert.StartsWith("seed-batch: ", output);
    }

    [Fact]
    public async Task The_words_of_the_other_verbs_and_units_should_mean_the_same_as_the_plain_forms()
    {
        var plain = await RunAsync("--topology", "supernode", "--loss", "0.05,0.007", "--latency", "50..50", "--slow", "0.1@4");

        var other = await RunAsync("--strategy", "supernode", "--loss", "5%,0.7%", "--latency", "50ms", "--slow", "10%@4");

        Assert.Equal(2, other.Runs.Count);
        Assert.Equal(plain.Runs, other.Runs);
    }

    [Fact]
    public async Task A_flag_of_a_scenario_can_be_switched_off()
    {
        using var file = new TemporaryFile("""{ "dialCost": true, "maxLinks": 64 }""");

        var (_, _, _, runs) = await RunAsync("--scenario", file.Path, "--dial-cost", "false", "--max-links", "none");

        Assert.Equal((false, (int?)null), (runs[0].DialCost, runs[0].MaxLinks));
    }

    [Fact]
    public async Task Plots_are_written_and_named()
    {
        using var folder = new TemporaryFolder();
        var plots = Path.Combine(folder.Path, "a", "plots");

        var (exitCode, _, error, _) = await RunAsync("--peers", "10,20", "--plot", plots);

        Assert.Equal(0, exitCode);
        Assert.Equal(["connections", "delivery", "latency", "messages"], folder.Files.Select(Path.GetFileNameWithoutExtension).Distinct());
        Assert.Equal([".pdf", ".svg"], folder.Files.Select(Path.GetExtension).Distinct());
        Assert.Contains($"plot: {Path.Combine(plots, "delivery.svg")}", error);
    }

    [Fact]
    public async Task Several_values_make_a_run_for_each_combination()
    {
        var (exitCode, output, _, runs) = await RunAsync("--crash", "0,0.1", "--broadcasts", "1,2", "--seed", "7", "--seeds", "3", "--csv");

        Assert.Equal((0, 12), (exitCode, runs.Count));
        Assert.Equal([7UL, 8UL, 9UL], runs.Select(run => run.Seed).Distinct());
        Assert.EndsWith(",crash", output.Split('\n')[0]);
    }

    [Fact]
    public async Task Seeds_are_counted_from_one()
    {
        var (exitCode, _, error, _) = await RunAsync("--seed", "1,2", "--seeds", "3");

        Assert.Equal(
            (2, "hypertoken: --seeds counts from --seed, which is '1,2'; give --seed one whole number, or leave out --seeds.\n"),
            (exitCode, error));
    }

    [Theory]
    [InlineData("--peers", "1,500", 0, "--peers 1,500 is a list of 2 values, each for a run of its own; for one number, write 1500.")]
    [InlineData("--rate", "2,5", 0, "write 2.5.")]
    [InlineData("--rate", "1,500", 0, "write 1500 or 1.500.")]
    [InlineData("--peers", "100,000", 2, "write 100000.")]
    [InlineData("--crash", "0,125", 2, "write 0.125.")]
    public async Task A_list_that_looks_like_one_number_is_explained(string option, string value, int expected, string said)
    {
        var (exitCode, _, error, _) = await RunAsync(option, value);

        Assert.Equal(expected, exitCode);
        Assert.EndsWith(said, Assert.Single(error.Trim().Split('\n')));
    }

    [Fact]
    public async Task Sizes_and_times_take_units()
    {
        var run = Assert.Single(
            (await RunAsync("--size", "512 KB", "--large", "1MiB@2", "--bandwidth", "4mb", "--duration", "1 min")).Runs);

        Assert.Equal((512_000, 1 << 20, 4_000_000, TimeSpan.FromMinutes(1)), (run.Size, run.Large!.Size, run.Bandwidth, run.Duration));
    }

    [Fact]
    public async Task Csv_can_have_decimal_commas()
    {
        using var scenario = new TemporaryFile("""{ "case": "v1.2; new", "loss": [0.25, 0.5] }""");
        var points = (await RunAsync("--scenario", scenario.Path, "--csv")).Output;
        var commas = (await RunAsync("--scenario", scenario.Path, "--csv", "--decimal-comma")).Output;

        Assert.EndsWith(";0,5\n", commas);
        Assert.Equal(points.Replace(',', ';').Replace('.', ',').Replace("v1,2; new", "\"v1.2; new\""), commas);
    }

    private static string WithoutWrittenFiles(string error) =>
        string.Concat(error.Split('\n').Where(line => line.Split(' ')[0] is not ("plot:" or "report:")));

    private static async Task<(int ExitCode, string Output, string Error, IReadOnlyList<SimulationOptions> Runs)> RunAsync(
        params string[] arguments)
    {
        var simulator = new FakeSimulator();
        using var output = new CapturedText();
        using var error = new CapturedText();
        var exitCode = await HyperTokenCommandLine.RunAsync(["simulate", .. arguments], output, error, simulator.Run, new FakeSearch().Run);
        return (exitCode, output.ToString(), error.ToString(), simulator.Runs);
    }
}
