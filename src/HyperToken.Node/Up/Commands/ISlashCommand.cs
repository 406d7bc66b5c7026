using HyperToken.Node.Reporting;

namespace HyperToken.Node.Up.Commands;

/// <summary>A command in the input of <c>up</c>, such as <c>/peers</c>.</summary>
internal interface ISlashCommand
{
    /// <summary>The command's syntax, as in <c>/kill N%</c>.</summary>
    string Usage { get; }

    /// <summary>What the command does, for the help.</summary>
    string Description { get; }

    /// <summary>Whether the command waits for earlier broadcasts, and later ones for the command.</summary>
    /// <param name="argument">The text after the command's name, trimmed.</param>
    CommandTiming TimingOf(string argument) => CommandTiming.InOrder;

    /// <summary>Runs the command.</summary>
    /// <param name="argument">The text after the command's name, trimmed.</param>
    /// <param name="context">The running network and its broadcast totals.</param>
    /// <param name="stop">Cancelled when the run should end.</param>
    /// <exception cref="SlashCommandException">The argument is invalid.</exception>
    Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop);
}
