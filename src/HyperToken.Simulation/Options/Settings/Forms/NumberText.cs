using System.Globalization;
using HyperToken.Simulation.UserInput;

namespace HyperToken.Simulation.Options.Settings.Forms;

/// <summary>
/// Reads and writes numbers in options. They use a decimal point and no group separators, whatever the machine's language.
/// </summary>
internal static class NumberText
{
    public static string Write(double value) => value.ToString(CultureInfo.InvariantCulture);

    public static double? Read(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value) && double.IsFinite(value) ? value : null;

    /// <summary>Parses a share, as in <c>0.05</c> or <c>5%</c>. Dividing by 100 would give some percentages another last bit.</summary>
    public static double? ReadShare(string text) => Read(text is [.. var percent, '%'] ? $"{percent}e-2" : text);

    public static long? ReadWhole(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) ? value : null;

    /// <summary>Parses a time with an optional unit. Returns null if it is invalid or beyond <c>NumberRange.Seconds</c>.</summary>
    public static TimeSpan? ReadSeconds(string text) =>
        (Read(text) ?? Units.ParseDuration(text)?.TotalSeconds) is { } seconds && Math.Abs(seconds) <= NumberRange.Seconds.Max
            ? TimeSpan.FromSeconds(seconds)
            : null;

    /// <summary>Parses a time with an optional unit. Returns null if it is invalid or beyond <c>NumberRange.Seconds</c>.</summary>
    public static TimeSpan? ReadMilliseconds(string text) =>
        (Read(text) ?? Units.ParseDuration(text)?.TotalMilliseconds) is { } milliseconds
        && Math.Abs(milliseconds) <= NumberRange.Seconds.Max * 1000
            ? TimeSpan.FromMilliseconds(milliseconds)
            : null;
}

/// <summary>A range of numbers, both ends included.</summary>
internal sealed record NumberRange(double Min, double Max)
{
    /// <summary>Shares below 1, which leave some peers or frames unaffected.</summary>
    public static readonly NumberRange ShareBelowOne = new(0, 0.99);

    /// <summary>Spans of virtual time in seconds. The maximum is the time for 100,000 broadcasts at the lowest rate.</summary>
    public static readonly NumberRange Seconds = new(0, 100_000_000);

    /// <summary>Whether the numbers count bytes, and so may have a unit.</summary>
    public bool IsByteCount { get; init; }

    /// <summary>Reads a number. In a range of shares, it may be a percentage.</summary>
    public double? Read(string text) => Max <= 1 ? NumberText.ReadShare(text) : NumberText.Read(text);

    /// <summary>Reads a whole number. Returns null if it is out of range, so that no conversion truncates it.</summary>
    public long? ReadWhole(string text) =>
        (NumberText.ReadWhole(text) ?? (IsByteCount ? Units.ParseBytes(text) : null)) is { } number && Contains(number) ? number : null;

    public bool Contains(double value) => value >= Min && value <= Max;

    public bool ContainsMilliseconds(TimeSpan span) => Contains(span.TotalMilliseconds);

    public bool ContainsSeconds(TimeSpan span) => Contains(span.TotalSeconds);

    public override string ToString() => $"{NumberText.Write(Min)} to {NumberText.Write(Max)}";
}

/// <summary>Reads and writes the names of enum values in lower case.</summary>
internal static class EnumText
{
    public static string Write<TEnum>(TEnum value)
        where TEnum : struct, Enum => value.ToString().ToLowerInvariant();

    public static TEnum? Read<TEnum>(string text)
        where TEnum : struct, Enum
    {
        foreach (var value in Enum.GetValues<TEnum>())
        {
            if (Write(value).Equals(text, StringComparison.OrdinalIgnoreCase))
                return value;
        }

        return null;
    }

    /// <summary>Returns the names of the values that this version supports.</summary>
    public static IEnumerable<string> Names<TEnum>(Func<TEnum, bool>? isSupported)
        where TEnum : struct, Enum => Enum.GetValues<TEnum>().Where(value => isSupported?.Invoke(value) != false).Select(Write);

    /// <summary>Returns the words that follow the setting's name in an error, or null if the value is defined and supported.</summary>
    public static string? ProblemOf<TEnum>(TEnum value, string text, Func<TEnum, bool>? isSupported)
        where TEnum : struct, Enum
    {
        if (!Enum.IsDefined(value))
            return $"is '{text}'";

        return isSupported?.Invoke(value) == false ? $"{text} is not supported yet" : null;
    }
}
