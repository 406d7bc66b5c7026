using System.CommandLine;
using System.CommandLine.Help;
using System.Globalization;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Simulate.Progress;
using HyperToken.Node.Simulate.Search;
using HyperToken.Simulation;
using HyperToken.Simulation.Options.Settings;

namespace HyperToken.Node.Simulate;

/// <summary>The verb <c>simulate</c>: reads its options and runs it.</summary>
internal sealed class SimulateCommand
{
    private readonly SimulationRunner? _simulator;
    private readonly FaultSearcher _searcher;
    private readonly IReadOnlyList<KeyValuePair<SimulationSetting, Option<string?>>> _settings =
        [.. SimulationSettings.All.Select(setting => KeyValuePair.Create(setting, OptionOf(setting)))];

    private readonly Option<string?> _scenario = new("--scenario")
    {
        Description = "Run a scenario: a JSON file, or the name of a built-in scenario. Command-line options take precedence",
        HelpName = "FILE|NAME",
    };

    private readonly Option<string?> _plot = new("--plot")
    {
        Description = "Write plots of connections, messages, latency, delivery and load to this folder, as SVG and PDF",
        HelpName = "DIR",
    };

    private readonly Option<string?> _report = new("--report")
    {
        Description = "Write a single-page HTML report with the options, the tables, the plots and this command line",
        HelpName = "FILE.html",
    };

    private readonly Option<bool> _csv = new("--csv") { Description = "Write comma-separated values to standard output, and nothing else" };
    private readonly Option<bool> _decimalComma = new("--decimal-comma")
    {
        Description = "With --csv: write 80,987 for 80.987, and semicolons between the values, as spreadsheets in much of Europe expect",
    };
    private readonly Option<bool> _json = new("--json") { Description = "Write a JSON array to standard output, and nothing else" };

    private readonly Option<int?> _seeds = NumberOption.Of(
        "--seeds", "Repeat every run with N consecutive random seeds, starting at --seed", 1, 10_000);

    private readonly Option<int?> _search = NumberOption.Of(
        "--search",
        "Search for protocol faults: run N random scenarios and check the protocol's invariants in each",
        1,
        SearchSettings.MaxSeedCount);

    private SimulateCommand(SimulationRunner? simulator, FaultSearcher searcher)
    {
        _simulator = simulator;
        _searcher = searcher;
    }

    private IReadOnlyList<Option> InputOutputOptions => [_scenario, _seeds, _plot, _report, _csv, _decimalComma, _json];

    public static Command Create(SimulationRunner? simulator, FaultSearcher searcher)
    {
        var simulate = new SimulateCommand(simulator, searcher);
        var command = new Command(
            "simulate", "Simulates and measures networks of up to 10,000,000 peers, running the real protocol code in virtual time.");
        foreach (var option in simulate._settings.Select(setting => setting.Value)
            .Concat(simulate.InputOutputOptions)
            .Append(simulate._search))
            command.Options.Add(option);

        command.SetAction(simulate.Run);
        command.Options.Add(new HelpOption { Action = new SimulateHelp(simulate.InputOutputOptions, simulate._search) });
        return command;
    }

    private int Run(ParseResult parsed)
    {
        Func<CancellationToken, int> run = parsed.GetValue(_search) is { } seedCount
            ? PrepareSearch(parsed, seedCount)
            : PrepareRuns(parsed);
        using var signals = new StopSignals(CancellationToken.None);
        return SimulationMemory.Guard(() => run(signals.Token));
    }

    private Func<CancellationToken, int> PrepareRuns(ParseResult parsed)
    {
        var output = parsed.InvocationConfiguration.Output;
        var error = parsed.InvocationConfiguration.Error;
        var settings = Read(parsed);
        if (_simulator is null)
            SimulationMemory.Check(settings.Runs.Max(run => run.Options.Peers));

        string[] warnings =
        [
            .. OptionWarnings.ForAmbiguousCommas(Given(parsed)),
            .. OptionWarnings.ForMissingUnits(Given(parsed)),
            .. OptionWarnings.ForIneffectiveOptions(settings.Runs),
            .. settings.Runs.SelectMany(run => run.Options.GetFileWarnings()),
        ];
        foreach (var warning in warnings.Distinct())
            error.WriteLine($"hypertoken: {warning}");

        return new SimulateRun(settings, _simulator, RunProgress.On(error), output, error).Run;
    }

