using System.CommandLine;
using System.CommandLine.Help;
using HyperToken.Node.CommandLine;

namespace HyperToken.Node.Help;

/// <summary>The verb <c>help</c>, which is another way to write <c>--help</c>.</summary>
internal static class HelpVerb
{
    public static Command Create(RootCommand root)
    {
        var name = new Argument<string?>("COMMAND")
        {
            Description = "The command to explain",
            HelpName = "COMMAND",
            Arity = ArgumentArity.ZeroOrOne,
        };
        name.CompletionSources.Add(_ => root.Subcommands.Select(verb => verb.Name));
        var command = new Command("help", "Lists the commands, or the options of one.") { name };
        command.SetAction(parsed => parsed.GetValue(name) switch
        {
            null => root.Parse(["--help"]).Invoke(parsed.InvocationConfiguration),
            var verb when root.Subcommands.Any(known => known.Name == verb) =>
                root.Parse([verb, "--help"]).Invoke(parsed.InvocationConfiguration),
            var unknown => throw new UsageException(UsageErrors.OfUnknownWord(unknown, root)),
        });
        command.Options.Add(new HelpOption { Action = new VerbHelp(footer: "") });
        return command;
    }
}
