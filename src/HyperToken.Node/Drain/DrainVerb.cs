using System.CommandLine;
using System.CommandLine.Help;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Inspect;

namespace HyperToken.Node.Drain;

/// <summary>The verb <c>drain</c>: makes a running node hand over what it keeps for others.</summary>
internal static class DrainVerb
{
    private const string Help = """
        The node hands its durable messages, cursors, rooms, removed users and claims to the nodes that stay, and takes no new ones.
        A relay also moves the pages in its rooms to other relays, if they can move unnoticed.
        The node keeps running, and serves its clients and subscriptions as before. Stop it afterwards, or undo the drain.
        The command waits as long as copying makes progress. The node keeps draining if the command fails or is interrupted.
        A node that restarts is not draining.
        The command warns on standard error if another node is silent, or if fewer nodes than min-copies would stay.
        Keep the node running in that case.

        Exit code:
          0  the node is drained, so its disk may be deleted; or the drain was undone
          1  the node is not drained, or did not respond; one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          hypertoken relay --admin 127.0.0.1:9100 --room-folder rooms
          hypertoken drain
          hypertoken drain 127.0.0.1:9100 --undo
        """;

    public static Command Create()
    {
        var requestOptions = new AdminRequestOptions();
        var url = AdminRequestOptions.Url();
        var undo = new Option<bool>("--undo") { Description = "Make the node keep its share again" };
        var atLeast = NumberOption.Of(
            "--at-least", "Return after N seconds at the earliest, so that a load balancer can withdraw the node", min: 0, max: 3600);
        var command = new Command("drain", "Hands what a node keeps to the others, and returns when its disk may be deleted.");
        command.Arguments.Add(url);
        command.Options.Add(undo);
        command.Options.Add(atLeast);
        requestOptions.AddWithoutWatchTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var settings = requestOptions.Read(parsed, parsed.GetValue(url)!);
            var run = new DrainRun(settings, parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error);
            using var signals = StopSignals.IncludingClosedOutput(cancellation);

            // A pod has one preStop hook, and an image without a shell cannot chain a sleep to it. A failed drain needs the pause too.
            var pause = Task.Delay(TimeSpan.FromSeconds(parsed.GetValue(atLeast) ?? 0), signals.Token);
            var exitCode = await run.RunAsync(parsed.GetValue(undo), signals.Token);
            await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return exitCode;
        });
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }
}
