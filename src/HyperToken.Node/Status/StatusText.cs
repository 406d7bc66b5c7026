using System.Globalization;
using System.Text.Json;
using HyperToken.Inspection;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Status;

/// <summary>Shows a network as text.</summary>
internal static class StatusText
{
    private static readonly string[] Columns = ["name", "role", "version", "up", "answer", "clients", "links", "sent", "delivered", "copies", "repaired", "dropped", "memory"];

    /// <summary>The first columns are words, the others figures, which are aligned to the right.</summary>
    private const int Words = 3;

    /// <param name="answer">A <see cref="NetworkView"/>, perhaps of another version.</param>
    public static IEnumerable<string> Of(JsonElement answer)
    {
        var network = answer.Deserialize<NetworkView>(JsonSerializerOptions.Web)!;
        yield return Summary(network);
        yield return "";
        string[][] rows = [Columns, .. network.Nodes.Select(Row)];
        int[] widths = [.. Columns.Select((_, column) => rows.Max(row => row[column].Length))];
        foreach (var row in rows)
            yield return string.Join("  ", row.Select((cell, column) => column < Words ? cell.PadRight(widths[column]) : cell.PadLeft(widths[column]))).TrimEnd();

        if (network.Missing.Count > 0)
            yield return "";
        foreach (var missing in network.Missing)
            yield return $"missing: {Printable.Of(missing.Name)} ({missing.Id[..8]}) answered {Span(TimeSpan.FromSeconds(missing.Seconds))} ago, and does not now";
    }

    private static string Summary(NetworkView network)
    {
        var peers = Figure.Count((int)Math.Min(network.Peers, int.MaxValue), "peer");
        if (network.WhyAlone is { } why)
            return $"{peers}, alone. {Printable.Of(why)}";
        if (network.IsSample)
            return $"{peers}, of which {network.Nodes.Count} were asked and have answered";

        var silent = network.Peers - network.Nodes.Count;
        var whole = network.IsWhole ? "in one piece" : network.Missing.Count > 0 ? $"{network.Missing.Count} missing" : "and perhaps more: some parts did not report in time";
        return $"{peers}, {whole}{(silent > 0 ? $"; {silent} did not answer" : "")}";
    }

    private static string[] Row(NodeView node) =>
    [
        Printable.Of(node.Name),
        Printable.Of(node.IsRelay ? $"{node.Role}, relay" : node.Role),
        Printable.Of(node.Version),
        Span(TimeSpan.FromMilliseconds(node.UptimeMs)),
        node.Hops == 0 ? "asked" : Text($"{node.AnswerMs:0} ms, {node.Hops}"),
        node.IsRelay ? Text($"{node.Clients}") : Figure.None,
        Text($"{node.Links}"),
        Figure.Bytes(node.BytesOut),
        Text($"{node.Delivered}"),
        node.Delivered == 0 ? Figure.None : Text($"{(double)node.Payloads / node.Delivered:0.00}"),
        Text($"{node.Repaired}"),
        Text($"{node.Dropped}"),
        Text($"{node.MemoryMiB} MiB"),
    ];

    private static string Span(TimeSpan span) => span switch
    {
        { TotalMinutes: < 1 } => Text($"{span.TotalSeconds:0} s"),
        { TotalHours: < 1 } => Text($"{span.TotalMinutes:0} min"),
        { TotalDays: < 2 } => Text($"{span.TotalHours:0} h"),
        _ => Text($"{span.TotalDays:0} days"),
    };

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
