using System.CommandLine;
using System.CommandLine.Help;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Transient;

namespace HyperToken.Node.Claims;

/// <summary>The verb <c>find</c>: shows what has been claimed for a key.</summary>
internal static class FindVerb
{
    private const string Help = $"""
        {JoinOptions.Help}

        Exit code:
          0  claimed: a majority of the keepers stores one claim for the key, and none knows another
          1  the network is unreachable, or did not respond; one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it
          3  contradicted: there are two claims for the key
          4  unclaimed: a majority of the keepers knows that the key has no claim
          5  undecided: too few keepers can tell, and the output says why. The key may have any claim

        Examples:
          hypertoken find coin17 --join 127.0.0.1:4100
          hypertoken find coin17 --join wss://relay.example --json

        """;

    public static Command Create()
    {
        var key = KeyArgument.Create();
        var options = new TransientPeerOptions();
        var command = new Command("find", "Shows what has been claimed for a key, and whether two claims contradict each other.") { key };
        options.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var error = parsed.InvocationConfiguration.Error;
            var claimKey = EnteredKey.Normalize(parsed.GetValue(key)!, error);
            var run = new ClaimsRun(options.ReadPeer(parsed), options.OpenOutput(parsed), error);
            using var signals = new StopSignals(cancellation);
            return await run.RunAsync(command.Name, claimKey, peer => peer.FindClaimAsync(claimKey), signals.Token);
        });
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }
}
