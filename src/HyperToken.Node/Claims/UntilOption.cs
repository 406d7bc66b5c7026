using System.CommandLine;
using System.Globalization;
using HyperToken.Common.UserInput;
using HyperToken.Overlay.Claims;

namespace HyperToken.Node.Claims;

/// <summary>The option <c>--until</c>: when a claim or a record expires.</summary>
internal static class UntilOption
{
    /// <summary>
    /// The shortest allowed lifetime. A claim must be valid for at least a minute when the network receives it, and joining takes time.
    /// </summary>
    private static readonly TimeSpan MinLifetime = 2 * Claim.MinLifetime;

    private static readonly string[] DateFormats =
        ["yyyy-MM-dd", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ssK", "yyyy-MM-dd HH:mmK", "yyyy-MM-dd HH:mm:ssK"];

    public static Option<string> Create(string subject)
    {
        var option = new Option<string>("--until")
        {
            Description = $"When the {subject} expires: a duration such as 30d, 12h or 90m, or a UTC date such as 2030-01-31 or "
                + $"2030-01-31T18:00. Must be {MinLifetime.Minutes} minutes to {Claim.MaxLifetime.Days} days from now",
            HelpName = "END",
            DefaultValueFactory = static _ => "30d",
        };
        option.Validators.Add(result =>
        {
            var text = result.GetValue(option);
            if (TryParse(text, DateTimeOffset.UtcNow) is null)
                result.AddError(
                    $"--until is '{text}'; allowed: {MinLifetime.Minutes} minutes to {Claim.MaxLifetime.Days} days from now, as in 30d, "
                    + $"12h, 90m, or a date in UTC as in 2030-01-31 or 2030-01-31T18:00");
        });
        return option;
    }

    /// <summary>Returns the expiry time, or null if the text is invalid or the time is out of range.</summary>
    public static DateTimeOffset? TryParse(string? text, DateTimeOffset now)
    {
        var lifetime = Units.ParseDuration(text ?? "") ?? DateOf(text) - now;
        return lifetime >= MinLifetime && lifetime <= Claim.MaxLifetime ? now + lifetime : null;
    }

    private static DateTimeOffset? DateOf(string? text) =>
        DateTimeOffset.TryParseExact(text, DateFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var date)
            ? date
            : null;
}
