using System.Text.Json;
using HyperToken.Simulation.Options.Settings;

namespace HyperToken.Node.Tests.Simulate;

/// <summary>Runs the real simulator with each of its options.</summary>
public sealed class EveryOptionTests
{
    private static readonly string[] Commands =
    [
        "--peers 300 --build warm --lookups 300 --stale 0.5 --broadcasts 1 --seeds 3",
        "--peers 100 --build warm --lookups 100 --loss 0.3 --k 8 --alpha 1 --broadcasts 1",
        "--peers 40 --topology naive,kademlia,supernode,hybrid --lookups 20 --stale 0.3 --broadcasts 3",
        "--peers 40 --topology hybrid --crash-supernodes 0.5 --broadcasts 3",
        "--peers 40 --plan epidemic --fan-out 4 --ttl 5 --publishers 2 --rate 50 --seed 7 --threads 2",
        "--peers 20 --size 1000 --large 50000@2 --max-whole 16384 --bandwidth 1000000 --max-bandwidth 2000000 --broadcasts 2",
        "--peers 20 --publishers 1 --light 3@10 --broadcasts 5",
        "--peers 20 --channels 3x4+10 --partition 0.5@0+30s --join-apart --broadcasts 2",
        "--peers 20 --junk 2@10 --validators 0.5 --broadcasts 5",
        "--peers 40 --latency lognormal:40,0.5 --latency-model frame --processing 1000 --lookups 20",
        "--peers 40 --latency regions --dial-cost --max-links 16 --slow 0.2@5 --lookups 20 --broadcasts 3",
        "--peers 40 --nat 0.5 --blocked-pairs 0.05 --sends 20 --lookups 20 --broadcasts 3",
        "--peers 40 --regions 3 --crash-region --topology kademlia,supernode --slow-lines 0.2@50KB --broadcasts 3",
        "--peers 40 --regions 3 --ignore-regions --latency file:azure-regions.csv --broadcasts 3",
        "--peers 40 --crash 0.3 --crash-window 0..500 --holes 0.3 --duration 5",
        "--peers 40 --crash 0.3 --crash-before --settle 1 --maintenance-pause 2",
        "--peers 40 --partition 0.5@100+1000,oneway --churn 20,5,0.5 --duration 5",
        "--peers 40 --latency file:azure-regions.csv --churn-trace restarts.csv --broadcasts 7 --rate 1",
        "--peers 40 --hostile 0.2,0.2@crowd+lie --lookups 20 --broadcasts 3",
        "--peers 40 --sleep 0.2@100+5000,vm --broadcasts 3",
        "--peers 40 --hostile 0.2@drop --undefended --broadcasts 3",
        "--peers 40 --topology supernode --extra-copies 4 --supernodes-per-leaf 5 --broadcasts 3",
        "--peers 40 --topology hybrid --standard-supernodes --live-timeouts --silence 300 --sends 20 --broadcasts 3",
        "--peers 60 --claims 4 --claim-time 2 --second-claims 1 --hostile-keepers 3 --stale 0.5 --broadcasts 1",
    ];

    public static TheoryData<string> AllCommands => [.. Commands];

    [Fact]
    public void Every_option_should_be_in_a_command() =>
        Assert.Empty(
            SimulationSettings.All.Select(setting => setting.OptionName).Except(Commands.SelectMany(command => command.Split(' '))));

    [Theory]
    [MemberData(nameof(AllCommands))]
    public async Task A_command_should_run_to_its_end_without_a_warning(string command)
    {
        var (exitCode, output, error) = await Verb.RunAsync(["simulate", .. command.Split(' ')]);

        Assert.Equal(0, exitCode);
        Assert.NotEmpty(output);
        Assert.DoesNotContain("hypertoken:", error);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [Trait("Run", "Nightly")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Random_combinations_of_options_should_run_or_be_refused_in_one_line(int seed)
    {
        var random = new Random(seed);
        string[] options = [.. Commands.SelectMany(command => command[2..].Split(" --")).Where(option =>
            !option.StartsWith("peers", StringComparison.Ordinal))];
        var exitCodes = new List<int>();
        for (var round = 0; round < 6; round++)
        {
            var drawn = random.GetItems(options, 4).Select(option => $"--{option}".Split(' ')).DistinctBy(option => option[0]);
            string[] command = ["simulate", "--peers", "12", .. drawn.SelectMany(option => option)];

            var (exitCode, output, error) = await Verb.RunAsync(command);

            Assert.True(
                exitCode == 0 ? output.Length > 0 : exitCode == 2 && !error.TrimEnd().Contains('\n'),
                $"{string.Join(' ', command)}: {error}");
            exitCodes.Add(exitCode);
        }

        Assert.Contains(0, exitCodes);
    }

    [Theory]
    [InlineData("--broadcasts 2", "--fan-out 3,10,30")]
    [InlineData("--broadcasts 2", "--ttl 1")]
    [InlineData("--broadcasts 2 --topology supernode", "--ttl 1")]
    [InlineData("--broadcasts 2 --topology naive", "--fan-out 1")]
    [InlineData("--broadcasts 2", "--crash-window 0..500")]
    [InlineData("--broadcasts 2", "--crash-before")]
    [InlineData("--broadcasts 2", "--claim-time 5")]
    [InlineData("--broadcasts 2", "--hostile-keepers 3")]
    [InlineData("--broadcasts 2", "--large 50000@3")]
    [InlineData("--broadcasts 2", "--max-whole 20000")]
    [InlineData("--broadcasts 1", "--rate 5")]
    [InlineData("--broadcasts 0", "--size 5")]
    public async Task An_option_that_changes_nothing_should_get_a_warning(string others, string option)
    {
        string[] command = ["simulate", "--peers", "12", "--json", .. others.Split(' ')];
        var without = await Verb.RunAsync(command);
        var with = await Verb.RunAsync([.. command, .. option.Split(' ')]);

        Assert.Equal(0, with.ExitCode);
        Assert.Equal(TracesOf(without.Output), TracesOf(with.Output));
        Assert.Contains($"hypertoken: {option.Split(' ')[0]} changes nothing here: ", with.Error);
    }

    private static string?[] TracesOf(string json) =>
        [.. JsonSerializer.Deserialize<JsonElement[]>(json)!.Select(run => run.GetProperty("traceHash").GetString()).Distinct()];
}
