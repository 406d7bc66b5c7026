using System.CommandLine;
using HyperToken.Node.CommandLine;

namespace HyperToken.Node.Help;

/// <summary>Explains in one line what is wrong with a command line.</summary>
internal static class UsageErrors
{
    public static string Of(ParseResult parsed)
    {
        if (parsed.Tokens.Count == 0)
            return "no command was given. Start a network with 'hypertoken up', or see 'hypertoken --help'.";

        var command = parsed.CommandResult.Command;
        return (FindMisspeltOption(parsed) ?? parsed.UnmatchedTokens.ElementAtOrDefault(0)) is { } unknown
            ? OfUnknownWord(unknown, command)
            : $"{parsed.Errors[0].Message.TrimEnd('.')}; see {HelpOf(command)}.";
    }

    public static string OfUnknownWord(string word, Command command)
    {
        var mistake = $"'{word}' is not {(command is RootCommand ? "a command" : "an option or argument")} here";
        return FindIntended(word, command) is { } intended
            ? $"{mistake}. Did you mean '{intended}'? See {HelpOf(command)}."
            : $"{mistake}; see {HelpOf(command)}.";
    }

    /// <summary>Returns a warning for a command line that parses only because a misspelt option counts as an argument, or null.</summary>
    public static string? WarningOf(ParseResult parsed) => FindMisspeltOption(parsed) is { } word
        ? $"'{word}' is taken as an argument. Did you mean '{FindIntended(word, parsed.CommandResult.Command)}'?"
        : null;

    /// <summary>Returns a word that resembles an option, and that the parser has taken as an argument because it is none.</summary>
    private static string? FindMisspeltOption(ParseResult parsed) => parsed.CommandResult.Command.Arguments
        .SelectMany(argument => parsed.GetResult(argument)?.Tokens ?? [])
        .Select(token => token.Value)
        .Intersect(parsed.Tokens.Select(token => token.Value).TakeWhile(word => word != "--"))
        .FirstOrDefault(word =>
            word.StartsWith("--", StringComparison.Ordinal) && FindIntended(word, parsed.CommandResult.Command) is not null);

    private static string? FindIntended(string word, Command command)
    {
        var options = command.Options.SelectMany(option => option.Aliases.Prepend(option.Name)).Where(name => name.Length > 2);
        return Spelling.FindIntended(word.Split('=')[0], command.Subcommands.Select(verb => verb.Name).Concat(options));
    }

    private static string HelpOf(Command command) => command is RootCommand ? "'hypertoken --help'" : $"'hypertoken {command.Name} --help'";
}
