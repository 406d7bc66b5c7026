using System.Globalization;
using HyperToken.Overlay;
using HyperToken.Overlay.Broadcast.Repair;
using HyperToken.Peers;

namespace HyperToken.Actors;

/// <summary>How the log and <c>status</c> tell of missed broadcasts.</summary>
internal sealed record LatestLoss(string Description, Instant At)
{
    public static readonly TimeSpan ShownFor = TimeSpan.FromMinutes(10);

    public static LatestLoss Of(BroadcastsLost lost, long total, Instant at) => new(
        $"This peer was too slow or cut off, and has missed {lost.Count} of the broadcasts {lost.First} to {lost.Last} of "
        + $"{lost.Origin?.ShortId ?? "an unknown peer"} ({total} in all). Add bandwidth, or use a named subscription and a log file.",
        at);

    public static LatestLoss Of(MessagesPossiblyMissed missed, Instant at) => new(
        string.Create(
            CultureInfo.InvariantCulture,
            $"This peer was asleep or cut off for too long to fetch all broadcasts, and may have missed some between {missed.From:u} "
            + $"and {missed.To:u}. Raise hypertoken.broadcast.repair.window on all peers, or use a named subscription and a log file."),
        at);
}
