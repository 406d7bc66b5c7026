using System.CommandLine;
using System.CommandLine.Invocation;
using HyperToken.Node.Reporting;

namespace HyperToken.Node.Help;

/// <summary>The help of the program as a whole, with its verbs grouped by task.</summary>
internal sealed class ProgramHelp(IReadOnlyList<VerbGroup> groups) : SynchronousCommandLineAction
{
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        WrappedText.Write(parseResult.InvocationConfiguration.Output, Text(parseResult.RootCommandResult.Command.Description));
        return ExitCode.Success;
    }

    private string Text(string? description) => $"""
        Description:
          {description}

        Usage:
          hypertoken COMMAND [options]
          hypertoken --version

        {string.Join("\n\n", groups.Select(Section))}

        Start here:
          hypertoken up        starts 100 peers; type a line to broadcast it
          hypertoken help up   lists its options, as does 'hypertoken up --help'

        """;

    private string Section(VerbGroup group)
    {
        var width = groups.SelectMany(each => each.Verbs).Max(verb => verb.Name.Length);
        var rows = group.Verbs.Select(verb => $"  {verb.Name.PadRight(width)}  {verb.Description}");
        return $"{group.Title}:\n{string.Join('\n', rows)}";
    }
}

/// <summary>The verbs for one kind of task.</summary>
internal sealed record VerbGroup(string Title, params IReadOnlyList<Command> Verbs);
