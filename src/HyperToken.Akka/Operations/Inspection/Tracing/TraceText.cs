using System.Globalization;

namespace HyperToken.Operations;

/// <summary>Draws the tree of a broadcast as lines of text, for the command line and pbm.</summary>
internal static class TraceText
{
    private const int MaxNames = 10;

    /// <summary>Peers choose their own names, so the caller has to make the lines printable.</summary>
    public static IEnumerable<string> Of(TraceView trace)
    {
        var children = trace.Hops.ToLookup(hop => hop.Parent);
        var rows = children[null].SelectMany(root => Branch(children, root, lead: "", indent: "")).ToArray();
        var width = rows.Max(row => row.Label.Length) + 4;

        var scope = trace.Channel is null ? "network" : "channel";
        yield return Summary(trace);
        if (trace.IsSample)
            yield return $"The {scope} is large, so only one branch was asked to report.";
        if (trace.Peers is null)
            yield return $"Some peers are slow or down, so the {scope} could not be counted in time.";

        yield return "";
        yield return $"{"peer".PadRight(width)}{"arrived",11}{"this hop",11}";
        foreach (var (label, hop) in rows)
            yield return $"{label.PadRight(width)}{Arrival(hop),11}{Time(hop.HopMs),11}  {Remarks(hop)}".TrimEnd();

        yield return "";
        yield return $"slowest path: {string.Join(" > ", trace.SlowestPath.Select(id => trace.Hops.First(hop => hop.Id == id).Name))}";
        yield return $"only by repair: {Names([.. trace.Hops.Where(hop => hop.Via == "repair").Select(hop => hop.Name)])}";
        if (trace.Hops.Any(hop => hop.IsEstimate))
            yield return "~ is an estimate: that peer's clock differs, or its version reports no time.";
    }

    private static IEnumerable<(string Label, TraceHopView Hop)> Branch(
        ILookup<string?, TraceHopView> children, TraceHopView hop, string lead, string indent)
    {
        var below = children[hop.Id].OrderBy(child => child.Ms ?? double.MaxValue).ToArray();
        return below
            .SelectMany(child => child == below[^1]
                ? Branch(children, child, $"{indent}└─ ", $"{indent}   ")
                : Branch(children, child, $"{indent}├─ ", $"{indent}│  "))
            .Prepend((lead + hop.Name, hop));
    }

    private static string Summary(TraceView trace)
    {
        var origin = trace.Hops[0].Name;
        var reached = trace.Hops.Skip(1).Where(hop => hop.Ms is not null).ToArray();
        var where = trace.Channel is { } channel ? $" in the channel '{channel}'" : "";
        var others = trace.Channel is null ? "peers" : "members and carriers";
        if (trace.Peers <= 1)
            return $"{origin} is alone{where}, so its broadcast reached nobody";

        var when = reached.MaxBy(hop => hop.Ms) is { } last ? $"; the last got it after {Arrival(last)}" : "";
        var total = trace.Peers is { } peers ? $" of {peers - 1}" : "";
        return $"{reached.Length}{total} other {others} reported the broadcast from {origin}{where}{when}";
    }

    private static string Remarks(TraceHopView hop) => hop.IsCarrier ? $"carrier, {Way(hop)}".TrimEnd(',', ' ') : Way(hop);

    private static string Way(TraceHopView hop) => hop switch
    {
        { Via: "silent" } => "did not report",
        { Via: "repair" } => "by repair",
        { Via: "failover" } => "by failover",
        { Via: not "origin", Parent: null } => "from an unknown peer",
        _ => "",
    };

    private static string Names(string[] names) => names is []
        ? "nobody"
        : string.Join(", ", names.Take(MaxNames)) + (names.Length > MaxNames ? $" and {names.Length - MaxNames} more" : "");

    private static string Arrival(TraceHopView hop) => (hop.IsEstimate ? "~" : "") + Time(hop.Ms);

    private static string Time(double? ms) => ms is null ? "" : string.Create(CultureInfo.InvariantCulture, $"{ms:0.0} ms");
}
