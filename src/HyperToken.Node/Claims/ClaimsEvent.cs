using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using HyperToken.Node.Reporting;
using HyperToken.Overlay.Claims;

namespace HyperToken.Node.Claims;

/// <summary>
/// The claims that the network stores for a key. Printed by <c>claim</c>, <c>find</c> and the matching commands of <c>up</c>.
/// </summary>
/// <param name="Name"><c>claim</c> or <c>find</c>.</param>
/// <param name="Key">The claimed key.</param>
/// <param name="Values">No value, one, or two that contradict each other.</param>
/// <param name="Keepers">How many peers keep the claim.</param>
/// <param name="Answers">How many peers responded.</param>
internal sealed record ClaimsEvent(
    [property: JsonIgnore] string Name, string Key, IReadOnlyList<string> Values, int Keepers, int Answers) : ProgramEvent(Name)
{
    /// <summary>The conclusion from all responses.</summary>
    [JsonConverter(typeof(VerdictConverter))]
    public ClaimVerdict Verdict { get; init; }

    /// <summary>Why the verdict is undecided, or null for any other.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Reason { get; init; }

    /// <summary>How many keepers did not respond.</summary>
    public int SilentKeepers { get; init; }

    /// <summary>Why every keeper rejected the new claim, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Refusal { get; init; }

    public static ClaimsEvent Of(string name, string key, ClaimResult result) =>
        new(name, key, [.. result.Claims.Select(claim => Encoding.UTF8.GetString(claim.Value.Span))], result.Keepers, result.Answers)
        {
            Verdict = result.Verdict,
            Reason = result.Reason,
            SilentKeepers = result.SilentKeepers,
            Refusal = result is { Keepers: 0, Refusal: { } refusal } ? ReasonOf(refusal) : null,
        };

    public override IEnumerable<string> ToLines()
    {
        var answers = NumberFormatter.Count(Answers, "peer");
        var claims = Values switch
        {
            [] => $"{answers} answered",
            [var one, var same] when one == same => $"\"{one}\" by two authors, kept by {Keepers} of {answers}",
            _ => $"{string.Join(" and ", Values.Select(value => $"\"{value}\""))}, kept by {Keepers} of {answers}",
        };
        var silence = SilentKeepers == 0 ? "" : $"; {NumberFormatter.Count(SilentKeepers, "other")} did not answer";
        var reason = Reason is null ? "" : $". {Reason}";
        var verdict = Verdict switch
        {
            ClaimVerdict.Claimed => "claimed",
            ClaimVerdict.Unclaimed => "unclaimed",
            ClaimVerdict.Contradicted => "CONTRADICTED",
            _ => "UNDECIDED",
        };
        return [$"{Name} {Key}: {verdict}: {claims}{silence}{reason}"];
    }

    private static string ReasonOf(ClaimOutcome refusal) => refusal switch
    {
        ClaimOutcome.Conflict => "they have two others for the key",
        ClaimOutcome.Ended => "by their clocks, it has ended or is about to",
        ClaimOutcome.TooLongLived => "by their clocks, it ends too late",
        ClaimOutcome.Full => "they have no room for it",
        ClaimOutcome.Busy => "too many came at once. Try again later",
        ClaimOutcome.Rejected => "they reject it or its author",
        ClaimOutcome.OverShare => "this address or author has used up its share",
        ClaimOutcome.NoFile => "none of those that answered has a file",
        _ => $"they refuse it ({refusal})",
    };

    private sealed class VerdictConverter() : JsonStringEnumConverter<ClaimVerdict>(JsonNamingPolicy.CamelCase);
}
