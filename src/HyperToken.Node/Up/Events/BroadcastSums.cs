using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Broadcasts;

namespace HyperToken.Node.Up.Events;

/// <summary>The totals over all broadcasts of a run.</summary>
internal sealed record BroadcastSums(int Broadcasts, double DeliveryRate, double CopiesPerPeer, double DeliveriesPerSecond)
{
    public static BroadcastSums Of(BroadcastTotals totals) => new(
        totals.Broadcasts, totals.DeliveryRate, Math.Round(totals.CopiesPerPeer, 4), Math.Round(totals.DeliveriesPerSecond, 1));

    public override string ToString() => Broadcasts == 0
        ? $"{Figure.None} (nothing was broadcast)"
        : $"{Figure.Count(Broadcasts, "broadcast")}, {Figure.Percent(DeliveryRate)} delivered, {Figure.Of(CopiesPerPeer, "0.00")} "
            + "copies a peer, "
            + $"{Figure.Of(DeliveriesPerSecond, "0")} deliveries a second";
}
