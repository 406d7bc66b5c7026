using System.CommandLine;
using System.CommandLine.Help;
using HyperToken.Node.CommandLine;

namespace HyperToken.Node.Soak;

/// <summary>The verb <c>soak</c>: finds out whether a network that runs for long goes on growing.</summary>
internal static class SoakCommand
{
    private const string Help = """
        Five lines a second are broadcast. Every five seconds one peer of a hundred crashes, and as many join. One link in twenty is slow, and breaks within a minute. The measurement begins when the peers keep as many messages for repair as they ever will. A figure is flat if it is at most a tenth higher in the last third of the time than in the first.

        Exit code:
          0  every figure stayed flat, and every line reached everybody
          1  one did not
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Example:
          hypertoken soak --peers 300 --minutes 30

        """;

    public static Command Create()
    {
        var peers = NumberOption.Of("--peers", "Peers in this process", 10, 10_000, 100);
        var minutes = NumberOption.Of("--minutes", "How long to measure", 1, 100_000, 10);
        var seed = NumberOption.OfAny("--seed", "Random seed", 1);
        var command = new Command("soak", "Runs a network in this process for a while, with crashes, joins and poor links, and checks that memory, handles, timers and queues stay flat.");
        foreach (var option in (Option[])[peers, minutes, seed])
            command.Options.Add(option);

        command.SetAction(async (parsed, cancellation) =>
        {
            using var signals = StopSignals.OrClosedOutput(cancellation);
            var run = new SoakRun(parsed.GetValue(peers), TimeSpan.FromMinutes(parsed.GetValue(minutes)), parsed.GetValue(seed), parsed.InvocationConfiguration.Output);
            return await run.RunAsync(signals.Token);
        });
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }
}
