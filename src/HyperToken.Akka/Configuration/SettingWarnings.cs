namespace HyperToken.Configuration;

/// <summary>Carries warnings from reading settings, where there is no log, to their first use.</summary>
internal sealed record SettingWarnings(IReadOnlyList<BareTime> Times)
{
    public static SettingWarnings None { get; } = new([]);

    public void WriteTo(LimitLog log)
    {
        foreach (var time in Times)
            log.WarnOf(time.Path + time.WithUnit, time.Warning(time.Path));
    }

    /// <summary>Settings are compared as records, and their spelling must not count.</summary>
    public bool Equals(SettingWarnings? other) => other is not null;

    public override int GetHashCode() => 0;
}
