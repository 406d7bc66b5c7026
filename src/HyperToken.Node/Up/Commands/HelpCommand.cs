using HyperToken.Node.Reporting;

namespace HyperToken.Node.Up.Commands;

internal sealed class HelpCommand : ISlashCommand
{
    public string Usage => "/help";

    public string Description => "lists the commands";

    public Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop) =>
        Task.FromResult<ProgramEvent>(
            new HelpEvent([.. SlashCommands.Usages().Select(command => new HelpLine(command.Usage, command.Does))]));
}

internal sealed record HelpEvent(IReadOnlyList<HelpLine> Commands) : ProgramEvent("help")
{
    public override IEnumerable<string> ToLines() =>
    [
        "commands (any other line is broadcast):",
        .. SlashCommands.Help().SelectMany(line => WrappedText.Wrap($"  {line}", WrappedText.Width)),
    ];
}

internal sealed record HelpLine(string Usage, string Does);
