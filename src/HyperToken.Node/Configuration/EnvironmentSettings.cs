using System.Collections;
using Akka.Configuration;
using HyperToken.Configuration;
using HyperToken.Relay.Clients;

namespace HyperToken.Node.Configuration;

/// <summary>
/// Settings given by environment variables, for containers: <c>HYPERTOKEN__KADEMLIA__K=8</c> means <c>hypertoken.kademlia.k = 8</c>. Two
/// underscores stand for a dot, one for a hyphen, in any letter case.
/// </summary>
internal sealed class EnvironmentSettings
{
    private const string Prefix = "hypertoken__";
    private static readonly Config Known = HyperTokenSettings.DefaultConfig.WithFallback(ClientSettings.DefaultConfig);

    /// <summary>Maps the path of each setting to the name of its variable.</summary>
    private readonly Dictionary<string, string> _names = [];

    /// <param name="variables">All environment variables.</param>
    /// <exception cref="UsageException">Two variables name the same setting, or a variable names a section.</exception>
    public EnvironmentSettings(IDictionary variables)
    {
        var hocon = new List<string>();
        foreach (var name in variables.Keys.Cast<string>()
            .Where(name => name.Length > Prefix.Length && name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
            .Order(StringComparer.Ordinal))
        {
            var path = name.ToLowerInvariant().Replace("__", ".", StringComparison.Ordinal).Replace('_', '-');
            var value = (string)variables[name]!;
            if (Known.GetValue(path)?.IsObject() == true)
                throw new UsageException($"{name} names a section; set one of its settings, as in {name}__NAME.");
            if (Known.GetValue(path[..path.LastIndexOf('.')])?.IsObject() == false)
                throw new UsageException(
                    $"{name} is not a setting; {name[..name.LastIndexOf("__", StringComparison.Ordinal)]} is one by itself.");
            if (!_names.TryAdd(path, name))
                throw new UsageException($"{name} and {_names[path]} mean the same setting; remove one of them.");

            hocon.Add($"{string.Join('.', path.Split('.').Select(HoconVariables.Quote))} = {HoconOf(path, value.Trim())}");
        }

        Config = ConfigurationFactory.ParseString(string.Join('\n', hocon));
    }

    /// <summary>The settings of this process.</summary>
    public static EnvironmentSettings Current => new(Environment.GetEnvironmentVariables());

    public Config Config { get; }

    /// <summary>Adds the unit to each duration in <see cref="Config"/> that lacks one, with a warning, and returns the settings.</summary>
    public Config Read(TextWriter error)
    {
        TimeUnits.AddMissing(Config, path => _names[path], error);
        return Config;
    }

    /// <summary>Describes an invalid setting. If the value came from a variable, the message names the variable.</summary>
    public string Explain(HyperTokenConfigurationException wrong) =>
        _names.TryGetValue(wrong.Path, out var name)
            ? new HyperTokenConfigurationException(name, wrong.Found, wrong.Allowed).Message
            : wrong.Message;

    /// <summary>
    /// Quotes a value so that HOCON takes it literally. A value in brackets becomes a list, unless the setting is a string.
    /// </summary>
    private static string HoconOf(string path, string value)
    {
        if (!value.StartsWith('[') || !value.EndsWith(']') || Known.GetValue(path)?.IsString() == true)
            return HoconVariables.Quote(value);

        return $"[{string.Join(", ", EntriesOf(value).Select(HoconVariables.Quote))}]";
    }

    private static IEnumerable<string> EntriesOf(string list)
    {
        // Split at commas if the list is not valid HOCON, which demands quotes around addresses. Quotes are a nuisance in variables.
        var unquoted = list[1..^1].Split(',', StringSplitOptions.TrimEntries);
        var hocon = $"list = {list}";
        try
        {
            var syntax = new HoconSyntax(hocon);
            return syntax.HasBrokenList || syntax.IsTooDeep ? unquoted : ConfigurationFactory.ParseString(hocon).GetStringList("list");
        }
        catch (Exception wrong) when (wrong is FormatException or ConfigurationException)
        {
            return unquoted;
        }
    }
}
