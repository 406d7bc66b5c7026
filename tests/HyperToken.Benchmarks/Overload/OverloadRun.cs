using System.Globalization;
using System.Text;
using System.Text.Json;
using HyperToken.Benchmarks.CutOff;

namespace HyperToken.Benchmarks.Overload;

/// <summary>
/// All nodes publish as fast as back-pressure allows, with few and with many concurrent calls. Overload must slow the publishers down
/// without losing messages or reducing throughput. Akka.NET's DistributedPubSub gets the same load for comparison.
/// </summary>
internal static class OverloadRun
{
    public static async Task<int> RunAsync(string[] args)
    {
        if (OverloadOptions.Read(args) is not { } options)
        {
            await Console.Error.WriteLineAsync(OverloadOptions.Usage);
            return 2;
        }

        await using var hyperToken = new PublishingNodes(new HyperTokenNetwork(), options.Nodes);
        await using var pubSub = new PublishingNodes(new ClusterNetwork(isHyperToken: false), options.Nodes);
        await hyperToken.StartAsync();
        await pubSub.StartAsync();
        var results = new List<OverloadResult>();
        for (var round = 0; round < options.Rounds; round++)
        {
            foreach (var calls in options.Calls)
                await AddAsync($"HyperToken, {calls}", hyperToken, calls);

            // DistributedPubSub has no back-pressure, so the number of concurrent calls makes no difference.
            await AddAsync("DistributedPubSub", pubSub, calls: 1);
        }

        Console.WriteLine(options.Json ? JsonSerializer.Serialize(results, JsonSerializerOptions.Web) : ToTable(options, results));
        return results.TrueForAll(result => result is { Missing: 0, Twice: 0 }) ? 0 : 1;

        async Task AddAsync(string name, PublishingNodes nodes, int calls)
        {
            results.Add(await nodes.PublishAsync(name, calls, options.Messages));
            await Console.Error.WriteLineAsync(results[^1].ToString());
        }
    }

    private static string ToTable(OverloadOptions options, List<OverloadResult> results)
    {
        var text = new StringBuilder($"""
            {options.Nodes} nodes published {options.Messages} messages each. Medians of {options.Rounds} rounds; slowest, missing and twice are of all rounds.

            | network, calls open at each node | deliveries a second | a delivery takes | the slowest | missing | twice |
            | --- | --: | --: | --: | --: | --: |

            """);
        foreach (var same in results.GroupBy(result => result.Name).Select(group => group.ToList()))
        {
            text.AppendLine(string.Create(
                CultureInfo.InvariantCulture,
                $"| {same[0].Name} | {Median(same, result => result.DeliveriesPerSecond):N0} | "
                + $"{Median(same, result => result.MedianMs):N0} ms | {same.Max(result => result.SlowestMs):N0} ms | "
                + $"{same.Sum(result => result.Missing):N0} | {same.Sum(result => result.Twice):N0} |"));
        }

        return text.ToString();
    }

    private static double Median(List<OverloadResult> results, Func<OverloadResult, double> figure) =>
        results.Select(figure).Order().ElementAt(results.Count / 2);
}
