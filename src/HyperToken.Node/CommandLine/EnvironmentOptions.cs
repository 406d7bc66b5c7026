using System.Collections;
using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.Text.RegularExpressions;
using HyperToken.Node.Configuration;
using HyperToken.Node.Inspect;
using HyperToken.Node.Peer;

namespace HyperToken.Node.CommandLine;

/// <summary>
/// Options given by environment variables: <c>HYPERTOKEN_SECRET_FILE=x</c> means <c>--secret-file x</c>, unless the command line has that
/// option. A variable that has no effect gets a warning.
/// </summary>
/// <param name="environment">All environment variables.</param>
/// <param name="error">Standard error.</param>
internal sealed partial class EnvironmentOptions(IDictionary environment, TextWriter error)
{
    /// <summary>Explains the variables in a verb's help.</summary>
    public const string Help = "Every option can also be an environment variable: "
        + "HYPERTOKEN_SECRET_FILE=FILE for --secret-file, HYPERTOKEN_JSON=true for --json. The command line takes precedence.";

    private const string Prefix = "HYPERTOKEN_";

    /// <summary>
    /// The variables that only supply defaults and do not count as given options. A container image can therefore set a listening address
    /// and still run with <c>--leaf</c>, which forbids <c>--listen</c>.
    /// </summary>
    private static readonly string[] Defaults =
        [EndpointOption.ListenVariable, NetworkOptions.AdvertiseVariable, AdminRequestOptions.TokenVariable];

    private readonly SortedDictionary<string, string> _variables = new(
        environment.Keys.Cast<string>()
            .Where(name => IsMeantAsOption(name, $"{environment[name]}"))
            .ToDictionary(name => name, name => $"{environment[name]}".Trim()),
        StringComparer.Ordinal);

    private readonly List<string> _inUse = [];

    /// <summary>
    /// Appends the variables in use to an error message, because the error may concern an option that the user did not type.
    /// </summary>
    public string AppendVariablesInUse(string message) =>
        _inUse.Count == 0 ? message : $"{message.TrimEnd('.')}. Variables in use: {string.Join(", ", _inUse)}.";

    /// <summary>Parses a command line together with the variables.</summary>
    public ParseResult Parse(RootCommand root, string[] args)
    {
        var parsed = ParseOnly(root, args);
        var verb = parsed.CommandResult.Command;

        // Ignore the variables if the command line has no verb or asks for help.
        // Continue after a parse error: a variable may supply a missing option.
        if (verb == root || (parsed.Action != verb.Action && parsed.Action is not ParseErrorAction))
            return parsed;

        var pending = OptionsOf(verb)
            .Where(option => _variables.ContainsKey(VariableOf(option)) && parsed.GetResult(option) is not { Implicit: false })
            .ToList();

        // Some options require another option, so retry the remaining ones after each addition.
        while (SinglesAndPairs(pending).FirstOrDefault(options => NewErrorWith(options) is null) is { } accepted)
        {
            pending = [.. pending.Except(accepted)];
            _inUse.AddRange(accepted.Select(VariableOf));
            args = ArgumentsWith(accepted);
            parsed = ParseOnly(root, args);
        }

        foreach (var option in pending)
            Warn(VariableOf(option), NewErrorWith([option])!);

        WarnAboutUnknownVariables(root, parsed);
        return parsed;

        string[] ArgumentsWith(Option[] options) =>
            [args[0], .. options.Select(option => $"{option.Name}={ValueOf(option)}"), .. args[1..]];

        string? NewErrorWith(Option[] options) => options.Any(option => option is Option<bool> && !bool.TryParse(ValueOf(option), out _))
            ? "it is neither true nor false"
            : ParseOnly(root, ArgumentsWith(options))
                .Errors.Select(wrong => wrong.Message)
                .Except(parsed.Errors.Select(wrong => wrong.Message))
                .FirstOrDefault();
    }

    /// <summary>
    /// Returns each option alone, then each pair. Two options may need each other, as a public <c>--admin</c> and its token do.
    /// </summary>
    private static IEnumerable<Option[]> SinglesAndPairs(List<Option> options) =>
        options.Select(one => new[] { one })
            .Concat(options.SelectMany((one, index) => options.Skip(index + 1).Select(other => new[] { one, other })));

    private static ParseResult ParseOnly(RootCommand root, string[] args) =>
        root.Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null });

    /// <summary>
    /// Returns the options that variables may set. <c>simulate</c> has none: the same command must produce the same run everywhere.
    /// </summary>
    private static IEnumerable<Option> OptionsOf(Command verb) =>
        verb.Name == "simulate" ? [] : verb.Options.Where(option => option is not HelpOption);

    private static string VariableOf(Option option) => Prefix + option.Name.TrimStart('-').Replace('-', '_').ToUpperInvariant();

    private string ValueOf(Option option)
    {
        var value = _variables[VariableOf(option)];
        return (option, value.ToLowerInvariant()) switch
        {
            (Option<bool>, "1" or "on" or "yes") => "true",
            (Option<bool>, "0" or "off" or "no") => "false",
            _ => value,
        };
    }

    private void WarnAboutUnknownVariables(RootCommand root, ParseResult parsed)
    {
        // Do not warn about the variables of peer and relay: the other verbs often run in their container.
        var verb = parsed.CommandResult.Command;
        Command[] servers = [.. root.Subcommands.Where(command => command.Name is "peer" or "relay")];
        Command[] relevantVerbs = servers.Contains(verb) ? [verb] : [verb, .. servers];
        var config = verb.Options.FirstOrDefault(option => option.Name == "--config") is { } option
            ? parsed.GetResult(option)?.Tokens
            : null;
        foreach (var name in _variables.Keys.Except(relevantVerbs.SelectMany(OptionsOf).Select(VariableOf)))
        {
            if (config is [var file] && ConfigFile.UsesVariable(file.Value, name))
                continue;

            var similar = OptionsOf(verb)
                .Select(VariableOf)
                .FirstOrDefault(known => $"{known}_".StartsWith($"{name}_", StringComparison.OrdinalIgnoreCase));
            Warn(name, $"'hypertoken {verb.Name}' reads no such variable{(similar is null ? "" : $", but it reads {similar}")}");
        }
    }

    private void Warn(string variable, string reason) =>
        error.WriteLine($"hypertoken: {variable} has no effect: {reason.TrimEnd('.').ReplaceLineEndings(" ")}.");

    private static bool IsMeantAsOption(string name, string value) =>
        name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase) && !string.IsNullOrWhiteSpace(value)
        && !Defaults.Contains(name) && !UsedElsewherePattern().IsMatch(name) && !KubernetesPattern().IsMatch($"{name}={value}");

    /// <summary>The variables of <see cref="EnvironmentSettings"/>, of the stack for Docker Swarm, and of the tests.</summary>
    [GeneratedRegex($"^{Prefix}(_|IMAGE$|REQUIRE_)", RegexOptions.IgnoreCase)]
    private static partial Regex UsedElsewherePattern();

    /// <summary>
    /// Matches the variables that Kubernetes defines for every service, including one whose name starts with <c>hypertoken</c>.
    /// </summary>
    [GeneratedRegex(@"^\w+_(SERVICE_(HOST|PORT)|PORT_[0-9]+_(TCP|UDP|SCTP)|PORT=(tcp|udp|sctp)://)")]
    private static partial Regex KubernetesPattern();
}
