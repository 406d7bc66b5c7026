using System.Globalization;

namespace HyperToken.Node.Reporting;

internal static class NumberFormatter
{
    /// <summary>The placeholder for a value that has not been measured.</summary>
    public const string Placeholder = "–";

    /// <summary>Formats a value for which 0 means "not measured".</summary>
    public static string OrPlaceholder(double value, string format) =>
        value == 0 ? Placeholder : value.ToString(format, CultureInfo.InvariantCulture);

    /// <summary>A number of things, as in <c>1 peer</c> and <c>2 peers</c>.</summary>
    public static string Count(int number, string noun) =>
        string.Create(CultureInfo.InvariantCulture, $"{number} {noun}{(number == 1 ? "" : "s")}");

    /// <summary>A number of bytes with up to four digits, as in <c>640 KB</c>.</summary>
    public static string Bytes(long bytes) => bytes switch
    {
        < 10_000 => string.Create(CultureInfo.InvariantCulture, $"{bytes} B"),
        < 10_000_000 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1_000} KB"),
        < 10_000_000_000 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1_000_000} MB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1_000_000_000} GB"),
    };

    /// <summary>
    /// Formats a fraction as a percentage, rounded down so that less than 1 never shows as 100 %. The epsilon compensates for
    /// floating-point error in values such as 0.57.
    /// </summary>
    public static string Percent(double fraction) =>
        string.Create(CultureInfo.InvariantCulture, $"{Math.Floor((fraction * 10_000) + 1e-6) / 100:0.##} %");
}
