using System.Text.Json.Serialization;
using HyperToken.Node.Reporting;
using HyperToken.Node.Up.Broadcasts;
using HyperToken.Overlay.Broadcast;

namespace HyperToken.Node.Up.Events;

/// <summary>A broadcast has reached all peers, or has timed out.</summary>
internal sealed record BroadcastEvent(
    string Id, string Origin, int Bytes, int Delivered, int Expected, double CopiesPerPeer, Latency LatencyMs) : ProgramEvent("broadcast")
{
    private const int MaxPreviewLength = 40;

    /// <summary>The name of its channel, or null. The copies then include those for the channel's carriers.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Channel { get; init; }

    /// <summary>The beginning of the broadcast text.</summary>
    [JsonIgnore]
    public string Preview { get; init; } = "";

    /// <summary>The display name of the publisher.</summary>
    [JsonIgnore]
    public string From { get; init; } = "";

    [JsonIgnore]
    public bool IsComplete => Delivered >= Expected;

    private string Receiver => Channel is null ? "peer" : "member";

    private string Where => Channel is null ? "" : $" of '{Channel}'";

    public static BroadcastEvent Of(MessageId id, UpPeer from, string line, int bytes, TrackedBroadcast broadcast) => new(
        id.ToString(),
        from.Id.ToString(),
        bytes,
        broadcast.Delivered,
        broadcast.Expected,
        broadcast.Expected == 0 ? 0 : Math.Round((double)broadcast.PayloadsReceived / broadcast.Expected, 4),
        Latency.Of(broadcast.LatenciesMs()))
    {
        Preview = Abbreviate(line),
        From = from.ToString(),
    };

    public override IEnumerable<string> ToLines() =>
    [
        Expected == 0
            ? $"\"{Preview}\" from peer {From} reached nobody: there is no other {Receiver}{Where}"
            : $"{(IsComplete ? "delivered" : "NOT DELIVERED")} \"{Preview}\" from peer {From} to {Delivered} of {Expected} {Receiver}s"
                + $"{Where}, {NumberFormatter.OrPlaceholder(CopiesPerPeer, "0.00")} copies a {Receiver}, {LatencyMs}",
    ];

    private static string Abbreviate(string line) =>
        line.Length <= MaxPreviewLength ? line : string.Concat(line.AsSpan(0, MaxPreviewLength - 1), "…");
}
