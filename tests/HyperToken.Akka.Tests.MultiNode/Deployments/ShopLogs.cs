using System.Globalization;
using System.Text.Json;
using HyperToken.Overlay;

namespace HyperToken.MultiNode.Deployments;

/// <summary>The files that <c>docker/shop/trial.sh</c> has collected so far.</summary>
/// <param name="Containers">The output of each container.</param>
/// <param name="Orders">The answer to each accepted order, with the time of the request.</param>
/// <param name="Events">The faults that the script has caused.</param>
internal sealed record ShopLogs(LogLine[][] Containers, LogLine[] Orders, LogLine[] Events)
{
    public static ShopLogs Read(string folder)
    {
        // The orders come first, so that the process of each has a log.
        var (orders, events) = (LinesOf(Path.Combine(folder, "orders")), LinesOf(Path.Combine(folder, "events")));
        return new([.. Directory.GetFiles(Path.Combine(folder, "containers")).Select(LinesOf)], orders, events);
    }

    /// <summary>Leaves out a last line that is still being written.</summary>
    private static LogLine[] LinesOf(string path) =>
        File.Exists(path) ? [.. File.ReadAllText(path).Split('\n').SkipLast(1).Select(LogLine.Parse)] : [];
}

internal sealed record LogLine(Instant At, string Text)
{
    /// <summary>Reads a line of Docker's log, of Kubernetes' log, or a time and a text.</summary>
    public static LogLine Parse(string line)
    {
        if (line.StartsWith('{'))
        {
            using var json = JsonDocument.Parse(line);
            var entry = json.RootElement;
            return new(TimeOf(entry.GetProperty("time").GetString()!), entry.GetProperty("log").GetString()!.TrimEnd());
        }

        return line.Split(' ', 4) is [var time, "stdout" or "stderr", _, var text]
            ? new(TimeOf(time), text)
            : new(TimeOf(line.Split(' ')[0]), line.Split(' ', 2)[1]);
    }

    /// <summary>Counts from 1970, so the checker's messages name Unix times.</summary>
    public static Instant TimeOf(string text) =>
        Instant.Zero + (DateTimeOffset.Parse(text, CultureInfo.InvariantCulture) - DateTimeOffset.UnixEpoch);
}
