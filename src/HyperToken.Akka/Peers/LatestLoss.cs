using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast.Repair;

namespace HyperToken.Peers;

/// <summary>How the log and <c>status</c> tell of missed broadcasts.</summary>
internal sealed record LatestLoss(BroadcastsLost Lost, long Total, Instant At)
{
    public static readonly TimeSpan ShownFor = TimeSpan.FromMinutes(10);

    public string Description =>
        $"This peer was too slow or cut off, and has missed {Lost.Count} of the broadcasts {Lost.First} to {Lost.Last} of "
        + $"{Lost.Origin?.ShortId ?? "an unknown peer"} ({Total} in all). Add bandwidth, or use a named subscription and a log file.";
}
