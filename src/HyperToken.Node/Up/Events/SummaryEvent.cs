using System.Text.Json.Serialization;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Up.Events;

/// <summary>The totals that <c>hypertoken up</c> prints when it ends.</summary>
internal sealed record SummaryEvent(int Broadcasts, double DeliveryRate, double CopiesPerPeer, double DeliveriesPerSecond)
    : ProgramEvent("summary")
{
    /// <summary>The peers' roles at the end, if the strategy has roles.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RoleStatistics? Roles { get; init; }

    /// <summary>How often an application received a broadcast a second time: 0 unless something is wrong.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long DeliveredAgain { get; init; }

    public static SummaryEvent Of(BroadcastStatistics statistics) =>
        new(statistics.Broadcasts, statistics.DeliveryRate, statistics.CopiesPerPeer, statistics.DeliveriesPerSecond);

    public override IEnumerable<string> ToLines() =>
    [
        $"summary: {new BroadcastStatistics(Broadcasts, DeliveryRate, CopiesPerPeer, DeliveriesPerSecond)}",
        .. DeliveredAgain == 0
            ? (string[])[]
            : [$"  DELIVERED AGAIN: {DeliveredAgain} times an application received a message that it already had"],
        .. Roles is null ? (string[])[] : [$"  roles: {Roles.ToLine()}"],
    ];
}
