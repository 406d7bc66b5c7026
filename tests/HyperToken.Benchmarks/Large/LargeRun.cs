using System.Diagnostics;
using System.Globalization;
using System.Text;
using HyperToken.Benchmarks.CutOff;
using HyperToken.Overlay.Wire;
using HyperToken.Peers;

namespace HyperToken.Benchmarks.Large;

/// <summary>
/// Sends large messages between peers that share nothing but the machine: each has its own actor system and key, and is linked to others by
/// WebSocket. Every peer must receive every message once and unchanged, and memory must not grow with the number of messages.
/// </summary>
internal static class LargeRun
{
    private const int MaxFrameKiB = 64;
    private static readonly string[] Moments = ["before the first message", "after a third of them", "after two thirds", "at the end"];

    /// <summary>Repair exchanges digests for this long, so any duplicate would arrive within this time.</summary>
    private static readonly TimeSpan DuplicateWindow = TimeSpan.FromSeconds(12);

    public static async Task<int> RunAsync(string[] args)
    {
        if (LargeOptions.Read(args) is not { } options)
        {
            await Console.Error.WriteLineAsync(LargeOptions.Usage);
            return 2;
        }

        // A longer frame closes the sender's link, and is counted.
        await using var network = new HyperTokenNetwork(
            $"hypertoken {{ max-frame = {MaxFrameKiB} KiB, broadcast.repair.max-bytes = {options.Keep} MiB }}");
        var traffic = new LargeTraffic(network, options);
        await traffic.StartAsync();
        var before = await InspectAsync();
        var memory = new StringBuilder(
            $"| MiB; the peers keep up to {options.Peers * options.Keep:N0} for repair | live | working set |\n| --- | --: | --: |\n");
        await MeasureMemoryAsync(Moments[0]);
        var seconds = 0.0;
        var cpuTime = Environment.CpuUsage.TotalTime;
        for (var part = 1; part < Moments.Length; part++)
        {
            var began = Stopwatch.GetTimestamp();
            await traffic.PublishAsync(options.Messages * (part - 1) / 3, options.Messages * part / 3);
            seconds += Stopwatch.GetElapsedTime(began).TotalSeconds;
            await MeasureMemoryAsync(Moments[part]);
        }

        cpuTime = Environment.CpuUsage.TotalTime - cpuTime;
        await Task.Delay(DuplicateWindow);
        var after = await InspectAsync();
        var result = LargeResult.Of(traffic, options);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"""
            {options.Messages:N0} messages of {options.Bytes:N0} bytes to {options.Peers} peers, {options.AtOnce} at once:
            {seconds:0.0} s, {cpuTime.TotalSeconds:0.0} s of processor time

            {result.ToTable()}

            | copies | bytes sent for each byte received | frames over {MaxFrameKiB} KiB | messages given up | frames dropped | timeouts | chunks repaired |
            | --: | --: | --: | --: | --: | --: | --: |
            | {(double)Count(peer => peer.Counters.PayloadsSent) / Count(peer => peer.Counters.PayloadsReceived - peer.Counters.Duplicates):0.000} | {Count(peer => peer.Traffic.BytesOut) / ((double)result.Delivered * options.Bytes):0.000} | {Count(peer => peer.FrameErrors.GetValueOrDefault(FrameError.Oversized))} | {Count(peer => peer.Counters.LargeGivenUp)} | {Count(peer => peer.Traffic.Dropped)} | {Count(peer => peer.Counters.Timeouts):N0} | {Count(peer => peer.Counters.Repaired):N0} |

            {memory}
            """));
        return result.IsFlawless ? 0 : 1;

        Task<PeerReport[]> InspectAsync() => Task.WhenAll(network.Peers.Select(peer => peer.InspectAsync()));

        long Count(Func<PeerReport, long> figure) => after.Sum(figure) - before.Sum(figure);

        async Task MeasureMemoryAsync(string moment)
        {
            var workingSet = Environment.WorkingSet >> 20;
            memory.AppendLine(
                CultureInfo.InvariantCulture, $"| {moment} | {GC.GetTotalMemory(forceFullCollection: true) >> 20:N0} | {workingSet:N0} |");
            await Console.Error.WriteLineAsync(moment);
        }
    }
}
