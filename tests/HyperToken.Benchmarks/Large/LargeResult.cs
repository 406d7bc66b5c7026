using System.Globalization;

namespace HyperToken.Benchmarks.Large;

/// <summary>The delivery statistics of a run with large messages.</summary>
/// <param name="Delivered">The number of intact deliveries.</param>
/// <param name="Lost">The number of missing deliveries.</param>
/// <param name="Twice">The number of duplicate deliveries.</param>
/// <param name="Damaged">The number of deliveries that match no published message.</param>
/// <param name="Delays">The latency of each delivery in ms, in ascending order.</param>
/// <param name="LastDelays">The latency of each message to its last peer in ms, in ascending order.</param>
internal sealed record LargeResult(
    int Delivered, int Lost, int Twice, int Damaged, IReadOnlyList<double> Delays, IReadOnlyList<double> LastDelays)
{
    public bool IsFlawless => this is { Lost: 0, Twice: 0, Damaged: 0 };

    public static LargeResult Of(LargeTraffic traffic, LargeOptions options)
    {
        var (lost, twice) = (0, 0);
        var (delays, lastDelays) = (new List<double>(), new List<double>());
        foreach (var message in traffic.Messages)
        {
            for (var peer = 0; peer < options.Peers; peer++)
            {
                var surplus = message.At(peer).Copies - (peer == message.Publisher ? 0 : 1);
                lost += surplus < 0 ? 1 : 0;
                twice += Math.Max(0, surplus);
                if (peer != message.Publisher && surplus >= 0)
                    delays.Add(message.DelayAt(peer).TotalMilliseconds);
            }

            lastDelays.Add(Enumerable.Range(0, options.Peers).Max(peer => message.DelayAt(peer).TotalMilliseconds));
        }

        delays.Sort();
        lastDelays.Sort();
        return new LargeResult(delays.Count, lost, twice, traffic.Damaged, delays, lastDelays);
    }

    public string ToTable() => string.Create(CultureInfo.InvariantCulture, $"""
        | delivered | lost | twice | damaged | a peer has it after, p50 | p99 | the last peer, p50 | slowest |
        | --: | --: | --: | --: | --: | --: | --: | --: |
        | {Delivered:N0} | {Lost:N0} | {Twice:N0} | {Damaged:N0} | {At(Delays, 0.5):N0} ms | {At(Delays, 0.99):N0} ms | {At(LastDelays, 0.5):N0} ms | {At(LastDelays, 1):N0} ms |
        """);

    private static double At(IReadOnlyList<double> sorted, double share) =>
        sorted.Count == 0 ? 0 : sorted[(int)(share * (sorted.Count - 1))];
}
