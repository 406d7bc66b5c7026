using HyperToken.Inspection;
using HyperToken.Overlay.Identity;

namespace HyperToken.Operations;

/// <summary>A peer's id or its beginning, as a user has copied it from a log, a table or a printed line.</summary>
internal sealed class IdPrefix
{
    public const string Allowed = "a peer's id of 64 hexadecimal digits, or at least its first 8";

    /// <summary>No output shows fewer digits, so a shorter text is a mistake. It could still match a peer by chance.</summary>
    private const int MinDigits = 8;

    private IdPrefix(string digits) => Digits = digits;

    /// <summary>The digits, in lower case.</summary>
    public string Digits { get; }

    /// <summary>Returns null unless the text is <see cref="Allowed"/>.</summary>
    public static IdPrefix? TryParse(string text)
    {
        // Tables abbreviate ids with an ellipsis, which users may copy along with the digits.
        var digits = text.Trim().TrimEnd('…');
        return digits.Length is >= MinDigits and <= 2 * PeerId.Size && digits.All(char.IsAsciiHexDigit)
            ? new IdPrefix(digits.ToLowerInvariant())
            : null;
    }

    /// <summary>Returns the id if it is complete. Otherwise returns the known id that begins with these digits, or null.</summary>
    /// <exception cref="InspectionException">Several known ids begin with these digits.</exception>
    public PeerId? Resolve(IEnumerable<PeerId> known)
    {
        if (PeerId.TryParse(Digits, out var complete))
            return complete;

        return known.Where(id => id.ToString().StartsWith(Digits, StringComparison.Ordinal)).Distinct().ToArray() switch
        {
            [] => null,
            [var only] => only,
            var several => throw new InspectionException($"{several.Length} peers have an id that begins with {Digits}; give the full id."),
        };
    }
}
