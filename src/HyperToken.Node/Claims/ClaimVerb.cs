using System.CommandLine;
using System.CommandLine.Help;
using System.Text;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Peer;
using HyperToken.Node.Transient;
using HyperToken.Overlay.Claims;

namespace HyperToken.Node.Claims;

/// <summary>The verb <c>claim</c>: claims a value for a key.</summary>
internal static class ClaimVerb
{
    private const string Help = $"""
        The claim outlives this command: the peers closest to the key store it.
        To repeat or extend a claim, use the same --key-file.
        Any other claim for the key is a contradiction, and all peers are notified.

        {JoinOptions.Help}

        Exit code:
          0  claimed: a majority of the keepers stores the claim, and none knows another
          1  the network is unreachable, or did not respond (the claim may then still be stored); one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it
          3  contradicted: there is another claim for the key
          4  the claim was not made, because no keeper has a file; one line on standard error says what to add
          5  undecided: too few keepers confirm the claim, and the output says why. Some may store it, so repeat it with the same --key-file

        Examples:
          hypertoken claim coin17 "to Bob" --join 127.0.0.1:4100
          hypertoken claim coin17 "to Bob" --join wss://relay.example \
            --key-file alice.key --until 90d

        """;

    public static Command Create()
    {
        var key = KeyArgument.Create();
        var value = new Argument<string>("VALUE")
        {
            Description = $"The value to claim, at most {Claim.MaxValueLength} bytes. Every peer can read it",
        };
        value.Validators.Add(result =>
        {
            if (Encoding.UTF8.GetByteCount(result.GetValue(value) ?? "") is > Claim.MaxValueLength and var length)
                result.AddError($"VALUE has {length} bytes; allowed: at most {Claim.MaxValueLength}. Claim the hash of a longer one");
        });
        var until = UntilOption.Create("claim");
        var keyFile = new Option<string?>("--key-file")
        {
            Description = "File with the private key that signs the claim; created if it does not exist. "
                + "Without this option, a new key is used, and the claim cannot be repeated or extended",
            HelpName = "FILE",
        };
        var options = new TransientPeerOptions();
        var command =
            new Command(
                "claim",
                "Claims a value for a key, for things that may happen only once. All peers are notified of a contradicting claim.")
                {
                    key,
                    value,
                    until,
                    keyFile,
                };
        options.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var error = parsed.InvocationConfiguration.Error;
            var claimKey = EnteredKey.Normalize(parsed.GetValue(key)!, error);
            var claimed = Encoding.UTF8.GetBytes(parsed.GetValue(value)!);
            var expiresAt = UntilOption.TryParse(parsed.GetValue(until), DateTimeOffset.UtcNow)!.Value;
            var run = new ClaimsRun(options.ReadPeer(parsed), options.OpenOutput(parsed), error);
            using var author = PeerSetup.OpenKeys(parsed.GetValue(keyFile), warning => error.WriteLine($"hypertoken: {warning}"));
            using var signals = new StopSignals(cancellation);
            return await run.RunAsync(command.Name, claimKey, peer => peer.ClaimAsync(claimKey, claimed, expiresAt, author), signals.Token);
        });
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }
}
