using System.CommandLine;
using System.CommandLine.Help;
using HyperToken.Common.UserInput;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Configuration;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.MessageLog;

/// <summary>The verb <c>log</c>: prints the messages in a peer's log file.</summary>
internal static class LogCommand
{
    /// <summary>
    /// The environment variable with the default file. It also sets a peer's <c>--message-log</c>, so this verb needs no FILE when it is
    /// run inside that peer's container.
    /// </summary>
    private const string Variable = "HYPERTOKEN_MESSAGE_LOG";

    private const string Help = """
        Each line shows a message's arrival time in UTC, publisher, sequence number, topic or type, and content.
        For a topic message, the message id follows the sequence number.
        The command only reads the file, so the peer can keep running.

        Exit code:
          0  all messages were printed, or --follow was stopped
          1  damaged rows were skipped; standard error lists them
          2  wrong usage, or the file cannot be read; one line on standard error says how to fix it

        Examples:
          hypertoken log log.db --topic orders --since 10m
          hypertoken log --config peer.conf --since 0s --follow --json

        """;

    public static Command Create()
    {
        var file = new Argument<string?>("FILE")
        {
            Description = $"The log file. Defaults to the environment variable {Variable}, then to the setting hypertoken.log.path",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var topic = new Option<string?>("--topic") { Description = "Print only this topic's messages; no wildcards", HelpName = "TOPIC" };
        var follow = new Option<bool>("--follow") { Description = "Keep printing new messages until Ctrl-C" };
        var since = SinceOption.Create("Print only the messages that arrived since this time");
        var config = CommonOptions.Config();
        var json = CommonOptions.Json();
        var command = new Command("log", "Prints the messages in a peer's log file (see --message-log).")
        {
            file,
            topic,
            since,
            follow,
            config,
            json,
        };
        file.Validators.Add(result =>
        {
            if (result.GetValue(file) is ['-', ..] mistyped)
                result.AddError($"'{mistyped}' is not an option here");
        });
        command.SetAction(async (parsed, cancellation) =>
        {
            var path = parsed.GetValue(file) ?? ConfiguredPath(parsed.GetValue(config));
            if (string.IsNullOrWhiteSpace(path))
                throw new UsageException("log needs a FILE, or a --config that sets hypertoken.log.path; see 'hypertoken log --help'.");

            var output = parsed.InvocationConfiguration.Output;
            var error = parsed.InvocationConfiguration.Error;
            var run = new LogRun(parsed.GetValue(topic), new EventWriter(output, parsed.GetValue(json)), error);
            using var signals = StopSignals.IncludingClosedOutput(cancellation);
            var start = PastTime.TryParse(parsed.GetValue(since), DateTimeOffset.UtcNow);
            return await run.RunAsync(path, start, parsed.GetValue(follow), signals.Token);
        });
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }

    private static string? ConfiguredPath(string? configFile) =>
        Environment.GetEnvironmentVariable(Variable)?.Trim() is { Length: > 0 } path
            ? path
            : ActorSystemConfig.Read(configFile).GetString("hypertoken.log.path");
}
