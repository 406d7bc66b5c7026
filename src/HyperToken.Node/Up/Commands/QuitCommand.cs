using HyperToken.Node.Reporting;

namespace HyperToken.Node.Up.Commands;

internal sealed class QuitCommand : ISlashCommand
{
    public string Usage => "/quit";

    public string Description => "ends the run, as Ctrl-D and Ctrl-C do";

    public Task<ProgramEvent> RunAsync(string argument, SlashContext context, CancellationToken stop) =>
        Task.FromResult<ProgramEvent>(new QuitEvent());
}

internal sealed record QuitEvent() : ProgramEvent("quit")
{
    public override IEnumerable<string> ToLines() => [];
}
