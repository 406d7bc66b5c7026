using System.Globalization;
using System.Text.RegularExpressions;

#if !SIMULATION
namespace HyperToken.Common.UserInput;
#else
namespace HyperToken.Simulation.UserInput;
#endif

/// <summary>Parses sizes and durations with common units, such as <c>512 KB</c> or <c>5 sec</c>.</summary>
internal static partial class Units
{
    /// <summary>Returns a size in bytes, or null if the text is invalid or ambiguous. As in HOCON, a kB is 1,000 bytes.</summary>
    public static long? ParseBytes(string text)
    {
        // With three decimals, as in 1.500 kB, the point may be a thousands separator. Mb may mean megabits.
        if (Split(text) is not var (number, unit) || number.Scale == 3 || unit is "Kb" or "Mb" or "Gb")
            return null;

        int? bytes = unit.ToLowerInvariant() switch
        {
            "b" or "byte" or "bytes" => 1,
            "kb" => 1_000,
            "mb" => 1_000_000,
            "gb" => 1_000_000_000,
            "k" or "kib" => 1 << 10,
            "m" or "mib" => 1 << 20,
            "g" or "gib" => 1 << 30,
            _ => null,
        };
        return (long?)(number * bytes);
    }

    /// <summary>Returns a duration, or null if the text is invalid or ambiguous.</summary>
    public static TimeSpan? ParseDuration(string text)
    {
        // M may mean months.
        if (Split(text) is not var (number, unit) || unit == "M")
            return null;

        long? ticks = unit.ToLowerInvariant() switch
        {
            "ms" or "msec" or "msecs" => TimeSpan.TicksPerMillisecond,
            "s" or "sec" or "secs" or "second" or "seconds" => TimeSpan.TicksPerSecond,
            "m" or "min" or "mins" or "minute" or "minutes" => TimeSpan.TicksPerMinute,
            "h" or "hr" or "hrs" or "hour" or "hours" => TimeSpan.TicksPerHour,
            "d" or "day" or "days" => TimeSpan.TicksPerDay,
            _ => null,
        };
        return number * ticks is { } all and <= long.MaxValue ? new TimeSpan((long)all) : null;
    }

    private static (decimal Number, string Unit)? Split(string text) =>
        NumberAndUnit().Match(text) is { Success: true, Groups: var parts }
            ? (decimal.Parse(parts["number"].Value, CultureInfo.InvariantCulture), parts["unit"].Value)
            : null;

    [GeneratedRegex(@"^\s*(?<number>[0-9]{1,9}(\.[0-9]{1,9})?)\s*(?<unit>[A-Za-z]+)\s*$")]
    private static partial Regex NumberAndUnit();
}
