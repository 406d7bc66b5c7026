using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Transient;
using HyperToken.Overlay.Identity;

namespace HyperToken.Node.Records;

/// <summary>The verb <c>get</c>: shows the newest value of a record.</summary>
internal static class GetVerb
{
    private const string Help = $"""
        {JoinOptions.Help}

        Exit code:
          0  stored: a majority of the keepers knows no newer value
          1  the network is unreachable, or did not respond; one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it
          4  absent: a majority of the keepers knows that the record was never put, or has expired
          5  undecided: too few keepers can tell, and the output says why. The record may have any value

        Examples:
          hypertoken get "$AUTHOR" status --join 127.0.0.1:4100
          hypertoken get "$AUTHOR" status --join wss://relay.example --json

        """;

    public static Command Create()
    {
        var author = new Argument<PeerId>("AUTHOR")
        {
            Description = "The id of the record's author, as 'hypertoken put' has printed it",
            CustomParser = ParseAuthor,
        };
        var name = NameArgument.Create();
        var options = new TransientPeerOptions();
        var command = new Command("get", "Shows the newest value that an author has put under a name.") { author, name };
        options.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var authorId = parsed.GetValue(author);
            var recordName = parsed.GetValue(name)!;
            var error = parsed.InvocationConfiguration.Error;
            var run = new RecordRun(command.Name, options.ReadPeer(parsed), options.OpenOutput(parsed), error);
            using var signals = new StopSignals(cancellation);
            return await run.RunAsync(authorId, recordName, peer => peer.GetRecordAsync(authorId, recordName), signals.Token);
        });
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }

    private static PeerId ParseAuthor(ArgumentResult result)
    {
        var entered = result.Tokens[0].Value;
        if (!PeerId.TryParse(entered, out var id))
            result.AddError($"AUTHOR is '{entered}'; allowed: an id of {2 * PeerId.Size} hexadecimal digits");

        return id;
    }
}
