using System.Globalization;
using System.Text;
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
    /// <summary>How many keepers did not respond.</summary>
    public int SilentKeepers { get; init; }

    /// <summary>Why every keeper rejected the new claim, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Refusal { get; init; }

    public static ClaimsEvent Of(string name, string key, ClaimResult result) =>
        new(name, key, [.. result.Claims.Select(claim => Encoding.UTF8.GetString(claim.Value.Span))], result.Keepers, result.Answers)
        {
            SilentKeepers = result.SilentKeepers,
            Refusal = result is { Keepers: 0, Refusal: { } refusal } ? ReasonOf(refusal) : null,
        };

    public override IEnumerable<string> ToLines()
    {
        var silence = SilentKeepers == 0 ? "" : $"; {NumberFormatter.Count(SilentKeepers, "other")} did not answer";
        if (Values.Count == 0)
        {
            // Half of a full set of keepers would know of a claim, so a straggler in a large network is no cause for doubt.
            var isKnown = SilentKeepers == 0 || Answers >= ClaimResult.MaxKeepers / 2;
            var verdict = isKnown ? "nothing was claimed" : "unknown whether it was claimed";
            return [$"{Name} {Key}: {verdict}, {NumberFormatter.Count(Answers, "peer")} answered{silence}"];
        }

        var values = Values switch
        {
            [var only] => $"\"{only}\"",
            [var one, var same] when one == same => $"CONTRADICTION: \"{one}\" by two authors",
            _ => $"CONTRADICTION: {string.Join(" and ", Values.Select(value => $"\"{value}\""))}",
        };
        var reason = Refusal is null ? "" : $": {Refusal}";
        return [string.Create(
            CultureInfo.InvariantCulture,
            $"{Name} {Key}: {values}, kept by {Keepers} of {NumberFormatter.Count(Answers, "peer")}{reason}{silence}")];
    }

    private static string ReasonOf(ClaimOutcome refusal) => refusal switch
    {
        ClaimOutcome.Conflict => "they have two others for the key",
        ClaimOutcome.Ended => "by their clocks, it has ended or is about to",
        ClaimOutcome.TooLongLived => "by their clocks, it ends too late",
        ClaimOutcome.Full => "they have no room for it",
        ClaimOutcome.Busy => "its author has too many claims, or too many came at once. Try again later",
        _ => $"they refuse it ({refusal})",
    };
}
