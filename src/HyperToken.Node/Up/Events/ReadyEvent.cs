using System.Text.Json.Serialization;
using HyperToken.Node.Reporting;
using HyperToken.Peers;

namespace HyperToken.Node.Up.Events;

/// <summary>All peers have started and tried to join. An earlier error event counts those that are still alone.</summary>
internal sealed record ReadyEvent(string Engine, int Peers, double JoinSeconds, MinAvgMax Connections, MinAvgMax Contacts)
    : ProgramEvent("ready")
{
    /// <summary>The peers' roles, if the strategy has roles.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RoleStatistics? Roles { get; init; }

    /// <summary>How long the peers took to settle into supernodes and leaves.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RoleStart? RoleStart { get; init; }

    /// <summary>The admin endpoint's address, if there is one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Admin { get; init; }

    public static ReadyEvent Of(TimeSpan joinTime, IReadOnlyCollection<PeerReport> reports) => new(
        Node.VersionInfo.EngineName,
        reports.Count,
        Math.Round(joinTime.TotalSeconds, 3),
        MinAvgMax.Of([.. reports.Select(report => report.Links.Count)]),
        MinAvgMax.Of([.. reports.Select(report => report.Table.Count)]))
    {
        Roles = RoleStatistics.Of(reports),
    };

    public override IEnumerable<string> ToLines() =>
    [
        $"{NumberFormatter.Count(Peers, "peer")} joined in {JoinSeconds:0.0} s",
        $"  connections per peer: {Connections}, contacts in its routing table: {Contacts} (min/avg/max); engine {Engine}",
        .. Roles is null ? (string[])[] : [$"  roles: {Roles.ToLine()}; {RoleStart}"],
        .. AdminLine.Of(Admin),
        .. Admin is null ? (string[])[] : ["  open that address in a browser to watch each line spread"],
    ];
}
