using System.CommandLine;
using System.CommandLine.Help;
using System.Text;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Peer;
using HyperToken.Node.Transient;

namespace HyperToken.Node.Requests;

/// <summary>The verb <c>answer</c>: prints the requests of one type, and gives each the same answer or its own content.</summary>
internal sealed class AnswerVerb
{
    private const string Help = $"""
        The command joins as a leaf, by default through {PeerCommand.DefaultListen}. It prints its id, which is new at each start,
        and then each request, until Ctrl-C.

        {JoinOptions.Help}

        Exit code:
          0  it was stopped, or has answered --count requests
          1  the network is unreachable; one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          hypertoken answer ping pong
          hypertoken answer echo --count 1 --json

        """;

    private readonly Argument<string> _type = RequestType.Create();

    private readonly Argument<string?> _text = new("TEXT")
    {
        Description = "The answer. Without it, each request gets its own content back",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<int?> _count = NumberOption.Of("--count", "Exit after N requests", min: 1, int.MaxValue);
    private readonly TransientPeerOptions _options = new(PeerCommand.DefaultListen);

    private AnswerVerb()
    {
    }

    public static Command Create()
    {
        var verb = new AnswerVerb();
        var command = new Command("answer", "Answers the requests of one type, and prints them.") { verb._type, verb._text, verb._count };
        verb._options.AddTo(command);
        command.SetAction(verb.RunAsync);
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var peer = _options.ReadPeer(parsed);
        using var signals = StopSignals.IncludingClosedOutput(cancellation);
        return await peer.RunAsync(
            joined => AnswerAsync(joined, parsed, signals.Token), parsed.InvocationConfiguration.Error, signals.Token);
    }

    private async Task<int> AnswerAsync(HyperTokenPeer peer, ParseResult parsed, CancellationToken stop)
    {
        var type = parsed.GetValue(_type)!;
        var answer = parsed.GetValue(_text) is { } text ? Encoding.UTF8.GetBytes(text) : null;
        var output = _options.OpenOutput(parsed);
        var left = parsed.GetValue(_count) ?? long.MaxValue;
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        // The handler is not removed: the peer's leaving waits for the answers that are under way.
        peer.Answer<byte[], byte[]>(type, (request, from) =>
        {
            var leftAfterThis = Interlocked.Decrement(ref left);
            if (leftAfterThis < 0)
                throw new RequestException("It has answered as many requests as it should.");

            output.Report(new PayloadEvent("request", from.ToString(), request) { Label = $"{from.ShortId}: " });
            if (leftAfterThis == 0)
                done.SetResult();

            return answer ?? request;
        });

        output.Report(new AnsweringEvent(peer.Id.ToString(), type));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, peer.Stopped);
        await done.Task.WaitAsync(end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return peer.Stopped.IsCancellationRequested ? throw peer.Requester.StoppedException() : ExitCode.Success;
    }
}
