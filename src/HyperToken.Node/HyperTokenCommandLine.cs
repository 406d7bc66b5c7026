using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using HyperToken.Configuration;
using HyperToken.Node.Ban;
using HyperToken.Node.Claims;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Configuration;
using HyperToken.Node.Drain;
using HyperToken.Node.Health;
using HyperToken.Node.Inspect;
using HyperToken.Node.MessageLog;
using HyperToken.Node.Peer;
using HyperToken.Node.Relay;
using HyperToken.Node.Reload;
using HyperToken.Node.Simulate;
using HyperToken.Node.Simulate.Search;
using HyperToken.Node.Soak;
using HyperToken.Node.Status;
using HyperToken.Node.Subscriptions;
using HyperToken.Node.Up;
using HyperToken.Relay.Admin;
using HyperToken.Simulation;
using HyperToken.Simulation.Search;
using HyperToken.Storage;

namespace HyperToken.Node;

/// <summary>Defines the verbs of the executable and their shared behaviour: one-line usage errors, exit codes and the version.</summary>
internal static class HyperTokenCommandLine
{
    private const string GettingStartedHelp = """
        Start here:
          hypertoken up          starts 100 peers; type a line to broadcast it
          hypertoken up --help   lists its options; every command has its own --help

        """;

    /// <summary>Parses the command line and runs its verb.</summary>
    /// <param name="args">The command line.</param>
    /// <param name="output">Standard output.</param>
    /// <param name="error">Standard error.</param>
    /// <param name="simulator">Executes the runs of <c>simulate</c>; null for the real simulator.</param>
    /// <param name="searcher">Executes <c>simulate --search</c>; null for the real fault search.</param>
    /// <returns>An <see cref="ExitCode"/>.</returns>
    public static async Task<int> RunAsync(
        string[] args, TextWriter output, TextWriter error, SimulationRunner? simulator = null, FaultSearcher? searcher = null)
    {
        var root = Create(
            simulator,
            searcher ?? ((options, count, firstSeed, progress, stop) => new FaultSearch(options).Run(count, firstSeed, progress, stop)));
        var variables = new EnvironmentOptions(Environment.GetEnvironmentVariables(), error);
        var parsed = variables.Parse(root, args);
        if (parsed.Action is ParseErrorAction)
            return ReportUsageError(Describe(parsed));

        try
        {
            return await parsed.InvokeAsync(new InvocationConfiguration
            {
                Output = output,
                Error = error,
                EnableDefaultExceptionHandler = false,

                // Turns off the signal handling of System.CommandLine. Verbs that shut down gracefully use StopSignals.
                ProcessTerminationTimeout = null,
            });
        }
        catch (UsageException wrong)
        {
            return ReportUsageError(wrong.Message);
        }
        catch (HyperTokenConfigurationException wrong)
        {
            return ReportUsageError(EnvironmentSettings.Current.Explain(wrong));
        }
        catch (Exception wrong) when (wrong is ClaimFileException or LogFileException)
        {
            return ReportUsageError(wrong.Message);
        }
        catch (AdminSettingsException wrong)
        {
            return ReportUsageError($"--admin: {wrong.Message}");
        }

        int ReportUsageError(string message)
        {
            error.WriteLine($"hypertoken: {variables.AppendVariablesInUse(message).ReplaceLineEndings(" ")}");
            return ExitCode.Usage;
        }
    }

    private static RootCommand Create(SimulationRunner? simulator, FaultSearcher searcher)
    {
        var root = new RootCommand(
            "HyperToken is a peer-to-peer overlay: any peer can find any other, and broadcasts reach all peers without a central server.")
        {
            HelpName = "hypertoken",
        };
        foreach (var option in root.Options.OfType<HelpOption>())
            option.Action = new VerbHelp(GettingStartedHelp);

        root.Subcommands.Add(UpCommand.Create());
        root.Subcommands.Add(PeerCommand.Create());
        root.Subcommands.Add(RelayCommand.Create());
        root.Subcommands.Add(ClaimVerb.Create());
        root.Subcommands.Add(FindVerb.Create());
        root.Subcommands.Add(SimulateCommand.Create(simulator, searcher));
        root.Subcommands.Add(StatusCommand.Create());
        root.Subcommands.Add(TraceVerb.Create());
        root.Subcommands.Add(InspectCommand.Create());
        root.Subcommands.Add(SubscriptionsCommand.Create());
        root.Subcommands.Add(DrainVerb.Create());
        root.Subcommands.Add(BanVerb.Create());
        root.Subcommands.Add(EraseRoomVerb.Create());
        root.Subcommands.Add(NewSecretVerb.Create());
        root.Subcommands.Add(ReloadCommand.Create());
        root.Subcommands.Add(LogCommand.Create());
        root.Subcommands.Add(HealthCommand.Create());
        root.Subcommands.Add(SoakCommand.Create());
        foreach (var option in root.Options.OfType<VersionOption>())
            option.Action = new VersionAction();

        return root;
    }

    private static string Describe(ParseResult parsed)
    {
        if (parsed.Tokens.Count == 0)
            return "no command was given. Start a network with 'hypertoken up', or see 'hypertoken --help'.";

        var isRoot = parsed.CommandResult.Command is RootCommand;
        var verb = isRoot ? "" : $" {parsed.CommandResult.Command.Name}";
        var message = parsed.UnmatchedTokens is [var unknown, ..]
            ? $"'{unknown}' is not {(isRoot ? "a command" : "an option or argument")} here"
            : parsed.Errors[0].Message.TrimEnd('.');
        return $"{message}; see 'hypertoken{verb} --help'.";
    }

    private sealed class VersionAction : SynchronousCommandLineAction
    {
        public override bool ClearsParseErrors => true;

        public override int Invoke(ParseResult parseResult)
        {
            parseResult.InvocationConfiguration.Output.WriteLine(
                $"hypertoken {VersionInfo.ProductVersion} (engine {VersionInfo.EngineName})");
            return ExitCode.Success;
        }
    }
}
