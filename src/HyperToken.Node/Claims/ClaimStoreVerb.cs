using System.CommandLine;
using System.CommandLine.Help;
using System.Text.Json;
using HyperToken.Listeners.Admin;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Inspect;
using HyperToken.Node.Reporting;
using HyperToken.Operations;
using HyperToken.Overlay.Identity;

namespace HyperToken.Node.Claims;

/// <summary>The verb <c>claims</c>: shows a running keeper's store, and deletes the claims of an author that floods it.</summary>
internal sealed class ClaimStoreVerb
{
    private const string Help = """
        A keeper evicts no claim before it expires. When it is full, it refuses new ones.
        --delete is for an author that floods the network. It holds at the asked peer alone, so repeat it at every keeper.
        Never delete an honest author's claims: its keys can then be claimed again, and its coins spent again.
        A keeper with a file still refuses the author after a restart. After --allow, it fetches the claims that other keepers have.
        In a large store, a deletion can outlast this command's 30 seconds. It goes on, and you can repeat it.

        Exit code:
          0  the peer answered, and has made the change
          1  it did not respond, or refused; one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          hypertoken peer --admin 127.0.0.1:9100 --key peer.key --claims claims.db
          hypertoken claims
          hypertoken claims 127.0.0.1:9100 --json
        """;

    private readonly Argument<string> _url = AdminRequestOptions.Url();
    private readonly Option<string?> _delete = AuthorOption("--delete", "Delete this author's claims, and refuse further ones");
    private readonly Option<string?> _allow = AuthorOption("--allow", "Take this author's claims again");
    private readonly AdminRequestOptions _requestOptions = new();

    private ClaimStoreVerb()
    {
    }

    public static Command Create()
    {
        var verb = new ClaimStoreVerb();
        var command = new Command(ClaimsQuery.QueryName, "Shows how full a keeper of claims is, and deletes those of an author.")
        {
            verb._url, verb._delete, verb._allow,
        };
        verb._requestOptions.AddWithoutWatchTo(command);
        command.Validators.Add(result =>
        {
            if (result.GetResult(verb._delete) is not null && result.GetResult(verb._allow) is not null)
                result.AddError("--delete makes no sense with --allow; give one at a time");
        });
        command.SetAction(verb.RunAsync);
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }

    private static Option<string?> AuthorOption(string name, string description)
    {
        var option = new Option<string?>(name) { Description = $"{description}. Needs the full id", HelpName = "AUTHOR" };
        option.Validators.Add(result =>
        {
            if (result.GetValue(option) is { } author && !PeerId.TryParse(author, out _))
                result.AddError($"{name} is '{Printable.Of(author)}'; allowed: {AuthorChange.AllowedAuthor}, as 'hypertoken claims' lists");
        });
        return option;
    }

    private static AdminRequestSettings ToShow(AdminRequestSettings settings) => settings with
    {
        Query = ClaimsQuery.QueryName,
        ActionDescription = "show its claims",
        FormatResponse = answer => answer.Deserialize<ClaimStoreView>(JsonSerializerOptions.Web)!.ToLines().Select(Printable.Of),
    };

    private static AdminRequestSettings ToChange(AdminRequestSettings settings, string command, string author) => settings with
    {
        Query = command,
        Parameters = [(AuthorCommand.AuthorParameter, author)],
        IsCommand = true,
        ActionDescription = "delete or allow claims",
        FormatResponse = answer => answer.Deserialize<AuthorChange>(JsonSerializerOptions.Web)!.ToLines().Select(Printable.Of),
    };

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var common = _requestOptions.Read(parsed, parsed.GetValue(_url)!) with
        {
            RemedyIfUnknown = "No other node can do that in its place.",
        };
        var settings = parsed.GetValue(_delete) is { } deleted ? ToChange(common, AuthorCommand.DeleteName, deleted)
            : parsed.GetValue(_allow) is { } allowed ? ToChange(common, AuthorCommand.AllowName, allowed)
            : ToShow(common);
        using var signals = StopSignals.IncludingClosedOutput(cancellation);
        var run = new AdminRequestRun(settings, parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error);
        return await run.RunAsync(signals.Token);
    }
}
