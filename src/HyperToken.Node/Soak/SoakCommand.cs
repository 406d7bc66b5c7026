using System.CommandLine;
using System.CommandLine.Help;
using HyperToken.Node.CommandLine;

namespace HyperToken.Node.Soak;

/// <summary>The verb <c>soak</c>: checks a long-running network for leaks.</summary>
internal static class SoakCommand
{
    private const string Help = """
        The test broadcasts five messages per second.
        Every five seconds, 1 % of the peers crash and are replaced.
        One link in twenty is slow and breaks within a minute.
        Measurement starts once the number of messages retained for repair is steady.
        A metric is flat if it is at most 10 % higher in the last third of the run than in the first third.

        Exit code:
          0  every metric stayed flat, and every message reached every peer once
          1  a metric grew, or a message was lost or delivered twice
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Example:
          hypertoken soak --peers 300 --minutes 30

        """;

    public static Command Create()
    {
        var peers = NumberOption.Of("--peers", "Number of peers to run in this process", min: 10, max: 10_000, defaultValue: 100);
        var minutes = NumberOption.Of("--minutes", "Duration of the measurement, in minutes", min: 1, max: 100_000, defaultValue: 10);
        var seed = NumberOption.OfUInt64("--seed", "Random seed", defaultValue: 1);
        var command = new Command(
            "soak",
            "Checks for leaks: runs a network in this process with crashes, joins and unreliable links, and verifies that memory, handles, "
            + "timers and queues do not grow.");
        foreach (var option in (Option[])[peers, minutes, seed])
            command.Options.Add(option);

        command.SetAction(async (parsed, cancellation) =>
        {
            using var signals = StopSignals.IncludingClosedOutput(cancellation);
            var run = new SoakRun(
                parsed.GetValue(peers),
                TimeSpan.FromMinutes(parsed.GetValue(minutes)),
                parsed.GetValue(seed),
                parsed.InvocationConfiguration.Output);
            return await run.RunAsync(signals.Token);
        });
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }
}
