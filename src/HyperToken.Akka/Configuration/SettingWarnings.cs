using HyperToken.Common;

namespace HyperToken.Configuration;

/// <summary>
/// Holds warnings about settings until the settings are first used, because no logger is available while they are parsed.
/// </summary>
internal sealed record SettingWarnings(IReadOnlyList<UnitlessDuration> Durations)
{
    public static SettingWarnings None { get; } = new([]);

    public IReadOnlyList<string> Lists { get; init; } = [];

    public void WriteTo(LimitLog log)
    {
        foreach (var duration in Durations)
            log.WarnOf(kind: duration.Path + duration.WithUnit, message: duration.Warning(duration.Path));
        foreach (var warning in Lists)
            log.WarnOf(kind: warning, warning);
    }

    /// <summary>
    /// Treats all instances as equal, because warnings must not affect the equality of the settings records that hold them.
    /// </summary>
    public bool Equals(SettingWarnings? other) => other is not null;

    public override int GetHashCode() => 0;
}
