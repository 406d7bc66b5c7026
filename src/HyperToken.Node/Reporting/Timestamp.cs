using System.Globalization;

namespace HyperToken.Node.Reporting;

/// <summary>Formats UTC times in ISO 8601: <c>2026-01-31T08:15:00.123Z</c>.</summary>
internal static class Timestamp
{
    /// <param name="utc">A time in UTC.</param>
    public static string Of(DateTime utc) => utc.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
