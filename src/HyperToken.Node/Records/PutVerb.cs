using System.CommandLine;
using System.CommandLine.Help;
using System.Text;
using HyperToken.Node.Claims;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Peer;
using HyperToken.Node.Transient;
using HyperToken.Overlay.Claims;

namespace HyperToken.Node.Records;

/// <summary>The verb <c>put</c>: stores a record, or replaces it.</summary>
internal static class PutVerb
{
    private const string Help = $"""
        The record outlives this command: its keepers store it, as they store claims.
        The output names the author's id, which others need for 'hypertoken get'.

        {JoinOptions.Help}

        Exit code:
          0  stored: a majority of the keepers has this value
          1  the network is unreachable, or did not respond (the value may then still be stored); one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it
          4  the record was not put, because no keeper has a file; one line on standard error says what to add
          5  undecided: too few keepers confirm the value, and the output says why. Some may store it. Repeat it, unless they reject it

        Examples:
          hypertoken put status "playing chess" --key-file alice.key \
            --join 127.0.0.1:4100 --until 2h

        """;

    public static Command Create()
    {
        var name = NameArgument.Create();
        var value = new Argument<string>("VALUE")
        {
            Description = $"The new value, at most {Claim.MaxValueLength} bytes. Every peer can read it",
        };
        value.Validators.Add(result =>
        {
            if (Encoding.UTF8.GetByteCount(result.GetValue(value) ?? "") is > Claim.MaxValueLength and var length)
                result.AddError($"VALUE has {length} bytes; allowed: at most {Claim.MaxValueLength}. Split it into several records");
        });
        var until = UntilOption.Create("record");
        var keyFile = new Option<string?>("--key-file")
        {
            Description = "File with the author's private key; created if it does not exist. Only that key can replace the record",
            HelpName = "FILE",
        };
        var options = new TransientPeerOptions();
        var command = new Command("put", "Stores a signed value under a name, or replaces it. Others get the newest.")
        {
            name,
            value,
            until,
            keyFile,
        };
        options.AddTo(command);
        command.Validators.Add(result =>
        {
            if (result.GetResult(keyFile) is null)
                result.AddError("put needs --key-file FILE: the key that makes you the record's author");
        });
        command.SetAction(async (parsed, cancellation) =>
        {
            var error = parsed.InvocationConfiguration.Error;
            var recordName = parsed.GetValue(name)!;
            var bytes = Encoding.UTF8.GetBytes(parsed.GetValue(value)!);
            var expiresAt = UntilOption.TryParse(parsed.GetValue(until), DateTimeOffset.UtcNow)!.Value;
            var run = new RecordRun(command.Name, options.ReadPeer(parsed), options.OpenOutput(parsed), error);
            using var author = PeerSetup.OpenKeys(parsed.GetValue(keyFile), warning => error.WriteLine($"hypertoken: {warning}"));
            using var signals = new StopSignals(cancellation);
            return await run.RunAsync(author.Id, recordName, PutAsync, signals.Token);

            async Task<NamedRecord?> PutAsync(HyperTokenPeer peer) =>
                await peer.PutRecordAsync(recordName, bytes, expiresAt - DateTimeOffset.UtcNow, author);
        });
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }
}
