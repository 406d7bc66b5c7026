using System.CommandLine;
using System.CommandLine.Help;
using HyperToken.Messaging.Payloads;
using HyperToken.Messaging.Topics;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Peer;
using HyperToken.Node.Reporting;
using HyperToken.Node.Transient;

namespace HyperToken.Node.Messages;

/// <summary>The verb <c>subscribe</c>: prints lines, or the messages of a topic.</summary>
internal sealed class SubscribeVerb
{
    private const string Help = $"""
        The command joins as a leaf, by default through {PeerCommand.DefaultListen}, and prints what is published until Ctrl-C.
        It prints objects as they were serialized, and never creates them. It saves no position: see 'hypertoken peer --subscription'.

        {JoinOptions.Help}

        Exit code:
          0  it was stopped, or has printed --count messages
          1  the network is unreachable, or messages were dropped because nobody read the output; standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          hypertoken subscribe
          hypertoken subscribe greetings --count 1
          hypertoken subscribe --channel poker
          hypertoken subscribe "invoices.>" --json \
            --join wss://shop.example --secret-file secret

        """;

    private readonly Argument<string?> _topic = new("TOPIC")
    {
        Description = "A topic, or a pattern with * and >. Without it, the command prints lines and all other plain broadcasts",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<int?> _count = NumberOption.Of("--count", "Exit after N messages", min: 1, int.MaxValue);
    private readonly Option<string?> _channel = ChannelOption.Create("Join this channel, and print only its broadcasts");
    private readonly TransientPeerOptions _options = new(PeerCommand.DefaultListen);

    private SubscribeVerb()
    {
    }

    public static Command Create()
    {
        var verb = new SubscribeVerb();
        var command = new Command("subscribe", "Prints the lines that peers broadcast, or the messages of a topic.")
        {
            verb._topic, verb._channel, verb._count,
        };
        verb._options.AddTo(command);
        command.SetAction(verb.RunAsync);
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }

    private static Registration? RegistrationOf(string? topic) => topic switch
    {
        null => null,
        "" => throw new UsageException("TOPIC is empty; name a topic or a pattern, or leave it out."),
        _ when !topic.Split('.').Any(word => word is "*" or ">") => new Registration(RegistrationKind.Topic, topic),
        _ when TopicPattern.IsValid(topic) => new Registration(RegistrationKind.Pattern, topic),
        _ => throw new UsageException($"TOPIC is '{Printable.Of(topic)}'; a pattern has {TopicPattern.SyntaxDescription}."),
    };

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var error = parsed.InvocationConfiguration.Error;
        var topic = RegistrationOf(parsed.GetValue(_topic));
        var channel = parsed.GetValue(_channel);
        if (topic is not null && channel is not null)
            throw new UsageException("a channel has no topics; give either TOPIC or --channel.");

        var run = new SubscribeRun(topic, parsed.GetValue(_count), _options.OpenOutput(parsed), error) { ChannelName = channel };
        var peer = _options.ReadPeer(parsed);
        using var signals = StopSignals.IncludingClosedOutput(cancellation);
        return await peer.RunAsync(joined => run.RunAsync(joined, signals.Token), error, signals.Token);
    }
}
