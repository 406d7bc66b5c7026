using System.Reflection;
using System.Text;
using BenchmarkDotNet.Attributes;
using HyperToken.Benchmarks.Channels;
using HyperToken.Benchmarks.Claims;
using HyperToken.Benchmarks.Cluster;
using HyperToken.Benchmarks.Crowded;
using HyperToken.Benchmarks.CutOff;
using HyperToken.Benchmarks.Groups;
using HyperToken.Benchmarks.Large;
using HyperToken.Benchmarks.Live;
using HyperToken.Benchmarks.Orders;
using HyperToken.Benchmarks.Overload;
using HyperToken.Benchmarks.Publishing;
using HyperToken.Benchmarks.Requests;
using HyperToken.Benchmarks.Shell;
using HyperToken.Benchmarks.SlowLinks;
using HyperToken.Benchmarks.Steady;
using HyperToken.Benchmarks.Upkeep;

namespace HyperToken.Benchmarks;

/// <summary>The help text, printed for <c>--help</c> or when there are no arguments.</summary>
internal static class Usage
{
    public const string Short = "--short";

    public static string Text()
    {
        var text = new StringBuilder($"""
            Benchmarks of HyperToken

              dotnet run --project tests/HyperToken.Benchmarks -c Release -- ARGUMENTS

              --filter '*'               run everything; '*Wire*' one class, '*.Encode' one benchmark
              --short                    fewer and shorter iterations: everything in a few minutes
              --list flat                names only
              ratios [CHECKOUT]          the main ratios of RESULTS.md again, and which have moved; with a checkout of bb3fb8d, those beside it too
                                         it also takes the options of publish
              compare CHECKOUT [ROUNDS]  this build beside that of another checkout, in turns (ROUNDS: {Comparison.DefaultRounds})
              start PROGRAM OTHER        the CPU time until a peer has joined, for two builds of the command
              live [OPTIONS]             whole peers in this process: deliveries a second, beside Akka.NET's bare Tell
              slow-links [ROUNDS]        what a slow, stuck or cut receiver costs the others (ROUNDS: {SlowLinksRun.DefaultRounds})
              cut-off [OPTIONS]          what a node has that was cut off for a minute, beside Akka.NET's DistributedPubSub
              overload [OPTIONS]         what comes of it when all nodes publish as fast as they can
              steady [NUMBERS]           what a delivery costs at a steady rate
              upkeep [PEERS]             bytes by kind of frame: idle, quiet and joining peers (PEERS: {UpkeepReport.DefaultPeers})
              live-upkeep                the bytes of two idle processes of the command, in 16 minutes; needs unshare --net
              shell [ROUNDS]             hypertoken publish with many lines, and over a slow path (ROUNDS: {ShellRun.DefaultRounds})
              large [OPTIONS]            large messages between peers that are linked by WebSocket: whether all arrive, how fast, and the memory they take
              publish [OPTIONS]          topics with each node in a process of its own, beside DistributedPubSub and NATS
              cluster [OPTIONS]          topics in an Akka cluster, beside Akka.NET's DistributedPubSub on the same nodes
              caches [ROUNDS]            the backplane for FusionCache beside the one for Redis: rate, latency, and a cut of 10 s
              signalr [ROUNDS]           the same for the backplane for SignalR
              encryption                 encrypted links beside plain ones: deliveries, and the cost of opening one
              orders [OPTIONS]           README's example beside JetStream: records, a handler class and a group
              cold-start FOLDER CHECKOUT the first ten seconds of that example, with the packages in FOLDER and with another checkout
              groups [OPTIONS]           a group of four processes: its rate beside JetStream, and how busy it keeps its members
              catch-up                   a node comes back to a million messages: its time and memory, and the latency of the others
              backlog [ORDERS]           a group works off a durable topic in three files: time and memory (ORDERS: ten million)
              claims [ROUNDS]            claims and finds a second, beside @libp2p/kad-dht (ROUNDS: {ClaimsRun.DefaultRounds})
              records [ROUNDS]           puts and gets of records, beside @libp2p/kad-dht (ROUNDS: {RecordsRun.DefaultRounds})
              requests [ROUNDS]          requests between two peers, beside js-libp2p's streams (ROUNDS: {RequestsRun.DefaultRounds})
              channels [ROUNDS]          bytes and delays in channels, beside @libp2p/gossipsub (ROUNDS: {ChannelsRun.DefaultRounds})
              keeper [CLAIMS]            a keeper with a large file: its start and its memory (CLAIMS: {KeeperRun.DefaultClaims})
              crowded [CLIENTS]          the memory of a relay while clients join and leave at once (CLIENTS: {CrowdedRun.DefaultClients})

            {LiveOptions.Usage}
            {CutOffOptions.Usage}
            {OverloadOptions.Usage}
            {SteadyRun.Usage}
            {LargeOptions.Usage}
            {PublishOptions.Usage}
            {OrdersOptions.Usage}
            {ClusterOptions.Usage}
            {GroupsOptions.Usage}

            Other options are BenchmarkDotNet's.

            Benchmarks:

            """);
        foreach (var type in typeof(Usage).Assembly.GetTypes().OrderBy(type => type.FullName, StringComparer.Ordinal))
        {
            var methods = type.GetMethods().Where(method => method.GetCustomAttribute<BenchmarkAttribute>() is not null).ToArray();
            if (methods.Length > 0)
                text.Append("  ").Append(type.Name).Append(": ").AppendJoin(", ", methods.Select(method => method.Name)).AppendLine();
        }

        return text.ToString();
    }
}
