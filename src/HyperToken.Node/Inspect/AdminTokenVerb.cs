using System.CommandLine;
using System.CommandLine.Help;
using HyperToken.Listeners.Admin;
using HyperToken.Node.CommandLine;

namespace HyperToken.Node.Inspect;

/// <summary>The verb <c>admin-token</c>: prints the token that the other verbs find by themselves.</summary>
internal static class AdminTokenVerb
{
    private const string Help = """
        A process without --admin-token-file makes a new token at each start. Changes, payloads and the codes of rooms need it.
        The process tells it only to its own account and to root. The other commands ask for it by themselves.

        Exit code:
          0  the token is on standard output
          1  no process has told it; one line on standard error says what to do
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          hypertoken admin-token
          echo "Authorization: Bearer $(hypertoken admin-token)" | curl -H @- http://127.0.0.1:9100/admin/relay/clients
        """;

    public static Command Create()
    {
        var url = AdminRequestOptions.Url();
        var command = new Command("admin-token", "Prints the token of a local admin endpoint, for its page or for curl.") { url };
        command.SetAction(async (parsed, cancellation) =>
        {
            var endpoint = AdminRequestSettings.ReadEndpoint(parsed.GetValue(url)!);
            if (await LocalToken.FindAsync(endpoint, cancellation) is { } found)
            {
                parsed.InvocationConfiguration.Output.WriteLine(found.Token);
                return ExitCode.Success;
            }

            parsed.InvocationConfiguration.Error.WriteLine(
                $"hypertoken: no process tells this account the token of {endpoint}. {AdminHttpClient.LocalTokenAdvice}");
            return ExitCode.Failure;
        });
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }
}
