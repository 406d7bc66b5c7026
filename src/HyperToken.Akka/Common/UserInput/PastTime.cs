using System.Globalization;

namespace HyperToken.Common.UserInput;

/// <summary>Parses the start time that <c>--since</c> and <c>rewind</c> accept.</summary>
internal static class PastTime
{
    public const string AllowedFormats = "all, an age such as 30s, 10m or 2d, or a time in UTC such as 2030-01-31 or 2030-01-31T18:00";

    private static readonly string[] DateFormats = ["yyyy-MM-dd", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK"];

    /// <summary>Returns the time, or null if the text is invalid. The word <c>all</c> means the Unix epoch.</summary>
    public static DateTimeOffset? TryParse(string? text, DateTimeOffset now)
    {
        text = text?.Trim() ?? "";
        if (text.Equals("all", StringComparison.OrdinalIgnoreCase))
            return DateTimeOffset.UnixEpoch;
        if (Units.ParseDuration(text) is { Ticks: >= 0 } age)
            return age < now - DateTimeOffset.UnixEpoch ? now - age : DateTimeOffset.UnixEpoch;

        return DateTimeOffset.TryParseExact(
            text.Replace(' ', 'T'), DateFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var date) ? date : null;
    }
}
