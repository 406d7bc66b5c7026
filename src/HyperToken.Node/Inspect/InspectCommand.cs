using System.CommandLine;
using System.CommandLine.Help;
using System.Net;
using System.Net.Sockets;
using HyperToken.Node.CommandLine;

namespace HyperToken.Node.Inspect;

/// <summary>The verb <c>inspect</c>: reads its options and runs it.</summary>
internal sealed class InspectCommand
{
    private readonly Argument<string> _url = new("URL")
    {
        Description = "The address that the process was given with --admin, or only its port. "
            + $"Without it, a query goes to {AdminRequestSettings.DefaultUrl}",
    };

    private readonly Argument<string?> _query = new("QUERY")
    {
        Description = "peer, table, links, roles, stats, log, topics, bans, claims, channels, network, cluster, relay or lookup; "
            + "without it, the process lists what it answers",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Argument<string?> _argument = new("ARGUMENT")
    {
        Description = "The argument of the query; for lookup, the id to search for",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly AdminRequestOptions _requestOptions = new();

    private InspectCommand()
    {
    }

    public static Command Create()
    {
        var inspect = new InspectCommand();
        var command = new Command("inspect", "Looks into a running peer or relay: its id, the peers it knows, its links and its counters.");
        foreach (var argument in (Argument[])[inspect._url, inspect._query, inspect._argument])
            command.Arguments.Add(argument);

        inspect._requestOptions.AddTo(command);
        command.SetAction(inspect.RunAsync);
        command.Options.Add(new HelpOption { Action = new VerbHelp(InspectHelp.Text) });
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var settings = await ReadAsync(parsed);
        using var signals = StopSignals.IncludingClosedOutput(cancellation);
        return await new AdminRequestRun(settings, parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error)
            .RunAsync(signals.Token);
    }

    private async Task<AdminRequestSettings> ReadAsync(ParseResult parsed)
    {
        var (url, query, argument) = await AdminRequestSettings.ResolveWordsAsync(
            parsed.GetValue(_url)!, parsed.GetValue(_query), parsed.GetValue(_argument), IsHostAsync);
        AdminRequestSettings.CheckQuery(query, argument);
        return _requestOptions.Read(parsed, url) with { Query = query, Argument = argument };
    }

    private static async Task<bool> IsHostAsync(string name)
    {
        try
        {
            return (await Dns.GetHostAddressesAsync(name)).Length > 0;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
