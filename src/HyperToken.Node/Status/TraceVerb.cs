using System.CommandLine;
using System.CommandLine.Help;
using System.Text.Json;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Inspect;
using HyperToken.Node.Reporting;
using HyperToken.Node.Streams;
using HyperToken.Operations;

namespace HyperToken.Node.Status;

/// <summary>The verb <c>trace</c>: shows the way of one broadcast.</summary>
internal static class TraceVerb
{
    private const string Help = """
        The process sends a broadcast that applications do not see. Each peer reports from whom it got it, and when.
        In a network of more than 200 peers, only one branch of the tree reports. The columns:
          peer      each peer stands below the one from which it got the broadcast
          arrived   the time since the broadcast began, by that peer's clock; ~ marks an estimate
          this hop  the time since it arrived at the peer above

        With --channel, the process is a member of that channel for the time of the trace, which needs the admin token.
        The count then includes the carriers: supernodes that stand in for their leaves, and are marked in the tree.

        Exit code:
          0  the process answered
          1  it did not; one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          hypertoken up --admin
          hypertoken trace
          hypertoken trace 127.0.0.1:9100 --json
          hypertoken trace --channel poker
        """;

    public static Command Create()
    {
        var requestOptions = new AdminRequestOptions();
        var url = AdminRequestOptions.Url();
        var channel = ChannelOption.Create("Trace a broadcast in this channel, instead of one for the whole network");
        var command = new Command(TraceQuery.QueryName, "Sends one broadcast, and shows its tree with the time of each hop.")
        {
            url, channel,
        };
        requestOptions.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var settings = requestOptions.Read(parsed, parsed.GetValue(url)!) with
            {
                Query = TraceQuery.QueryName,
                ActionDescription = "trace a broadcast",
                FormatResponse = answer => Format(answer, showsIds: Terminal.Shows(parsed.InvocationConfiguration.Output)),
            };
            if (parsed.GetValue(channel) is { } name)
                settings = InChannel(settings, name);

            using var signals = StopSignals.IncludingClosedOutput(cancellation);
            return await new AdminRequestRun(settings, parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error)
                .RunAsync(signals.Token);
        });
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }

    /// <summary>Several processes of one machine have the same name by default, so a terminal shows their ids too.</summary>
    internal static IEnumerable<string> Format(JsonElement answer, bool showsIds)
    {
        var trace = answer.Deserialize<TraceView>(JsonSerializerOptions.Web)!;
        if (showsIds)
            trace = trace with { Hops = [.. trace.Hops.Select(WithId)] };

        return TraceText.Of(trace).Select(Printable.Of);
    }

    private static AdminRequestSettings InChannel(AdminRequestSettings settings, string name) => settings with
    {
        Argument = ITraceQuery.ChannelArgument,
        Parameters = [(ITraceQuery.NameParameter, name)],
    };

    /// <summary>A peer that has not reported is already named by its id.</summary>
    private static TraceHopView WithId(TraceHopView hop) =>
        hop.Name == hop.Id[..8] ? hop : hop with { Name = $"{hop.Id[..8]} ({hop.Name})" };
}
