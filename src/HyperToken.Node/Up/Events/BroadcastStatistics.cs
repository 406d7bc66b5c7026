using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Broadcasts;

namespace HyperToken.Node.Up.Events;

/// <summary>The totals over all broadcasts of a run.</summary>
internal sealed record BroadcastStatistics(int Broadcasts, double DeliveryRate, double CopiesPerPeer, double DeliveriesPerSecond)
{
    public static BroadcastStatistics Of(BroadcastTotals totals) => new(
        totals.Broadcasts, totals.DeliveryRate, Math.Round(totals.CopiesPerPeer, 4), Math.Round(totals.DeliveriesPerSecond, 1));

    public override string ToString() => Broadcasts == 0
        ? $"{NumberFormatter.Placeholder} (nothing was broadcast)"
        : $"{NumberFormatter.Count(Broadcasts, "broadcast")}, {NumberFormatter.Percent(DeliveryRate)} delivered, "
            + $"{NumberFormatter.OrPlaceholder(CopiesPerPeer, "0.00")} "
            + "copies a peer, "
            + $"{NumberFormatter.OrPlaceholder(DeliveriesPerSecond, "0")} deliveries a second";
}
