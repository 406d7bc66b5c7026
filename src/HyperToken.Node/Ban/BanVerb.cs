using System.CommandLine;
using System.CommandLine.Help;
using System.Text.Json;
using HyperToken.Listeners.Admin;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Inspect;
using HyperToken.Node.Reporting;
using HyperToken.Operations;

namespace HyperToken.Node.Ban;

/// <summary>The verb <c>ban</c>: makes a running peer ban another for a time, or ends that.</summary>
internal sealed class BanVerb
{
    private const string Help = """
        A ban is the decision of the peer that you ask. Other peers are not told, so ask each that should ban that id.
        The asked peer takes no broadcasts, direct messages or claims of that id, and has no link to it outside an Akka cluster.
        Topics, and the pages of a banned relay, still pass. The dropped messages do not arrive afterwards.
        A ban ends when its time is over, or with --undo. It outlasts a restart if the asked peer has --key, --message-log or --bans.
        A further ban of the same id sets a new end. 'hypertoken status' and 'hypertoken inspect bans' show the bans.

        A short id, as in printed lines, works if it matches exactly one of the asked peer's contacts, links and bans.
        Among strangers, give the full id: a hostile peer can choose an id that begins like another's.
        'hypertoken status --json', 'hypertoken peer --json' and the log line about a mute have full ids.

        Exit code:
          0  the asked peer has the ban; with --undo, it has none
          1  it did not respond, or refused; one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          hypertoken peer --admin 127.0.0.1:9100
          hypertoken ban 5e6f7a8b
          hypertoken ban 127.0.0.1:9100 5e6f7a8b --for 7d
          hypertoken ban 5e6f7a8b --undo
        """;

    private readonly Argument<string[]> _words = new("URL PEER")
    {
        Description = $"The --admin address of the peer to ask (default: {AdminRequestSettings.DefaultUrl}), followed by the id to ban: "
            + "64 hexadecimal digits, or at least the first 8",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<string?> _duration = new("--for")
    {
        Description = $"How long the ban lasts: {BanDuration.Allowed} [default: {BanDuration.Format(BanDuration.DefaultSeconds)}]",
        HelpName = "TIME",
    };

    private readonly Option<bool> _undo = new("--undo") { Description = "End the ban now" };
    private readonly AdminRequestOptions _requestOptions = new();

    private BanVerb()
    {
    }

    public static Command Create()
    {
        var verb = new BanVerb();
        var command = new Command(BanCommand.CommandName, "Makes one peer shut another out for a time.")
        {
            verb._words, verb._duration, verb._undo,
        };
        verb._requestOptions.AddWithoutWatchTo(command);
        command.SetAction(verb.RunAsync);
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }

    private static UsageException UsageError(string mistake) =>
        new($"{Printable.Of(mistake)}; see 'hypertoken {BanCommand.CommandName} --help'.");

    private static (string Url, string Peer) Split(string[] words) => words switch
    {
        [] => throw UsageError("name the peer to ban by its id"),
        [var peer] => (AdminRequestSettings.DefaultUrl, peer),
        [var url, var peer] when AdminRequestSettings.IsClearlyEndpoint(url) => (url, peer),
        _ => throw UsageError($"'{string.Join(' ', words)}' is neither PEER nor HOST:PORT PEER"),
    };

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var (url, peer) = Split(parsed.GetValue(_words) ?? []);
        var id = IdPrefix.TryParse(peer) ?? throw UsageError($"PEER is '{peer}'; allowed: {IdPrefix.Allowed}");
        var settings = _requestOptions.Read(parsed, url) with
        {
            Query = BanCommand.CommandName,
            Parameters = [(BanCommand.PeerParameter, id.Digits), ReadChange(parsed)],
            IsCommand = true,
            ActionDescription = "ban peers",
            RemedyIfUnknown = "No other node can ban in its place.",
            FormatResponse = answer => answer.Deserialize<BanChange>(JsonSerializerOptions.Web)!.ToLines().Select(Printable.Of),
        };
        using var signals = StopSignals.IncludingClosedOutput(cancellation);
        var run = new AdminRequestRun(settings, parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error);
        return await run.RunAsync(signals.Token);
    }

    /// <summary>Returns the parameter that ends the ban, or says how long it lasts.</summary>
    private (string Name, string Value) ReadChange(ParseResult parsed)
    {
        var duration = parsed.GetValue(_duration);
        if (parsed.GetValue(_undo))
            return duration is null ? (BanCommand.UndoParameter, "true") : throw UsageError("--undo ends the ban now, so leave out --for");

        var seconds = duration is null ? BanDuration.DefaultSeconds : BanDuration.TryParse(duration);
        return seconds is null
            ? throw UsageError($"--for is '{duration}'; allowed: {BanDuration.Allowed}")
            : (BanCommand.SecondsParameter, $"{seconds}");
    }
}
