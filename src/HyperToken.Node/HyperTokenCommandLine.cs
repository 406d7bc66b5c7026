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
using HyperToken.Node.Help;
using HyperToken.Node.Inspect;
using HyperToken.Node.MessageLog;
using HyperToken.Node.Messages;
using HyperToken.Node.Peer;
using HyperToken.Node.Records;
using HyperToken.Node.Relay;
using HyperToken.Node.Reload;
using HyperToken.Node.Requests;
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
            return ReportUsageError(UsageErrors.Of(parsed));

        // Such a word may be meant, for example as the value of a claim, so it is not refused.
        if (parsed.Action == parsed.CommandResult.Command.Action && UsageErrors.WarningOf(parsed) is { } warning)
            error.WriteLine($"hypertoken: {warning}");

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
        catch (Exception wrong) when (wrong is ClaimFileException or LogFileException or BanFileException)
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
        VerbGroup[] groups =
        [
            new("Run peers", UpCommand.Create(), PeerCommand.Create(), RelayCommand.Create()),
            new(
                "Use a network",
                PublishVerb.Create(), SubscribeVerb.Create(), AskVerb.Create(), AnswerVerb.Create(),
                ClaimVerb.Create(), FindVerb.Create(), PutVerb.Create(), GetVerb.Create()),
            new(
                "Look into a network",
                StatusCommand.Create(), TraceVerb.Create(), InspectCommand.Create(), LogCommand.Create(), HealthCommand.Create()),
            new(
                "Operate a network",
                SubscriptionsCommand.Create(), DrainVerb.Create(), BanVerb.Create(), ClaimStoreVerb.Create(), EraseRoomVerb.Create(),
                NewSecretVerb.Create(), AdminTokenVerb.Create(), ReloadCommand.Create()),
            new("Measure and test", SimulateCommand.Create(simulator, searcher), SoakCommand.Create()),
            new("Get help", HelpVerb.Create(root), CompletionVerb.Create()),
        ];
        foreach (var verb in groups.SelectMany(group => group.Verbs))
            root.Subcommands.Add(verb);
        foreach (var option in root.Options.OfType<HelpOption>())
            option.Action = new ProgramHelp(groups);
        foreach (var option in root.Options.OfType<VersionOption>())
            option.Action = new VersionAction();

        return root;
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
