using System.CommandLine;
using System.CommandLine.Help;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Inspect;
using HyperToken.Node.Reporting;
using HyperToken.Operations;

namespace HyperToken.Node.Subscriptions;

/// <summary>The verb <c>subscriptions</c>: lists and manages named subscriptions and groups through an admin endpoint.</summary>
internal sealed class SubscriptionsCommand
{
    private readonly Argument<string[]> _words = new("URL VERB NAME ID|TIME")
    {
        Description = $"The --admin address of the process (default: "
            + $"{AdminRequestSettings.DefaultUrl}), followed by one of the verbs below and its arguments",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<string?> _topic =
        new("--topic") { Description = "Select only the subscriptions to exactly this topic or pattern", HelpName = "TOPIC" };
    private readonly Option<string?> _node =
        new("--node") { Description = "Select only the subscriptions on NODE, as 'list' names it", HelpName = "NODE" };
    private readonly Option<bool> _force = new("--force")
    {
        Description = "Rewind or delete even if that may drop unconfirmed messages, as when the subscription may run on a silent node",
    };

    private readonly AdminRequestOptions _requestOptions = new();

    private SubscriptionsCommand()
    {
    }

    public static Command Create()
    {
        var verb = new SubscriptionsCommand();
        var command = new Command(
            SubscriptionsQuery.QueryName,
            "Manages named subscriptions and groups: lists, rewinds or deletes them, and retries or skips their failed messages.")
        {
            verb._words, verb._topic, verb._node, verb._force,
        };
        verb._requestOptions.AddTo(command);
        command.SetAction(verb.RunAsync);
        command.Options.Add(new HelpOption { Action = new VerbHelp(SubscriptionsHelp.Text) });
        return command;
    }

    private static UsageException UsageError(string mistake) =>
        new($"{Printable.Of(mistake)} See 'hypertoken {SubscriptionsQuery.QueryName} --help'.");

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var settings = Read(parsed);
        using var signals = StopSignals.IncludingClosedOutput(cancellation);
        var run = new AdminRequestRun(settings, parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error);
        return await run.RunAsync(signals.Token);
    }

    private AdminRequestSettings Read(ParseResult parsed)
    {
        var words = parsed.GetValue(_words) ?? [];
        var hasUrl = words is [var first, ..] && AdminRequestSettings.IsClearlyEndpoint(first);
        var command = ReadCommand(words[(hasUrl ? 1 : 0)..], parsed);
        var settings = _requestOptions.Read(parsed, hasUrl ? words[0] : AdminRequestSettings.DefaultUrl);
        if (command.Verb.IsChange && settings.WatchInterval is not null)
            throw UsageError($"--watch would repeat '{command.Verb.Name}'; it goes with list, failed and show.");

        return settings with
        {
            Query = SubscriptionsQuery.QueryName,
            Argument = command.Verb.Name,
            Parameters = [.. command.Parameters],
            IsCommand = command.Verb.IsChange,
            ActionDescription = "manage subscriptions",
        };
    }

    private SubscriptionCommand ReadCommand(string[] words, ParseResult parsed)
    {
        var verb = words.Length == 0 ? SubscriptionVerb.List : SubscriptionVerb.Find(words[0])
            ?? throw UsageError($"'{words[0]}' is neither HOST:PORT nor a verb; the verbs are {SubscriptionVerb.Names}.");

        // The words are the verb, the subscription's name (except for "list"), and an ID or TIME if the verb takes one.
        var maxWords = verb == SubscriptionVerb.List ? 1 : verb.ValueName is null ? 2 : 3;
        if (words.Length > maxWords)
            throw UsageError($"'{words[maxWords]}' is not an option or argument of '{verb.Name}'.");

        var command = new SubscriptionCommand(
            verb, words.ElementAtOrDefault(1) ?? "", words.ElementAtOrDefault(2) ?? "",
            parsed.GetValue(_topic) ?? "", parsed.GetValue(_node) ?? "")
        {
            IsForced = parsed.GetValue(_force),
        };
        return command.FindError(DateTimeOffset.UtcNow) is { } mistake ? throw UsageError(mistake) : command;
    }
}
