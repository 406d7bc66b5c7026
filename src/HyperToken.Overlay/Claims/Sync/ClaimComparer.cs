using HyperToken.Overlay.Identity;
using HyperToken.Overlay.Wire;

namespace HyperToken.Overlay.Claims;

/// <summary>The other side of a <see cref="ClaimFetcher"/>: describes ranges of this keeper's keys.</summary>
internal static class ClaimComparer
{
    /// <summary>A range with more keys than this is split instead of listed.</summary>
    private const int MaxListedKeys = 32;

    private const int SplitBits = 4;

    /// <summary>Returns about how many keys or summaries describe a range with so many keys.</summary>
    public static int EntriesFor(long keys) => keys <= MaxListedKeys ? (int)keys : 1 << SplitBits;

    public static ClaimRangesFrame Summarize(ulong request, IEnumerable<IdRange> ranges, ClaimIndex index) =>
        new(request, [.. SummariesOf(ranges, index)], Keys: []);

    public static ClaimRangesFrame Detail(ulong request, IReadOnlyList<IdRange> ranges, ClaimIndex index)
    {
        var summaries = new List<RangeSummary>();
        var keys = new List<ListedKey>();
        foreach (var (range, fingerprint) in SummariesOf(ranges, index))
        {
            if (fingerprint.Count <= Math.Min(MaxListedKeys, ClaimDigestFrame.MaxKeys - keys.Count))
                keys.AddRange(index.List(range));
            else
                summaries.AddRange(SummariesOf(range.Split(SplitBits), index));
        }

        return new ClaimRangesFrame(request, summaries, keys);
    }

    private static IEnumerable<RangeSummary> SummariesOf(IEnumerable<IdRange> ranges, ClaimIndex index) =>
        ranges.Select(range => new RangeSummary(range, index.FingerprintOf(range))).Where(summary => summary.Fingerprint.Count > 0);
}
