using HyperToken.Overlay.Identity;

namespace HyperToken.Overlay.Wire;

/// <summary>The peers that one tree of a broadcast has to reach: those of one region, or all but those of some regions.</summary>
internal sealed record RegionScope
{
    /// <summary>The maximum number of regions that a scope can exclude.</summary>
    public const int MaxExcluded = 16;

    private readonly RegionId[] _regions;

    private RegionScope(bool isExclusion, RegionId[] regions)
    {
        IsExclusion = isExclusion;
        _regions = regions;
    }

    /// <summary>Whether <see cref="Regions"/> are left out.</summary>
    public bool IsExclusion { get; }

    public ReadOnlySpan<RegionId> Regions => _regions;

    public static RegionScope Only(RegionId region) => new(isExclusion: false, [region]);

    public static RegionScope AllBut(RegionId[] regions) => new(isExclusion: true, regions);

    public bool Equals(RegionScope? other) => IsExclusion == other?.IsExclusion && Regions.SequenceEqual(other.Regions);

    public override int GetHashCode() => HashCode.Combine(IsExclusion, _regions[0]);
}

internal static class RegionScopes
{
    /// <summary>Whether a tree has to reach the peers of a region. A tree without a scope has to reach all peers.</summary>
    public static bool Includes(this RegionScope? scope, RegionId region) =>
        scope is null || scope.Regions.Contains(region) != scope.IsExclusion;
}
