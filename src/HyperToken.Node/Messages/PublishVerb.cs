using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using HyperToken.Messaging.Payloads;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Peer;
using HyperToken.Node.Reporting;
using HyperToken.Node.Transient;

namespace HyperToken.Node.Messages;

/// <summary>The verb <c>publish</c>: broadcasts lines or publishes to a topic, and exits.</summary>
internal sealed class PublishVerb
{
    private const string StandardInput = "-";

    private const string Help = $$"""
        The command joins as a leaf, by default through {{PeerCommand.DefaultListen}}, and leaves when other peers have each message.
        It counts the peers that have a message, whether or not they subscribe to it.
        A message for a topic is a string, or with --type a JSON object. A durable topic must accept it, as from a member.
        With --channel, it succeeds only if another member, or the supernode that carries the channel for one, has each line.
        Its count includes these carriers.

        {{JoinOptions.Help}}

        Exit code:
          0  other peers have every message
          1  the network is unreachable, or no peer is known to have a message; standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          A line, as if typed into 'hypertoken peer', and each line of a file:
            hypertoken publish hello
            hypertoken publish --join wss://relay.example < lines.txt
          A line for the members of a channel:
            hypertoken publish --channel poker "I fold"
          A string for a topic, and each line of a file:
            hypertoken publish greetings hello
            hypertoken publish greetings - < lines.txt
          An object for the handlers of an Akka service:
            hypertoken publish orders '{"Item":"tea"}' --type "Order, Shop" \
              --join wss://shop.example --secret-file secret

        """;

    private readonly Argument<string[]> _words = new("TOPIC TEXT")
    {
        Description = $"A text to broadcast as a line, or a topic and a text. The text {StandardInput}, or no argument at all, stands for "
            + "the lines of standard input",
        Arity = new ArgumentArity(0, 2),
    };

    private readonly Option<string?> _type = new("--type")
    {
        Description = "Publish the text as a JSON object of this .NET type: its full name and its assembly, or its stable name",
        HelpName = "TYPE",
    };

    private readonly Option<string?> _channel = ChannelOption.Create("Broadcast the lines only to the members of this channel");
    private readonly TransientPeerOptions _options = new(PeerCommand.DefaultListen);

    private PublishVerb()
    {
    }

    public static Command Create()
    {
        var verb = new PublishVerb();
        var command = new Command("publish", "Broadcasts a line or publishes to a topic, and exits when other peers have the message.")
        {
            verb._words, verb._type, verb._channel,
        };
        verb._options.AddTo(command);
        command.Validators.Add(verb.RefuseUnknownOption);
        command.SetAction(verb.RunAsync);
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }

    private static string? FindMistake(MessageFormatter format, string? channel, string? text) => format switch
    {
        { Topic: not null } when channel is not null => "--channel takes one text and no topic; put a text of several words in quotes",
        { ObjectType: not null } when channel is not null => "--type is for topics, and a channel has none",
        { Topic: null, ObjectType: not null } => "--type needs a topic",
        { Topic: "" } => "the topic is empty",
        { Topic: { } topic } when TopicOrPattern.HasWildcard(topic) => $"'{topic}' is a pattern; name one topic",
        _ => text is null ? null : format.FindMistake(text),
    };

    private static string InputIgnoredWarning(string word) => $"hypertoken: '{word}' is broadcast as a line, and standard input is not "
        + $"read. If it is a topic for that input, write 'publish {word} {StandardInput}'.";

    /// <summary>A broadcast cannot be taken back, so a misspelt option must not become one.</summary>
    private void RefuseUnknownOption(CommandResult result)
    {
        if (result.GetResult(_words)?.Tokens.FirstOrDefault(word => word.Value.StartsWith("--", StringComparison.Ordinal)) is { } option)
            result.AddError($"'{option.Value}' is not an option here; to publish such a text, write it to standard input");
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var words = parsed.GetValue(_words) ?? [];
        var topic = words is [var first, _] ? first : null;
        var text = words is [.., not StandardInput and var last] ? last : null;
        var format = new MessageFormatter(topic, parsed.GetValue(_type));
        var channel = parsed.GetValue(_channel);
        if (FindMistake(format, channel, text) is { } mistake)
            throw new UsageException($"{Printable.Of(mistake)}; see 'hypertoken publish --help'.");

        var error = parsed.InvocationConfiguration.Error;
        if (Console.IsInputRedirected && topic is null && channel is null && text is not null && !text.Contains(' '))
            await error.WriteLineAsync(Printable.Of(InputIgnoredWarning(text)));

        var run = new PublishRun(format, text, _options.OpenOutput(parsed), error) { Channel = channel };
        var peer = _options.ReadPeer(parsed);
        using var signals = new StopSignals(cancellation);
        return await peer.RunAsync(joined => run.RunAsync(joined, signals.Token), error, signals.Token);
    }
}
