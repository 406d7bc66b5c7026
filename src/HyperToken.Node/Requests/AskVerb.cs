using System.CommandLine;
using System.CommandLine.Help;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Peer;
using HyperToken.Node.Reporting;
using HyperToken.Node.Transient;
using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Peer;

namespace HyperToken.Node.Requests;

/// <summary>The verb <c>ask</c>: sends one request to a peer, and prints its answer.</summary>
internal sealed class AskVerb
{
    private const string Help = $"""
        The command joins as a leaf, by default through {PeerCommand.DefaultListen}. Only the peer that it asks can read the request.
        An application that expects an object reads TEXT as JSON.

        {JoinOptions.Help}

        Exit code:
          0  the peer has answered
          1  the network is unreachable; one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it
          3  the peer's handler has refused the request, or has failed
          4  no handler has got the request: standard error says whether it lacks a route or a handler
          5  the request has timed out, and may have been handled

        Examples:
          hypertoken ask "$ID" ping
          hypertoken ask "$ID" double 21 --timeout 5 --json

        """;

    private const int DefaultSeconds = 30;

    private readonly Argument<string> _peer = new("PEER") { Description = "The id of the peer to ask, 64 hexadecimal digits" };
    private readonly Argument<string> _type = RequestType.Create();

    private readonly Argument<string?> _text = new("TEXT")
    {
        Description = "The request. Without it, the request is empty",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<int?> _timeout = NumberOption.Of(
        "--timeout",
        $"Wait up to N seconds for the answer [default: {DefaultSeconds}]",
        min: 1,
        (int)RequestExchange.MaxTimeout.TotalSeconds);

    private readonly TransientPeerOptions _options = new(PeerCommand.DefaultListen);

    private AskVerb()
    {
    }

    public static Command Create()
    {
        var verb = new AskVerb();
        var command = new Command("ask", "Sends a request to one peer, and prints its answer.")
        {
            verb._peer, verb._type, verb._text, verb._timeout,
        };
        verb._options.AddTo(command);
        command.SetAction(verb.RunAsync);
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }

    private static int ExitCodeOf(RequestFailure failure) => failure switch
    {
        RequestFailure.Failed => ExitCode.Refused,
        RequestFailure.TimedOut => ExitCode.TimedOut,
        _ => ExitCode.NotHandled,
    };

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        if (!PeerId.TryParse(parsed.GetValue(_peer), out var target))
            throw new UsageException($"PEER is '{Printable.Of(parsed.GetValue(_peer)!)}'; allowed: a whole id, 64 hexadecimal digits.");

        var peer = _options.ReadPeer(parsed);
        using var signals = new StopSignals(cancellation);
        return await peer.RunAsync(
            joined => AskAsync(joined, target, parsed, signals.Token), parsed.InvocationConfiguration.Error, signals.Token);
    }

    private async Task<int> AskAsync(HyperTokenPeer peer, PeerId target, ParseResult parsed, CancellationToken stop)
    {
        var timeout = TimeSpan.FromSeconds(parsed.GetValue(_timeout) ?? DefaultSeconds);
        try
        {
            var answer = await peer.AskAsync<byte[]>(target, parsed.GetValue(_type)!, parsed.GetValue(_text) ?? "", timeout, stop);
            _options.OpenOutput(parsed).Report(new PayloadEvent("answer", target.ToString(), answer));
            return ExitCode.Success;
        }
        catch (RequestException failed)
        {
            await parsed.InvocationConfiguration.Error.WriteLineAsync($"hypertoken: {failed.Message}");
            return ExitCodeOf(failed.Failure);
        }
    }
}
