using System.Text.Json;

namespace HyperToken.Rooms.Clients;

/// <summary>
/// A web page's report on the WebRTC links over which pages forward broadcasts (docs/reference/browser-protocol.md). All fields are
/// untrusted.
/// </summary>
/// <param name="LastConfirmed">The number of the last payload that the page received from its parent with the right hash, or 0.</param>
/// <param name="Events">The events on its links.</param>
/// <param name="Statistics">Its measurements, if it has new ones.</param>
internal sealed record ForwardingReport(long LastConfirmed, IReadOnlyList<PageLinkEvent> Events, PageStatistics? Statistics)
{
    public const string Type = "relay:forwarding";

    private const int MaxBytes = 256 << 10;

    /// <summary>Returns null if the message is malformed.</summary>
    public static ForwardingReport? Read(ClientMessage message) => MemberMessage.Read(message, MaxBytes, root => new ForwardingReport(
        root.GetProperty("got").GetInt64(),
        [.. root.GetProperty("events").EnumerateArray().Select(EventOf)],
        root.TryGetProperty("stats", out var stats) ? StatisticsOf(stats) : null));

    private static PageLinkEvent EventOf(JsonElement fields) => new(
        fields[0].GetInt64(),
        fields[1].GetString() switch
        {
            "signal" => PageLinkEventKind.Signal,
            "open" => PageLinkEventKind.Open,
            "closed" => PageLinkEventKind.Closed,
            "corrupt" => PageLinkEventKind.Corrupt,
            _ => throw new FormatException(),
        },
        fields.GetArrayLength() > 2 ? fields[2].GetString() ?? "" : "");

    private static PageStatistics StatisticsOf(JsonElement fields) => new(
        fields.TryGetProperty("bandwidth", out var bandwidth) ? Math.Clamp(bandwidth.GetDouble(), 0, int.MaxValue) : null,
        Math.Clamp(fields.GetProperty("loss").GetDouble(), 0, 1));
}

/// <summary>An event on one link. The text is a WebRTC signalling message, or the browser's description of a failure.</summary>
internal readonly record struct PageLinkEvent(long Link, PageLinkEventKind Kind, string Text);

internal enum PageLinkEventKind
{
    Signal,
    Open,
    Closed,
    Corrupt,
}

/// <summary>Measurements that a page has computed from WebRTC's statistics.</summary>
/// <param name="Bandwidth">The bytes per second that it sent while it had something to send. Null until it has sent enough.</param>
/// <param name="Loss">The share of its connectivity checks that got no answer.</param>
internal readonly record struct PageStatistics(double? Bandwidth, double Loss);
