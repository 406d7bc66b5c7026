using HyperToken.Common.UserInput;
using HyperToken.Overlay.Broadcast.Validation;

namespace HyperToken.Operations;

/// <summary>Reads and writes how long an operator bans a peer, in whole seconds.</summary>
internal static class BanDuration
{
    public const int DefaultSeconds = 3600;

    public static readonly int MaxSeconds = (int)BanList.MaxDuration.TotalSeconds;

    public static readonly string Allowed = $"1 second to {BanList.MaxDuration.Days} days, as in 90s, 10m, 1h or 7d";

    /// <summary>Returns the seconds of a text such as <c>10m</c>, or null if it is invalid or out of range.</summary>
    public static int? TryParse(string text) =>
        Units.ParseDuration(text)?.TotalSeconds is { } seconds && seconds >= 1 && seconds <= MaxSeconds ? (int)Math.Ceiling(seconds) : null;

    /// <summary>Uses the largest unit that needs no rounding, so that a confirmation repeats what was asked for.</summary>
    public static string Format(long seconds)
    {
        if (seconds % TimeSpan.SecondsPerDay == 0)
            return $"{seconds / TimeSpan.SecondsPerDay} d";
        if (seconds % TimeSpan.SecondsPerHour == 0)
            return $"{seconds / TimeSpan.SecondsPerHour} h";

        return seconds % TimeSpan.SecondsPerMinute == 0 ? $"{seconds / TimeSpan.SecondsPerMinute} min" : $"{seconds} s";
    }
}
