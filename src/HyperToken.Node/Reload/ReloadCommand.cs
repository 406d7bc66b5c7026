using System.CommandLine;
using System.CommandLine.Help;
using System.Text.Json;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Inspect;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Reload;

/// <summary>The verb <c>reload</c>: reloads the settings of a running peer or relay.</summary>
internal static class ReloadCommand
{
    private const string Help = """
        The process rereads its --config file and its secret and token files. If any of them is invalid, nothing changes.

        These settings take effect immediately:
          network, network-secret, allowed-peers, listener.*, akka.loglevel, the admin token
          in relay: client-token, allowed-origins, max-clients, max-clients-per-address, rate-limit, queue, stall-limit, keep-alive, ice

        Links that use a removed name or secret are closed. Clients stay connected, and keep the limits that applied when they connected.

        Clients of a removed token are disconnected.

        Every other change is listed as needing a restart. Options and environment variables still override the file.

        Exit code:
          0  the settings were reloaded
          1  the process did not respond, or rejected the settings; one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          hypertoken relay --admin 127.0.0.1:9100 --config relay.conf --secret-file secret
          hypertoken reload

        """;

    public static Command Create()
    {
        var requestOptions = new AdminRequestOptions();
        var url = AdminRequestOptions.Url();
        var command = new Command("reload", "Reloads the secrets, tokens, limits and log level of a running peer or relay.");
        command.Arguments.Add(url);
        requestOptions.AddWithoutWatchTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var settings =
                requestOptions.Read(parsed, parsed.GetValue(url)!) with { Query = "reload", IsCommand = true, FormatResponse = LinesOf };
            using var signals = StopSignals.IncludingClosedOutput(cancellation);
            return await new AdminRequestRun(settings, parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error)
                .RunAsync(signals.Token);
        });
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }

    private static IEnumerable<string> LinesOf(JsonElement response) =>
        response.Deserialize<ReloadedEvent>(JsonSerializerOptions.Web)!.ToLines().Select(Printable.Of);
}
