using System.Globalization;
using System.Text;

namespace HyperToken.Benchmarks.CutOff;

/// <summary>Formats the results as Markdown.</summary>
internal static class CutOffTable
{
    public static string Write(string title, TrialResult pubSub, TrialResult hyperToken)
    {
        var text = new StringBuilder($"""

            {title}

            |                                                   | DistributedPubSub | HyperToken |
            | ------------------------------------------------- | ----------------: | ---------: |

            """);
        Add("**what the others said, at the cut node**", result => result.AtCutNode);
        Add("**what the cut node said, at the others**", result => result.FromCutNode);
        Row("**missing or received twice among the others**", "N0", result => result.AmongOthers.Missing + result.AmongOthers.Twice);
        Row("a message among the others takes (median)", "0.0 ms", result => result.AmongOthers.MedianMs);
        Row("messages a second from one node to all", "N0", result => result.BurstPerSecond);
        return text.ToString();

        void Add(string what, Func<TrialResult, DeliverySummary> deliveries)
        {
            Row(what, "N0", result => deliveries(result).Expected);
            Row("missing", "N0", result => deliveries(result).Missing);
            Row("received twice", "N0", result => deliveries(result).Twice);
            Row("the last late one came, after the end of the cut", "0.0 s", result => deliveries(result).CaughtUpSeconds);
        }

        void Row(string name, string format, Func<TrialResult, double?> figure)
        {
            text.AppendLine($"| {name,-49} | {Text(pubSub),17} | {Text(hyperToken),10} |");

            string Text(TrialResult result) => figure(result)?.ToString(format, CultureInfo.InvariantCulture) ?? "-";
        }
    }
}
