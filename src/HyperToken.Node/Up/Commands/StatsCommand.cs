using System.Text.Json.Serialization;
using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Events;
using HyperToken.Operations;

namespace HyperToken.Node.Up.Commands;

internal sealed class StatsCommand : ISlashCommand
{
    public string Usage => "/stats";

    public string Description => "shows statistics on broadcasts, connections, traffic and memory";

    public async Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop)
    {
        var reports = await context.Network.InspectAsync(stop);
        return new StatsEvent(
            reports.Length,
            MinAvgMax.Of([.. reports.Select(report => report.Links.Count)]),
            MinAvgMax.Of([.. reports.Select(report => report.Table.Count)]),
            BroadcastStatistics.Of(context.Totals),
            PeerCounterInstrument.Sum([.. reports.Select(report => report.Counters)]),
            LinkSums.Of(reports),
            reports.Sum(report => report.FrameErrors.Values.Sum()),
            Environment.WorkingSet >> 20,
            Math.Round(GC.GetTotalPauseDuration().TotalSeconds, 3))
        {
            Roles = RoleStatistics.Of(reports),
        };
    }
}

/// <summary>The result of <c>/stats</c>.</summary>
/// <param name="Peers">Live peers.</param>
/// <param name="Connections">Open links of a peer.</param>
/// <param name="Contacts">Contacts in a peer's table.</param>
/// <param name="Broadcasts">The totals over the broadcasts that have finished.</param>
/// <param name="Counters">The live peers' counters by name, summed.</param>
/// <param name="Links">The total traffic on their links.</param>
/// <param name="FrameErrors">Frames that could not be decoded.</param>
/// <param name="MemoryMiB">Working set of the process.</param>
/// <param name="GcPauseSeconds">The total garbage collection pause time.</param>
internal sealed record StatsEvent(
    int Peers,
    MinAvgMax Connections,
    MinAvgMax Contacts,
    BroadcastStatistics Broadcasts,
    IReadOnlyDictionary<string, long> Counters,
    LinkSums Links,
    long FrameErrors,
    long MemoryMiB,
    double GcPauseSeconds) : ProgramEvent("stats")
{
    /// <summary>The peers' roles, if the strategy has roles.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RoleStatistics? Roles { get; init; }

    public override IEnumerable<string> ToLines() =>
    [
        $"stats: {Peers} peers, {Connections} connections, {Contacts} contacts (min/avg/max), {MemoryMiB} MiB, {GcPauseSeconds:0.0} s of "
        + "garbage collection",
        $"  {Broadcasts}",
        $"  payload frames: {Counters["payloadsSent"]} sent, {Counters["payloadsReceived"]} received, {Counters["duplicates"]} of them "
        + $"duplicates, {Counters["payloadsLost"]} lost",
        $"  frames: {Counters["framesReceived"]} received, {Counters["refused"]} refused, {FrameErrors} not understood; "
            + $"{Counters["lookups"]} lookups, {Counters["routesRelayed"]} messages relayed",
        $"  repair: {Counters["repaired"]} broadcasts repaired, {Counters["served"]} sent again, {Counters["digestsSent"]} digests, "
        + $"{Counters["fetchesSent"]} fetches, {Counters["timeouts"]} timeouts",
        .. Roles is null ? (string[])[] : [$"  roles: {Roles.ToLine()}"],
        $"  links: {Links.FramesOut} frames ({Links.BytesOut >> 10} KiB) sent, {Links.FramesIn} ({Links.BytesIn >> 10} KiB) received, "
            + $"{Links.Dropped} payloads dropped, {Links.Queued} frames queued, {Links.WaitingBroadcasts} broadcasts waiting",
    ];
}
