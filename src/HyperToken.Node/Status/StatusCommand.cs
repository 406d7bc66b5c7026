using System.CommandLine;
using System.CommandLine.Help;
using HyperToken.Node.CommandLine;
using HyperToken.Node.Inspect;
using HyperToken.Node.Streams;

namespace HyperToken.Node.Status;

/// <summary>The verb <c>status</c>: shows the whole network.</summary>
internal static class StatusCommand
{
    private const string Help = """
        The process asks all others over the network; in a network of more than 200 peers, it asks some.
        A terminal shows the columns in two tables. A pipe or a file gets one row for each process:
          role        supernode, candidate or leaf; relay if clients can connect
          up          how long ago it was started
          answer      time until its answer arrived, and how many hops the request made
          sent        bytes that its links have sent
          delivered   broadcasts that it has received; in a pipe or a file, also the peers' own, such as requests for the status
          copies      copies of each broadcast that it has received: 1.00 is the least
          repaired    broadcasts that it had missed and fetched later
          dropped     payloads that its links have lost; others repair them
          encryption  of its links: tls1.3 or tls1.2 with the peers' keys, wss or akkaRemote with other certificates, or none

        A further table has the named subscriptions, if there are any:
          state       running; starting, while it looks for its cursor;
                      cursorNotSaved, while neither a file nor a member stores the cursor; noSubscriber
          stalled     in place of running: failed or parked messages hold up the others
          behind      broadcasts that it has yet to confirm, or to skip because they are of other topics
          delay       the age of the oldest of them
          gaps        how often it has missed messages that were past their retention
          failing     messages that have failed and will be redelivered
          parked      messages that wait for 'hypertoken subscriptions retry' or 'skip'

        The table 'unattended' has the subscriptions and groups that have a backlog and run nowhere.

        The table 'durable topic' shows the worst figures that a topic's replicas report:
          state       durable; alone, while the cluster has a single member; full;
                      broadcast, until all members declare it; starting, until all have been heard from
          size, of    the size of the fullest replica's copy, and its keep-bytes
          oldest      the age of the oldest message that a subscription has yet to confirm
          missing     copies of unconfirmed messages that the replicas have yet to fetch

        The table 'validator at' counts the broadcasts of other peers, for each process that has a validator:
          rejected    those that its validator has rejected
          muted       those that it has dropped without asking the validator, because their author is muted
          undecided   attempts without a verdict: the validator has ignored the broadcast, thrown, timed out or had too many waiting

        The table 'banned' has the bans of each process, up to eight with the most time left. A ban holds only at that process.

        A line 'no subscriber' names a topic that was published to in the last hour and that nobody reads.

        The problems of each process follow the tables, with their remedies.
        So does advice on preparing a cluster for production. Neither changes the exit code.
        Further lines name the nodes that catch up, drain or wait for copies. The last says whether any one node may be stopped now.
        It allows no stop if a member is silent, if a silent relay's rooms may lack copies, or if fewer nodes than min-copies would stay.
        Fingerprints of the network secrets are shown while the secrets differ or are being rotated.

        With --clients, sends/s and gets/s are messages in the last seconds, waiting is what the client has yet to read,
        and dropped counts the broadcasts that it was too slow for.

        Exit code:
          0  the network answered
          1  the process did not answer; one line on standard error says why
          2  wrong usage; one line on standard error says what is wrong and how to fix it

        Examples:
          hypertoken relay --admin 127.0.0.1:9100 --name north
          hypertoken status
          hypertoken status 127.0.0.1:9100 --watch 2
          hypertoken status --clients --watch 1

        """;

    public static Command Create()
    {
        var requestOptions = new AdminRequestOptions();
        var url = AdminRequestOptions.Url();
        var clients =
            new Option<bool>("--clients") { Description = "Show the busiest 100 clients of this relay instead, and the largest rooms" };
        var command = new Command("status", "Shows the whole network: every process, its role, its load and what it has lost.");
        command.Arguments.Add(url);
        command.Options.Add(clients);
        requestOptions.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var settings = requestOptions.Read(parsed, parsed.GetValue(url)!);
            var isTerminal = Terminal.Shows(parsed.InvocationConfiguration.Output);
            settings = parsed.GetValue(clients)
                ? settings with { Query = "relay", Argument = "clients", FormatResponse = StatusText.OfClients }
                : settings with { Query = "network", FormatResponse = isTerminal ? StatusText.ForTerminal : StatusText.Of };
            using var signals = StopSignals.IncludingClosedOutput(cancellation);
            return await new AdminRequestRun(settings, parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error)
                .RunAsync(signals.Token);
        });
        command.Options.Add(new HelpOption { Action = new VerbHelp(Help) });
        return command;
    }
}
