using System.Text.Json;

namespace HyperToken.Benchmarks.CutOff;

/// <summary>
/// Cuts one node off while all nodes keep publishing, and counts the messages that finally arrive in each direction. Measures Akka.NET's
/// DistributedPubSub and HyperToken at the same time, through the same kind of proxies.
/// </summary>
internal static class CutOffRun
{
    private const int BurstRounds = 5;

    public static async Task<int> RunAsync(string[] args)
    {
        if (CutOffOptions.Read(args) is not { } options)
        {
            await Console.Error.WriteLineAsync(CutOffOptions.Usage);
            return 2;
        }

        // DistributedPubSub's losses depend on whether connections survive the partition, so both cases are measured. Connections survive a
        // pulled cable, because TCP retransmits. They do not survive a firewall restart or a change of address.
        Trial[] trials =
        [
            new(new ClusterNetwork(isHyperToken: false), options, keepsConnections: true),
            new(NewHyperToken(), options, keepsConnections: true),
            new(new ClusterNetwork(isHyperToken: false), options, keepsConnections: false),
            new(NewHyperToken(), options, keepsConnections: false),
        ];
        try
        {
            foreach (var trial in trials)
                await trial.StartAsync();

            await Console.Error.WriteLineAsync(
                $"{trials.Length} networks of {options.Nodes} nodes run; one node of each is cut off for {options.Seconds} s.");
            var results = await Task.WhenAll(trials.Select(trial => trial.CutAsync()));

            // The networks take turns. The best round counts, because background load can only slow a round down.
            for (var round = 0; round < BurstRounds; round++)
            {
                for (var i = 0; i < trials.Length; i++)
                    results[i] = results[i] with { BurstPerSecond = Math.Max(results[i].BurstPerSecond, await trials[i].BurstAsync()) };
            }

            Console.WriteLine(options.Json ? ToJson(options, results) : ToTables(options, results));
            return 0;
        }
        finally
        {
            await Task.WhenAll(trials.Select(trial => trial.DisposeAsync().AsTask()));
        }

        INetwork NewHyperToken() => options.IsCluster ? new ClusterNetwork(isHyperToken: true) : new HyperTokenNetwork();
    }

    private static string ToTables(CutOffOptions options, TrialResult[] results) =>
        $"One of {options.Nodes} nodes was cut off for {options.Seconds} s. All went on talking, {options.Rate} messages a second in all.\n"
        + CutOffTable.Write("Its connections survived, as when a cable is pulled:", results[0], results[1])
        + CutOffTable.Write("Its connections were lost, as when a firewall restarts:", results[2], results[3]);

    private static string ToJson(CutOffOptions options, TrialResult[] results) => JsonSerializer.Serialize(
        new
        {
            options.Seconds,
            options.Nodes,
            options.Rate,
            ConnectionsSurvive = new { DistributedPubSub = results[0], HyperToken = results[1] },
            ConnectionsLost = new { DistributedPubSub = results[2], HyperToken = results[3] },
        },
        JsonSerializerOptions.Web);
}
