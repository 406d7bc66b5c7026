using System.Globalization;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using HyperToken.Common.UserInput;

namespace HyperToken.Configuration;

/// <summary>Finds durations without a unit. HOCON reads them as milliseconds, and most people mean seconds.</summary>
internal sealed class UnitlessDurations
{
    /// <summary>These are refused instead, by <see cref="SettingsReader.Retention"/>.</summary>
    private static readonly string[] Retentions =
        ["hypertoken.log.keep-for", "hypertoken.broadcast.repair.window", "hypertoken.relay.room.max-keep-state"];

    private readonly Dictionary<string, TimeSpan> _defaults = [];

    /// <param name="reference">The defaults, which show which settings are durations.</param>
    public UnitlessDurations(Config reference)
    {
        for (var layer = reference; layer is not null; layer = layer.Fallback)
            AddDefaults(layer.Root?.GetObject(), "");
    }

    /// <summary>Returns the durations without a unit that are implausible as milliseconds.</summary>
    public IEnumerable<UnitlessDuration> FindIn(Config config)
    {
        foreach (var (path, defaultValue) in _defaults.ExceptBy(Retentions, each => each.Key))
        {
            if (config.GetValue(path) is { } value && value.IsString()
                && double.TryParse(value.GetString(), CultureInfo.InvariantCulture, out var number) && IsImplausible(number, defaultValue))
            {
                yield return new UnitlessDuration(path, number);
            }
        }
    }

    /// <summary>
    /// Whether a number is unlikely to mean milliseconds: the default exceeds a minute, or the number is far below the default and does not
    /// amount to whole seconds.
    /// </summary>
    private static bool IsImplausible(double milliseconds, TimeSpan defaultValue) => milliseconds is > 0 and < 1e14 && defaultValue switch
    {
        { TotalMinutes: > 1 } => true,
        { TotalSeconds: >= 1 } => milliseconds < defaultValue.TotalMilliseconds / 4 && milliseconds % 1000 != 0,
        _ => milliseconds <= defaultValue.TotalMilliseconds / 10,
    };

    private void AddDefaults(HoconObject? section, string prefix)
    {
        foreach (var (name, value) in section?.Items ?? [])
        {
            var path = prefix + name;
            if (value.GetObject() is { } inner)
                AddDefaults(inner, $"{path}.");
            else if (value.IsString()
                && (Units.ParseDuration(value.GetString() ?? "") ?? SupernodeSection.DefaultDurationOf(path)) is { } time)
                _defaults.TryAdd(path, time);
        }
    }
}

internal sealed record UnitlessDuration(string Path, double Milliseconds)
{
    public string WithUnit => $"{Number} ms";

    private string Number => Milliseconds.ToString("0.######", CultureInfo.InvariantCulture);

    /// <param name="name">The name under which the user has given the setting.</param>
    public string Warning(string name) =>
        $"{name} is {Number} without a unit, and is read as {SettingsReader.Describe(TimeSpan.FromMilliseconds(Milliseconds))}. "
        + $"Write {Number} s for seconds, or {WithUnit} to keep it.";
}
