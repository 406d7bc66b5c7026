using System.Diagnostics;

namespace HyperToken.Benchmarks.CutOff;

/// <summary>Summarizes the deliveries of a set of messages to a set of nodes.</summary>
/// <param name="Expected">The number of expected deliveries: one per message and node, except at the publisher.</param>
/// <param name="Missing">The number of missing deliveries.</param>
/// <param name="Twice">The number of duplicate deliveries.</param>
/// <param name="MedianMs">The median latency, in ms.</param>
/// <param name="CaughtUpSeconds">
/// The seconds from the end of the partition until the last earlier message arrived, or null if none arrived after that end.
/// </param>
internal sealed record DeliverySummary(int Expected, int Missing, int Twice, double? MedianMs, double? CaughtUpSeconds)
{
    public static DeliverySummary Of(IEnumerable<Message> messages, IReadOnlyCollection<int> nodes, long cutEnded)
    {
        var all =
            messages.SelectMany(message => nodes.Where(node =>
                node != message.Publisher).Select(node => (Start: message.PublishedAt, Arrival: message.At(node)))).ToList();
        var delivered = all.Where(one => one.Arrival.Copies > 0).ToList();
        var delays = delivered.Select(one => Stopwatch.GetElapsedTime(one.Start, one.Arrival.Since).TotalMilliseconds).Order().ToList();
        var late = delivered.Where(one => one.Start < cutEnded && one.Arrival.Since > cutEnded).Select(one => one.Arrival.Since).ToList();
        return new DeliverySummary(
            all.Count,
            all.Count - delivered.Count,
            delivered.Sum(one => one.Arrival.Copies - 1),
            delays.Count == 0 ? null : delays[delays.Count / 2],
            late.Count == 0 ? null : Stopwatch.GetElapsedTime(cutEnded, late.Max()).TotalSeconds);
    }
}
