using System.Globalization;
using System.Text.Json.Serialization;
using HyperToken.Messaging.Status;

namespace HyperToken.Operations;

/// <summary>The tree of one broadcast.</summary>
/// <param name="Peers">
/// The number of peers in the network, or of a channel's members and carriers, with the origin; null if the count did not complete.
/// </param>
/// <param name="IsSample">Whether only one branch was asked to report, because the network is large.</param>
/// <param name="Hops">The origin, and after each peer its descendants.</param>
/// <param name="SlowestPath">The ids on the way to the peer that was reached last.</param>
internal sealed record TraceView(long? Peers, bool IsSample, IReadOnlyList<TraceHopView> Hops, IReadOnlyList<string> SlowestPath)
{
    /// <summary>More lines would only blacken a picture.</summary>
    private const int MaxWasted = 2000;

    /// <summary>The name of the broadcast's channel, or null for the whole network.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Channel { get; init; }

    /// <summary>The number of copies that went to peers that have got the broadcast from another.</summary>
    public int WastedCount { get; init; }

    /// <summary>Some of these copies, each as the ids of its sender and its receiver.</summary>
    public IReadOnlyList<string[]> Wasted { get; init; } = [];

    public static TraceView Of(TraceTree tree, long? peers, bool isSample)
    {
        var hops = tree.Walk();
        var slowest = hops.MaxBy(hop => hop.Ms)!;
        var wasted = tree.WastedCopies().ToArray();
        var stride = 1 + (wasted.Length / MaxWasted);
        return new TraceView(peers, isSample, [.. hops.Select(ViewOf)], [.. slowest.Path().Select(hop => IdOf(hop.Peer))])
        {
            WastedCount = wasted.Length,
            Wasted = [.. wasted.Where((_, index) => index % stride == 0).Select(copy => new[] { IdOf(copy.From), IdOf(copy.To) })],
        };
    }

    public static string IdOf(ulong prefix) => prefix.ToString("x16", CultureInfo.InvariantCulture);

    private static TraceHopView ViewOf(TraceHop hop) => new(
        IdOf(hop.Peer),
        hop.Name ?? IdOf(hop.Peer)[..8],
        hop.Parent is { } parent ? IdOf(parent.Peer) : null,
        ViewFormat.Of(hop.Kind),
        Round(hop.Ms),
        HopMs: hop.IsEstimate || hop.Parent is { IsEstimate: true } ? null : Round(hop.Ms - hop.Parent?.Ms),
        hop.IsEstimate)
    { IsCarrier = hop.IsCarrier };

    private static double? Round(double? ms) => ms is { } known ? Math.Round(known, 1) : null;
}

/// <summary>A peer in the tree of a broadcast.</summary>
/// <param name="Id">The first 16 digits of its id.</param>
/// <param name="Name">Its name, or the beginning of its id if it has not reported.</param>
/// <param name="Parent">The peer from which it has got the broadcast, if that is known.</param>
/// <param name="Via">A <see cref="HopKind"/>.</param>
/// <param name="Ms">The time from the origin's call to the arrival.</param>
/// <param name="HopMs">The time since the arrival at its parent, if both times were measured.</param>
/// <param name="IsEstimate">Whether the time is estimated, because its clock is wrong or it has reported none.</param>
internal sealed record TraceHopView(string Id, string Name, string? Parent, string Via, double? Ms, double? HopMs, bool IsEstimate)
{
    /// <inheritdoc cref="HopReport.IsCarrier"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsCarrier { get; init; }
}