    private Func<CancellationToken, int> PrepareSearch(ParseResult parsed, int seedCount)
    {
        var output = parsed.InvocationConfiguration.Output;
        var error = parsed.InvocationConfiguration.Error;
        var others = InputOutputOptions.Where(option => option != _json && parsed.GetResult(option) is { Implicit: false });
        var settings = SearchSettings.Compose(seedCount, [.. Given(parsed)], others.Select(option => option.Name), parsed.GetValue(_json));
        return new SearchRun(settings, _searcher, RunProgress.On(error), output, error).Run;
    }

    private SimulateSettings Read(ParseResult parsed)
    {
        var json = parsed.GetValue(_json);
        var csv = parsed.GetValue(_csv);
        var decimalComma = parsed.GetValue(_decimalComma);
        if (decimalComma && !csv)
            throw new UsageException("--decimal-comma makes no sense without --csv.");
        if (json && csv)
            throw new UsageException("--json and --csv cannot both be written to standard output; give one of them.");

        var format = json
            ? OutputFormat.Json
            : decimalComma ? OutputFormat.CsvWithDecimalComma : csv ? OutputFormat.Csv : OutputFormat.Tables;
        var plots = parsed.GetValue(_plot) is { } path ? new ResultFolder(path, $"--plot {path}") : null;
        var settings = SimulateSettings.Compose(
            parsed.GetValue(_scenario), WithSeeds([.. Given(parsed)], parsed.GetValue(_seeds)), format, plots);
        return parsed.GetValue(_report) is { } report
            ? settings with { Report = ReportFile.Of(report, parsed.Tokens.Select(token => token.Value)) }
            : settings;
    }

    /// <summary>Expands <c>--seeds N</c> into a list of values for <c>--seed</c>.</summary>
    private static IEnumerable<KeyValuePair<SimulationSetting, string>> WithSeeds(
        IReadOnlyList<KeyValuePair<SimulationSetting, string>> given, int? count)
    {
        if (count is null)
            return given;

        var seed = SimulationSettings.Find("seed")!;
        var first = given.Where(one => one.Key == seed).Select(one => one.Value).FirstOrDefault(seed.Default);
        if (!ulong.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            || number > ulong.MaxValue - (ulong)count)
            throw new UsageException(
                $"--seeds counts from --seed, which is '{first}'; give --seed one whole number, or leave out --seeds.");

        var seeds = string.Join(',', Enumerable.Range(0, count.Value).Select(after => number + (ulong)after));
        return [.. given.Where(one => one.Key != seed), KeyValuePair.Create(seed, seeds)];
    }

    private IEnumerable<KeyValuePair<SimulationSetting, string>> Given(ParseResult parsed)
    {
        foreach (var (setting, option) in _settings)
        {
            if (parsed.GetResult(option) is { Implicit: false })
                yield return KeyValuePair.Create(setting, parsed.GetValue(option) ?? "true");
        }
    }

    /// <summary>
    /// Creates the option for a setting. It takes plain text, which the setting parses as it does for scenario files. A flag needs no
    /// value.
    /// </summary>
    private static Option<string?> OptionOf(SimulationSetting setting) => new(setting.OptionName, AliasesOf(setting))
    {
        Description = setting.Description,
        HelpName = setting.ValueName,
        Arity = setting.Kind == SettingKind.Flag ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne,
    };

    /// <summary>The verbs that run live peers call the topology their strategy.</summary>
    private static string[] AliasesOf(SimulationSetting setting) => setting.Name == "topology" ? ["--strategy"] : [];
}
