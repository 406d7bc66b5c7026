using System.CommandLine;
using System.CommandLine.Invocation;
using HyperToken.Node.Reporting;
using HyperToken.Simulation.Options.Settings;
using HyperToken.Simulation.Scenarios;

namespace HyperToken.Node.Simulate;

/// <summary>The help of <c>simulate</c>. It has too many options for one list, so they are grouped by subject.</summary>
internal sealed class SimulateHelp(IReadOnlyList<Option> inputOutputOptions, Option search) : SynchronousCommandLineAction
{
    private const int DescriptionColumn = 26;

    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        WrappedText.Write(parseResult.InvocationConfiguration.Output, Text(parseResult.CommandResult.Command.Description));
        return ExitCode.Success;
    }

    private string Text(string? description) => $$"""
        Description:
          {{description}}

        Usage:
          hypertoken simulate [options]

        {{string.Join("\n\n", SimulationSettings.All.GroupBy(setting => setting.Group)
            .Select(group => $"{group.Key}:\n{Rows(group.Select(Row))}"))}}

        Input and output:
        {{Rows(inputOutputOptions.Select(Row))}}

        Several values:
          Give options comma-separated values to run every combination: --crash 0,0.1,0.3 --seeds 5.
          Tables, CSV and JSON list the values. Plots show them on the horizontal axis, averaged over the random seeds.
          --latency, --partition, --sleep, --churn and flags accept lists only in scenario files.
          Runs execute in parallel. Runs that differ only after the join phase share one network.

        Fault search:
        {{Rows([Row(search)])}}

          Each random seed, starting at --seed, generates a scenario of 20 to 400 peers.
          Scenarios vary in topology, latency, loss, crashes, churn, partitions, sleep, link caps and load.
          After the faults have ended and the network has settled, these must hold:
            - every message that reached a peer was delivered exactly once
            - lookups find the nearest peer
            - nothing is left in flight
            - tables, links and lists stayed within their limits
          A search accepts only --seed, --threads (how many scenarios run at a time) and --json (prints one object).
          Each finding includes the command that replays it. A search of one seed also describes its scenario.

        Scenario files:
          Fields are named like the options (crashWindow is --crash-window) and take the same values.
          If a value is a list, every combination runs. A file holds one run, an array of runs, or an object:
            { "name": "loss", "defaults": { "peers": [1000, 10000], "latency": "10..100" },
              "runs": [ { "loss": 0.01 }, { "loss": 0.1, "crash": 0.5 } ] }
          A run can set limits on its results, using the column names of --csv. Every violated limit is printed:
            { "loss": 0.01, "atMost": { "copiesPerPeer": 20 } }
          Built-in scenarios:
            {{string.Join(" ", BuiltInScenarios.Names)}}

        Output:
          Tables, JSON or CSV go to standard output after the last run; progress and errors go to standard error.
          The progress includes the main figures of each run that ends.
          Ctrl-C stops the current runs. The results so far are printed, and unfinished runs are marked.

        Exit code:
          0    every run finished, or a search found no fault
          1    a scenario's limit was violated, a plot or the report could not be written, or a search found a fault
          2    wrong usage; one line on standard error says what is wrong and how to fix it
          130  stopped by Ctrl-C

        Examples:
          20 broadcasts among 1000 peers:
            hypertoken simulate
          Three sizes, with plots:
            hypertoken simulate --peers 100,1000,10000 --plot plots
          A full mesh and Kademlia side by side:
            hypertoken simulate --peers 100 --topology naive,kademlia
          A reproducible run:
            hypertoken simulate --peers 10000 --seed 7 --json
          Half the peers crash when the first broadcast is sent:
            hypertoken simulate --peers 10000 --crash 0.5
          Increasing crash rates, as plots:
            hypertoken simulate --crash 0,0.1,0.3,0.5 --seeds 5 --plot plots
          Increasing crash rates, as an HTML report:
            hypertoken simulate --crash 0,0.1,0.3,0.5 --report crashes.html
          Half the peers are partitioned off for 5 s, starting at 1 s:
            hypertoken simulate --peers 2000 --partition 0.5@1000+5000
          Lookups while half the routing table entries are stale:
            hypertoken simulate --peers 10000 --lookups 1000 --stale 0.5
          Most links are fast, a few are very slow:
            hypertoken simulate --latency lognormal:40,0.5 --loss 0.01
          The benchmark of the original design, with another random seed, for a spreadsheet:
            hypertoken simulate --scenario seed-batch --seed 2 --csv
          A fault search over 20 random scenarios, and a replay of one of them:
            hypertoken simulate --search 20
            hypertoken simulate --search 1 --seed 17

        """;

    /// <summary>One row per option, its meaning in a second column; an option with a long name has a line of its own.</summary>
    private static string Rows(IEnumerable<(string Name, string Meaning)> rows) => string.Join('\n', rows.Select(row =>
    {
        var name = $"  {row.Name}";
        var gap = name.Length + 2 <= DescriptionColumn ? "" : $"\n{new string(' ', DescriptionColumn)}";
        return $"{name.PadRight(DescriptionColumn)}{gap}{row.Meaning}";
    }));

    private static (string Name, string Meaning) Row(Option option) =>
        ($"{option.Name} {option.HelpName}".TrimEnd(), option.Description ?? "");

    private static (string Name, string Meaning) Row(SimulationSetting setting)
    {
        string[] notes = [setting.Limits, setting.Default.Length == 0 ? "" : $"default: {setting.Default}"];
        var joinedNotes = string.Join("; ", notes.Where(note => note.Length > 0));
        return (
            $"{setting.OptionName} {setting.ValueName}".TrimEnd(),
            joinedNotes.Length == 0 ? setting.Description : $"{setting.Description} [{joinedNotes}]");
    }
}
