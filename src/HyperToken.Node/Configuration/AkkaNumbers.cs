using Akka.Configuration;
using Akka.Configuration.Hocon;
using HyperToken.Common.UserInput;
using HyperToken.Configuration;

namespace HyperToken.Node.Configuration;

/// <summary>
/// Normalizes the numbers, sizes and durations that Akka.NET itself reads from a configuration file. Akka.NET crashes without naming the
/// setting if a value is missing or has a unit such as <c>min</c>.
/// </summary>
internal static class AkkaNumbers
{
    public static readonly Lazy<Config> Defaults = new(() => ConfigurationFactory.Default()
        .WithFallback(ConfigurationFactory.FromResource<Akka.Remote.RemoteSettings>("Akka.Remote.Configuration.Remote.conf"))
        .WithFallback(ConfigurationFactory.FromResource<Akka.Cluster.ClusterSettings>("Akka.Cluster.Configuration.Cluster.conf"))
        .WithFallback(HyperTokenSettings.DefaultConfig));

    /// <summary>Converts units to those that Akka.NET accepts. Removes numeric settings that have no value, with a warning.</summary>
    public static void Normalize(Config file, Action<string> warn)
    {
        var root = file.Root?.GetObject()?.Items;
        Normalize(root?.GetValueOrDefault("akka"), "akka", warn);
        Normalize(
            root?.GetValueOrDefault("hypertoken")?.GetObject()?.Items.GetValueOrDefault("dispatcher"), HyperTokenSettings.Dispatcher, warn);
    }

    private static void Normalize(HoconValue? section, string path, Action<string> warn)
    {
        if (section?.GetObject() is not { } given || Defaults.Value.GetValue(path)?.GetObject() is not { } known)
            return;

        foreach (var (name, value) in given.Items.Where(item => known.Items.ContainsKey(item.Key)).ToArray())
        {
            // A setting is numeric if its default begins with a digit. Anything else may be a section.
            if (known.Items[name].GetString() is not ([>= '0' and <= '9', ..] and var defaultValue))
            {
                Normalize(value, $"{path}.{name}", warn);
            }
            else if (value.GetString() is not { } text)
            {
                given.Items.Remove(name);
                warn($"{path}.{name} has no value, so its default applies");
            }
            else if (Convert(text, defaultValue) is { } converted)
            {
                value.NewValue(new HoconLiteral { Value = converted });
            }
        }
    }

    /// <summary>
    /// Converts a duration to milliseconds or a size to bytes; null leaves the value as it is. The default value shows which of the two the
    /// setting is. The ambiguous unit <c>m</c> is left to Akka.NET.
    /// </summary>
    private static string? Convert(string text, string defaultValue)
    {
        if (text.EndsWith('m'))
            return null;
        if (Units.ParseDuration(defaultValue) is not null && Units.ParseDuration(text) is { } time)
            return FormattableString.Invariant($"{time.TotalMilliseconds:0.####}ms");

        return Units.ParseBytes(defaultValue) is not null && Units.ParseBytes(text) is { } bytes ? $"{bytes}b" : null;
    }
}
