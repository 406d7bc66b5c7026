using System.CommandLine;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using HyperToken.Configuration;

namespace HyperToken.Node.Logs;

/// <summary>The option <c>--log-level</c>, which decides what the actor system writes to standard error.</summary>
internal sealed class LogLevelOption
{
    public const string Setting = "akka.loglevel";

    private static readonly string[] Levels = ["debug", "info", "warning", "error", "off"];
    private static readonly Type[] EventTypes = [typeof(Debug), typeof(Info), typeof(Warning), typeof(Error)];
    private readonly string _default;
    private readonly Option<string?> _option;

    /// <param name="defaultLevel">The level when neither the command line nor the configuration file names one.</param>
    public LogLevelOption(string defaultLevel)
    {
        _default = defaultLevel;
        _option = new Option<string?>("--log-level")
        {
            Description = $"Write log messages of this level and above to standard error: {string.Join(", ", Levels)} [default: "
                + $"{defaultLevel}, or {Setting} of --config]",
            HelpName = "LEVEL",
        };
        _option.Validators.Add(result =>
        {
            if (!IsLevel(result.GetValue(_option)))
                result.AddError($"--log-level is '{result.GetValue(_option)}'; allowed: {string.Join(", ", Levels)}");
        });
    }

    /// <summary>Adds the option to a verb.</summary>
    public void AddTo(Command command) => command.Options.Add(_option);

    /// <summary>Returns the level from the command line, else from the configuration, else the verb's default.</summary>
    /// <exception cref="HyperTokenConfigurationException">The file names a level that does not exist.</exception>
    public string Read(ParseResult parsed, Config config)
    {
        var level = parsed.GetValue(_option) ?? config.GetString(Setting) ?? _default;
        return IsLevel(level)
            ? level.ToLowerInvariant()
            : throw new HyperTokenConfigurationException(Setting, $"'{level}'", string.Join(", ", Levels.Reverse()).ToUpperInvariant());
    }

    /// <summary>Returns the configuration with the chosen log level.</summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public Config Apply(ParseResult parsed, Config config) => Apply(Read(parsed, config), config, mayChange: false);

    /// <summary>
    /// Returns the configuration with both of Akka.NET's levels set: <c>loglevel</c> filters at the log source, and <c>stdout-loglevel</c>
    /// applies to a logger that is not an actor, such as ours. Log sources read their level only once, so they must emit everything if the
    /// level may change.
    /// </summary>
    public static Config Apply(string level, Config config, bool mayChange) =>
        ConfigurationFactory.ParseString($"akka {{ loglevel = {(mayChange ? "debug" : level)}, stdout-loglevel = {level} }}")
            .WithFallback(config);

    /// <summary>Changes the level of a running actor system.</summary>
    public static void Change(ActorSystem system, string level)
    {
        var logger = system.Settings.StdoutLogger;
        var lowest = Array.IndexOf(Levels, level);
        foreach (var (index, type) in EventTypes.Index())
            _ = index >= lowest ? system.EventStream.Subscribe(logger, type) : system.EventStream.Unsubscribe(logger, type);
    }

    private static bool IsLevel(string? text) => Levels.Contains(text, StringComparer.OrdinalIgnoreCase);
}
